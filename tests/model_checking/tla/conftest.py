"""The specs in `cases` are inputs of the cross-check, and some miss their expectation on purpose."""

collect_ignore = ["cases"]
