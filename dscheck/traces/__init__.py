"""Trace validation: readers for the logs of real systems, and the checks that run on them.

`logs` turns files into `events`, and `runner` applies the `checks` and `rules` to those. The single modules beside
these packages define what programs see: options, errors, findings with their accounts, reports, and the recorder.
"""
