"""The syntax of service logs, from the outside in: `log_envelopes`, `log_lines` and `key_values`.

The package `logs.meaning` follows a line from here to its event, and says where a new logger's layout goes.
"""
