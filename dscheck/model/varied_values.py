"""The values of `--vary KEY=VALUES`: a list with commas, in which a range may stand for its members."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import islice

from dscheck.base.diagnostics import Diagnostic, SpecError
from dscheck.host.terminal import dscheck_command
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.language.configuration import sets_time
from dscheck.language.formatting.expressions import format_expression
from dscheck.language.inputs import overrides_of
from dscheck.model.constants import NotConstantError
from dscheck.model.overrides import command_line_overrides
from dscheck.model.plans import MAX_SWEEP_CHECKS, range_values

_SET_KEYS = ("only", "assumptions")  # Each of their values is a set.
_OUTER_COMMA = r",(?![^{]*\})"


def varied_values(checked: CheckedSpec, key: str, text: str) -> list[str]:
    """Return the distinct values of one key in order, each as for `--set`. A long range ends just past the limit.

    Raises:
        SpecError: A value is missing, or a range is empty or has no numbers as bounds.
    """
    values: list[str] = []
    for item in _items(key, text):
        if not item:
            raise _error(checked, f"--vary {key}={text}: a value is missing", "separate values by one comma: `3,5,7`")
        if _stands_for_members(key, item):
            values += islice(_members(checked, key, item), MAX_SWEEP_CHECKS + 1)
        else:
            values.append(item)
    return list(dict.fromkeys(values))


def _items(key: str, text: str) -> list[str]:
    text = text.strip()
    if key not in _SET_KEYS and re.fullmatch(r"\{[^{}]*\}", text):  # As in a check: `N in {3, 5}`.
        text = text[1:-1]
    return [item.strip() for item in re.split(_OUTER_COMMA, text)]


def _stands_for_members(key: str, item: str) -> bool:
    """Return whether an item is a range, but not the one value of a delay, a timer or a pause."""
    parts = key.split(".")
    takes_range = sets_time(parts) and parts[0] not in {"clock", "within"}
    return ".." in item and not takes_range


def _members(checked: CheckedSpec, key: str, item: str) -> Iterator[str]:
    from dscheck.model.units import converted

    remedy = "write a range of integers, such as `2..5`, or list the values: `0.1,0.2`"
    overrides = command_line_overrides(overrides_of({key: item}))
    if checked.time_unit:
        overrides, errors = converted(overrides, checked.time_unit)
        if errors:
            raise SpecError(checked.source, tuple(errors))
    bounds = overrides[0].value
    assert isinstance(bounds, syntax.Interval), "no other value that can be parsed contains `..`"
    try:
        members = range_values(checked, syntax.RangeType(bounds.low, bounds.high), {})
    except NotConstantError:
        raise _error(checked, f"--vary {key}={item}: the bounds must be integers", remedy) from None
    first = next(members, None)
    if first is None:
        raise _error(checked, f"--vary {key}={item}: the range is empty", "write the least value first")
    yield format_expression(first)
    yield from map(format_expression, members)


def _error(checked: CheckedSpec, message: str, remedy: str) -> SpecError:
    return SpecError(checked.source, (Diagnostic("DS0502", message, help=remedy),))


def with_sweep_advice(
    diagnostic: Diagnostic,
    target: str,
    settings: Mapping[str, str],
    check: str,
    varied: Mapping[str, str] | None = None,
) -> Diagnostic:
    """If an error is about a `--set` with several values, show the command that tries each.

    Args:
        diagnostic: An error in the settings of `check`.
        target: The spec's path.
        settings: All values of `--set`.
        check: The selected check, or an empty string.
        varied: The values of `--vary`, if the command is a sweep already.
    """
    if diagnostic.span is not None or diagnostic.code != "DS0502":
        return diagnostic
    words: list[str] = []
    for written, text in settings.items():
        key = written.removeprefix(f"{check}.")
        items = _items(key, text)
        is_list = len(items) > 1 and key.rpartition(".")[2] not in _SET_KEYS
        has_several = is_list or _stands_for_members(key, items[0])
        words += ["--vary" if has_several else "--set", f"{key}={text}"]
    if "--vary" not in words:
        return diagnostic
    for key, text in (varied or {}).items():
        words += ["--vary", f"{key}={text}"]
    command = dscheck_command("sweep", [f"{target}::{check}" if check else target], *words)
    return replace(diagnostic, help=diagnostic.help or f"`--set` takes one value; to try each, run `{command}`")
