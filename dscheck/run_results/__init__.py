"""The result types for real programs: `runs` for `dscheck run`, and `survival` for `dscheck sweep` on a run file.

`fault_injection` builds them and `report` renders them. They hold only plain data. The result of a run contains the
`TraceReport` of its log, so they lie above `traces`, whereas `results` lies below it.
"""
