"""An example box office that reserves and sells one seat. It implements shop.dsc."""

from enum import Enum

Status = Enum("Status", "FREE HELD SOLD")


class Unavailable(Exception):
    """The user cannot have the seat."""


class Shop:
    """The seat, and the number of times that it was sold."""

    def __init__(self) -> None:
        self.status = Status.FREE
        self.owner: str | None = None
        self.sales = 0

    def hold(self, user: str) -> None:
        """Reserve the seat."""
        if self.status is not Status.FREE:
            raise Unavailable("the seat is taken")
        self.status = Status.HELD
        self.owner = user

    def buy(self, user: str) -> None:
        """Sell the seat to the user who has reserved it."""
        if self.status is not Status.HELD:
            raise Unavailable("the seat is not reserved")
        if self.owner != user:
            raise Unavailable("the seat is reserved for someone else")
        self.status = Status.SOLD
        self.sales += 1

    def cancel(self, user: str) -> None:
        """Free the seat if the user has it."""
        if self.owner != user:
            return
        self.status = Status.FREE
        self.owner = None
