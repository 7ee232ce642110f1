"""Runs the trace checks on the user's files, and settles the guesses on which their verdicts rest.

A check sees the events of one run, and takes them at their word. This package handles what it cannot know: which files
form a run, whether a node was killed, and which of several readings of a log is the right one.

For example, `a.log` says that n1 leads in term 2, and `b.log` says the same of n2. If nothing shows that the two belong
together, `inputs` takes them for separate runs, and `deciding` accepts each. But that division was only a guess, so
`separate_runs` also decides them as one run. That has two leaders, so the two acceptances are withdrawn.

Read in this order:

    verification            the entry point, the terms, and the four places in which an outcome can change
    plain_traces            chooses the mapping of each file, with `plain_passes`
    one_pass                reads all sources once, and decides each run
    deciding                one run: its checks, its rules, and the tables of `reviews`
    settling                the same run under each alternative to its guesses, with `node_guess` and `bound_runs`
    supervision             turns a limit, Ctrl-C or an error into an entry of the report

`specs` and `rule_runs` connect a spec and a rule file. `explaining` adds diagrams, quotations and excerpts.

A change must keep these invariants:

- A new reason to distrust a verdict is a `Guess`. If it concerns only one check, it belongs in that check.
- Whatever a limit, an interrupt or an error has stopped is unknown.
- A run is freed before the next one is read. Code that compares runs uses their results, or reads their files again.
- No option or header field is ignored without notice; see `validation`.
"""
