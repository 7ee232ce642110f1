"""Reads a log of sentences by the templates of `--word`, and drafts such templates.

    Process 2 entering critical section      --word 'Process {node} entering=acquire'
    Process 2 is at work                ==>  line 1: event `lock_acquired`, node `2`
    Process 2 exiting critical section       line 3: event `lock_released`, node `2`

The result is a `RecordTable`, which the reader of every other log takes in place of the lines. So whatever holds for
plain traces holds for sentences.

| Module | Job |
|---|---|
| `words` | Validates and compiles the templates. |
| `lines` | Reads the sentences of a log, or a sample that has each shape of line. |
| `matching` | Makes the record of one sentence, with `captured_types` and `stated_captures`. It defines the result. |
| `copied_lines` | Spares it most lines of a long log, by the experiments of `line_plans`. |
| `matched_logs` | Applies both to a file. `names`, `clock_lines`, `own_roles` and `run_kills` complete the records. |
| `holders` | Finds the node of a release that names none. |
| `skipped` | Finds the values that the templates skip in the `kept_lines`. `longer_templates` would capture one. |
| `kinds` | Groups a sample by the templates of the miner, and cuts such a template down to what matters. |
| `drafting` | Guesses the meanings of the kinds, and their captures. `slots` says which value is which. |
| `actors` | Corrects the node of such a guess, by comparing its lines with each other. |

A draft is only ever printed, or tried as a reason for doubt.
"""
