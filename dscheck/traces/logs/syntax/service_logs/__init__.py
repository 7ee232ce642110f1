"""The syntax of service logs, from the outside in: `log_envelopes`, `log_lines` and `key_values`.

`collected_messages` splits the records of an export into lines.
`collection_times` corrects the time of an envelope by the timestamp in its line.
The package `logs.meaning` follows a line from here to its event, and says where a new logger's layout goes.
"""
