"""Reads the output of `go test`, which wraps and splits the lines of a test, and replays those of a cached one.

| Module | Job | Used by |
|---|---|---|
| `json_records` | Joins the records of `go test -json` that hold parts of one line | `logs.syntax` |
| `output` | Removes what Go has added to a printed line | `logs.meaning` |
| `saved_replays` | Keeps the replayed lines known in a converted trace | `logs.readers` |
| `replays` | Finds the lines that Go has replayed from its cache | `cache` |
| `cache` | Remembers those lines while files are verified | the checks and the runner |

What a replay means for a verdict is decided in `checks.replayed_times`, `rules.doubting.replayed_claims` and
`runner.cached_tests`. `logs.readers.log_splitting` divides a suite into its tests.
"""
