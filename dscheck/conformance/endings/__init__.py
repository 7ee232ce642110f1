"""The end of a run: whether some explanation of a whole trace reaches a state in which the spec's `final` is true.

`recordable` says which steps would have left an event, and `settling` searches the others after the last event.
`goal` makes that the goal of the conformance search, and `explanation` says who waits for what.
"""
