"""Detection of failed assertions that the code under test catches and discards.

Servers catch whatever their handlers raise, and asyncio keeps the exception of a task to itself. So assertions are
collected when they are created, and their tracebacks show later where each one was caught. An assertion is *expected*
if a handler that names it caught it, as `except AssertionError` and `pytest.raises(AssertionError)` do, or if C code
consumed it, as pydantic does with those of validators. Any other one, and any that is logged, is a failure.
"""

import ast
import linecache
import logging
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from dis import opname
from functools import lru_cache
from inspect import CO_COROUTINE
from traceback import walk_tb
from types import FrameType, TracebackType
from typing import Any

from dscheck.host.patching import replaced

_CATCH_ALL = frozenset({"Exception", "BaseException"})


class AssertionWatch:
    """Collects failed assertions and logged exceptions while it is `active`.

    Attributes:
        logged: the exceptions that were passed to a logger, whether or not it is enabled.
    """

    def __init__(self, ignored_modules: tuple[str, ...]) -> None:
        """Assertions in `ignored_modules` and their submodules do not count."""
        self.logged: list[BaseException] = []
        self._created: list[BaseException] = []
        self._prefixes = tuple(f"{name}." for name in ignored_modules)

    @contextmanager
    def active(self) -> Iterator[None]:
        """Watch the calling thread. This takes effect only inside `assertion_hooks`."""
        outer = _thread.watch
        _thread.watch = self
        try:
            yield
        finally:
            _thread.watch = outer

    def failure_in(self, error: BaseException | None) -> BaseException | None:
        """Return the first failed assertion that is not ignored, in an exception or a nested group."""
        if isinstance(error, BaseExceptionGroup):
            return next(filter(None, map(self.failure_in, error.exceptions)), None)
        if error is None or not isinstance(error, _assertion_types()):
            return None
        modules = [frame.f_globals.get("__name__") for frame, _ in walk_tb(error.__traceback__)]
        return None if modules and f"{modules[-1]}.".startswith(self._prefixes) else error

    def raise_logged(self) -> None:
        """Raise the first failed assertion that was logged."""
        for error in self.logged:
            if (failure := self.failure_in(error)) is not None:
                raise failure

    def raise_discarded(self) -> None:
        """Raise the first failed assertion that was logged or was not expected."""
        self.raise_logged()
        for error in self._created:
            if (failure := self.failure_in(error)) is not None and _was_discarded(error):
                raise failure


def module_names(names: Any) -> tuple[str, ...]:
    """Normalize a value of `ignore_assertions_in`.

    Raises:
        ValueError: an entry is not the name of a module.
    """
    entries: tuple[Any, ...] = tuple(names) if isinstance(names, Iterable) and not isinstance(names, str) else (names,)
    for name in entries:
        if not isinstance(name, str) or not all(part.isidentifier() for part in name.split(".")):
            raise ValueError(f"ignore_assertions_in needs names of modules or packages, such as 'h11', not {name!r}")
    return entries


class _ThreadState(threading.local):
    watch: AssertionWatch | None = None


_thread = _ThreadState()
_hooks_lock = threading.Lock()
_hooks = ExitStack()
_hook_users: list[None] = []


@contextmanager
def assertion_hooks() -> Iterator[None]:
    """Install the process-wide hooks that feed the watches. The last user to leave removes them."""
    with _hooks_lock:
        if not _hook_users:
            for kind in (*_assertion_types(), BaseExceptionGroup):
                _hooks.enter_context(replaced(kind, "__init__", _collecting(kind)))
            _hooks.enter_context(replaced(logging.Logger, "isEnabledFor", _noting(logging.Logger.isEnabledFor)))
        _hook_users.append(None)
    try:
        yield
    finally:
        with _hooks_lock:
            _hook_users.pop()
            if not _hook_users:
                _hooks.close()


def _assertion_types() -> tuple[type[BaseException], ...]:
    pytest = sys.modules.get("pytest")
    return (AssertionError,) if pytest is None else (AssertionError, pytest.fail.Exception)


