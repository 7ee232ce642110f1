"""Keeps an internal error in an explanation from losing the verdict that it explains.

`explaining` and `explanatory` mark code that only explains. Code that finds or confirms a result must stay outside.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from functools import wraps

from dscheck.base.context_variables import assigned
from dscheck.base.internal_errors import NotConfirmed, error_summary, save_traceback
from dscheck.base.limits import DeadlineExceeded

# A refuted run discredits the verdict itself, and the callers handle limits.
PROPAGATED: tuple[type[Exception], ...] = (NotConfirmed, DeadlineExceeded, MemoryError)
_notes: ContextVar[list[str] | None] = ContextVar("notes on explanations", default=None)


def noting_explanation_errors() -> AbstractContextManager[list[str]]:
    """Yield a list that receives a note about the first explanation to fail. Outside this block, errors propagate."""
    return assigned(_notes, [])


@contextmanager
def explaining() -> Iterator[None]:
    """Skip the rest of a block that only explains, if it fails."""
    try:
        yield
    except Exception as error:
        notes = _notes.get()
        if notes is None or isinstance(error, PROPAGATED):
            raise
        if not notes:
            notes.append(
                f"the verdict stands, but an internal error cut its explanation short ({error_summary(error)}); "
                f"please report this bug with the input and {save_traceback(error) or 'this message'}"
            )


def explanatory[**Arguments, Result](
    function: Callable[Arguments, Iterable[Result]],
) -> Callable[Arguments, tuple[Result, ...]]:
    """Make a function return the items that it produces as a tuple, which ends early if it fails."""

    @wraps(function)
    def guarded(*arguments: Arguments.args, **keywords: Arguments.kwargs) -> tuple[Result, ...]:
        items: list[Result] = []
        with explaining():
            items.extend(function(*arguments, **keywords))
        return tuple(items)

    return guarded
