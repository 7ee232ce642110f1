"""Errors raised while rendering a report."""

from dscheck.base.diagnostics import UserError


class NoSuchResult(UserError):
    """The report lacks the requested check or run, or has nothing that the format can show."""
