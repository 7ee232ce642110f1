"""`dscheck verify`: reads logs, lets the checks, rules and specs decide them, and reviews their verdicts.

Start reading at `runner.verification`. `declared` feeds rules and built-in checks from one reading of a log.
"""
