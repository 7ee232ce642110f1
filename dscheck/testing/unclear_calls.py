"""Refuses a keyword of an assertion that may have been meant as a constant of the spec."""

from collections.abc import Mapping

from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.timing_parameters import declared_parameters


def settable_names(checked: CheckedSpec) -> set[str]:
    """Return the names of a spec's constants and timing parameters."""
    return {*checked.constants, *(param.name.name for _, param in declared_parameters(checked))}


def require_unambiguous(checked: CheckedSpec, keywords: Mapping[str, object]) -> None:
    """Fail if a given keyword of an assertion is also the name of a constant or a timing parameter."""
    __tracebackhide__ = True
    name = min(keywords.keys() & settable_names(checked), default=None)
    if name is not None:
        given = repr(keywords[name])
        raise AssertionError(
            f"`{name}={given}` may mean the option of the assertion, or `{name}` of {checked.source.path}. "
            f'To set the latter, write settings={{"{name}": {given}}} instead. '
            f"If you mean the option, keep it, and also give `{name}` a value in `settings`"
        )
