"""Finds the Python tracebacks that may have ended a program.

The interpreter prints them without a level, so they inherit that of whatever was logged last.
"""

from dscheck.base.level_names import logged_level

_OUTERMOST_FRAMES = ("in <module>", "in _run_module_as_main")  # of a script, and of `python -m`
_HARMLESS_LEVELS = ("trace", "debug", "info")


class UncaughtExceptions:
    """The tracebacks of one log that reach the top of the program, and have inherited a harmless level."""

    def __init__(self) -> None:
        self._lines: set[int] = set()
        self._starts: dict[str, int] = {}  # by container, a traceback whose first frame is still to come
        self._chains: dict[str, list[int]] = {}  # by container, those of `_lines` in its latest chain of exceptions
        self._linked: set[str] = set()  # the containers whose next traceback continues that chain

    @property
    def first_line(self) -> int | None:
        """The line on which the first one begins."""
        return min(self._lines, default=None)

    def add_exception_line(self, number: int, text: str, container: str, level: object) -> None:
        """Note a line that announces a traceback, names its exception, or links two of them."""
        if text.startswith("KeyboardInterrupt"):  # It also explains the exceptions whose handlers it has interrupted.
            self._lines.difference_update(self._chains.pop(container, ()))
        elif "above exception" in text:
            self._linked.add(container)
        elif "Traceback" in text:
            if container not in self._linked:
                self._chains.pop(container, None)
            self._linked.discard(container)
            if logged_level(str(level)) in _HARMLESS_LEVELS:
                self._starts[container] = number

    def add_frame(self, text: str, container: str) -> None:
        """Note a line within a traceback."""
        start = self._starts.pop(container, None)
        if start and text.rstrip(" │").endswith(_OUTERMOST_FRAMES):
            self._lines.add(start)
            self._chains.setdefault(container, []).append(start)
