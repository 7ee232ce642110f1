"""Separates the notes that the user can act on from the others."""


class Inherent(str):
    """A note on a limit of the simulation itself, which no change to the test removes.

    The result of the simulation has it, but the summary of pytest omits it.
    """

    __slots__ = ()
