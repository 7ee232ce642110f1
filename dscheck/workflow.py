"""Alias of `check_paths` for programs that import it from its location in version 0.1."""

from dscheck.model_checking.pipeline import check_paths

__all__ = ["check_paths"]
