"""Turns files into traces. From the bottom up:

| Package | Question |
|---|---|
| `syntax` | Which lines, fields and times does the text contain? |
| `meaning` | Which node wrote a line, and which event do its fields or a mapping file make of it? |
| `readers` | Which format has the file, and what is its trace? |
| `plain` | Which mapping file do its keys and event names suggest, if it has none? |
| `templates` | Which events do the templates of a rule file find in it? |
| `runs` | Which files belong to one run, and what is their joint trace? |

`go_tests` adds to several of these steps what is peculiar to the output of `go test`.

`choose` in `readers` picks a reader from the first lines. JSON with a logger's fields counts as a service's log, not as
dscheck's own format. `meaning.entries` then turns each line into an entry, for the built-in checks, rules and `dscheck
events` alike, so all see the same node and time. The exceptions are a line with two times, of which the checks need the
finer (`meaning.line_times`), and the names of threads (`meaning.detection.writers`).

Long logs have three shortcuts, and tests compare each with reading every line in full:

- `meaning.prefilter` skips the lines that contain no relevant word.
- Most lines differ from an earlier one only in numbers, ids and names, and `meaning.shape_plans` copies those into
  what was read from the first. With a shipped mapping, such as etcd's, only the decisions on misread lines are reused.
- Templates are matched over a block of many entries at once (`meaning.entry_blocks`), without an object for each line.
  `meaning.envelope_blocks` adds the times and names that a container runtime or a collector has written around them.

A service's log may begin in the middle of a run, so a release may lack its acquire. `meaning.node_logs` records each
node's first line and restarts, and `checks.windows` decides which apparent violations the missing lines could explain.
A *stack* is the combined log of several services, such as an application and its etcd. `readers.stacks` gives each
system that has a shipped mapping a trace of its own, with its own header and clocks. The output of a cached Go test may
be read twice, since Go replays it with false times.
"""
