"""The error raised when the runtime is unavailable."""

from dscheck.base.diagnostics import Refused


class CompilerProblem(Refused):
    """The native runtime could not be built or loaded."""
