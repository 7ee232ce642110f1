"""The kinds of `[workload]`: one class for each, with its trial, its step, its final reads and its check.

No other module asks which kind it serves. To add one, subclass `Workload` in `definition`, and list it in `catalogue`.
"""
