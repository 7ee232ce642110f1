"""Reads the signatures of the user's functions and classes."""

import inspect
from annotationlib import Format
from collections.abc import Callable


def signature_of(function: Callable[..., object], *, follow_wrapped: bool = True) -> inspect.Signature:
    """Return a signature, also if its annotations name what only a type checker imports.

    >>> def deposit(amount: Undefined) -> None: ...
    >>> list(signature_of(deposit).parameters)
    ['amount']
    """
    return inspect.signature(function, follow_wrapped=follow_wrapped, annotation_format=Format.FORWARDREF)
