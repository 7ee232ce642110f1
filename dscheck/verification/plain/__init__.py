"""Verifies plain traces, by the mapping that `traces.logs.plain` recognizes.

| Module | Job |
|---|---|
| `passes` | Decides which files are plain traces, and verifies them. Start reading here. |
| `readings` | Recognizes one group of files, and verifies it under that reading or under another. |
| `doubts` | Weighs a verdict against what the recognition has only guessed, or has left unread. |
| `unread_keys` | Tries a key that was not read as the name of a lock, a group or a holder. |
| `unread_ids` | Tries a key that was not read as the id of a message. |
| `unread_names` | Says what an event name outside the vocabulary may mean. It only ever raises a doubt. |
| `native_fields` | Combines the result with that of the ordinary readers, if a log also has dscheck's own fields. |
| `sentences` | Writes the rule file that is suggested for sentences with a value in them. |
| `suggestions` | Writes the command with which a user states what is unclear. |
"""
