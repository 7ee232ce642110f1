"""Aliases of the options that `dscheck.workflow.check_paths` takes, at their location in version 0.1."""

from dscheck.base.options import CheckOptions, Limits

__all__ = ["CheckOptions", "Limits"]