def _collecting(kind: Any) -> Callable[..., None]:
    initialize = kind.__init__

    def method(error: BaseException, /, *args: Any, **kwargs: Any) -> None:
        initialize(error, *args, **kwargs)
        if _thread.watch is not None:
            _thread.watch._created.append(error)

    return method


def _noting(is_enabled: Callable[[logging.Logger, int], bool]) -> Callable[[logging.Logger, int], bool]:
    """Wrap the one method that every logging call reaches, also when logging is off."""

    def method(logger: logging.Logger, level: int) -> bool:
        if _thread.watch is not None and (error := _exception_being_logged(sys._getframe(1))) is not None:
            _thread.watch.logged.append(error)
        return is_enabled(logger, level)

    return method


def _exception_being_logged(caller: FrameType) -> BaseException | None:
    """Return what the `exc_info` argument of a method such as `Logger.error` denotes."""
    if caller.f_code is logging.LoggerAdapter.isEnabledFor.__code__ and caller.f_back is not None:
        caller = caller.f_back
    if caller.f_globals is not vars(logging):
        return None
    given = caller.f_locals.get("kwargs", {}).get("exc_info")
    error = given[1] if isinstance(given, tuple) and given else given
    if isinstance(error, BaseException):
        return error
    return sys.exception() if error else None


def _was_discarded(error: BaseException) -> bool:
    """Return whether an exception was stopped by anything that did not expect it."""
    if error.__traceback__ is None:  # It was never raised.
        return False
    frame = error.__traceback__.tb_frame  # The traceback begins in the frame that stopped the exception.
    source = "".join(linecache.getlines(frame.f_code.co_filename, frame.f_globals))
    if not source:
        return True
    for names in _handlers_around(source, error.__traceback__.tb_lineno):
        if any(_denotes(name, error, frame) for name in names - _CATCH_ALL):
            return False
        if names & _CATCH_ALL:
            return True
    return not _reached_c_caller(error.__traceback__)


def _reached_c_caller(traceback: TracebackType) -> bool:
    """Return whether the outermost frame passed its exception on, to C code other than a task or the finalizer."""
    frame = traceback.tb_frame
    code = frame.f_code
    if code.co_flags & CO_COROUTINE or code.co_name == "__del__":
        return False
    return frame.f_lasti == traceback.tb_lasti or opname[code.co_code[frame.f_lasti]] == "RERAISE"


def _denotes(name: str, error: BaseException, frame: FrameType) -> bool:
    """Return whether a name in a handler stands for the exception's class, or for the assertions in its group."""
    if name in ("AssertionError", "fail", type(error).__name__):  # `fail` as in `pytest.fail.Exception`
        return True
    value = frame.f_globals.get(name)
    kinds = value if isinstance(value, tuple) else (value,)
    classes = {kind for kind in kinds if isinstance(kind, type)} - {Exception, BaseException}
    return isinstance(error, tuple(classes))


@lru_cache(maxsize=256)
def _handlers_around(source: str, line: int) -> list[frozenset[str]]:
    """Return the names in each `except` clause and `with` item that covers a line, in the order in which they apply."""
    try:
        tree = ast.parse(source)
    except SyntaxError:  # The file has changed since it was imported.
        return [_CATCH_ALL]
    handlers: list[frozenset[str]] = []
    for node in ast.walk(tree):  # Outer statements come first.
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and _covers(node.body, line):
            handlers = []
        elif isinstance(node, ast.Try | ast.TryStar) and _covers(node.body, line):
            handlers[:0] = [_CATCH_ALL if clause.type is None else _names(clause.type) for clause in node.handlers]
        elif isinstance(node, ast.With | ast.AsyncWith) and _covers([node], line):
            handlers[:0] = [_names(item.context_expr) for item in reversed(node.items)]
    return handlers


def _covers(statements: list[ast.stmt], line: int) -> bool:
    return statements[0].lineno <= line <= (statements[-1].end_lineno or line)


def _names(expression: ast.expr) -> frozenset[str]:
    nodes = [node for node in ast.walk(expression) if isinstance(node, ast.Name | ast.Attribute)]
    return frozenset(node.id if isinstance(node, ast.Name) else node.attr for node in nodes)
