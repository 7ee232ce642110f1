"""Puts the spec's values, and a rejection that is already decided, into words.

`spec_text` formats variables and messages. `reasons` assembles the text of a rejection, to which `advice` and
`enabling_steps` add remarks. `matched_run` supplies the diagram.

Nothing here builds a finding, or chooses its kind, event or core. That is the job of `rejections`.
"""
