"""Gives a context variable a value for the duration of a block, which may collect results in that value."""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any


@contextmanager
def assigned[Value](variable: ContextVar[Any], value: Value) -> Iterator[Value]:
    """Like `with variable.set(value)`, but yield the value instead of a token."""
    with variable.set(value):
        yield value
