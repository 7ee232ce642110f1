"""Registration and validation of the pytest plugin's options and settings. Every pytest run imports this module."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from dscheck.testing.pytest_support.result_cache import ResultCache

RESULT_CACHE: pytest.StashKey[ResultCache | None] = pytest.StashKey()
ASSUMPTION = "dscheck_assumption"  # The name of an item's property, which appears once per assumption.


def record_assumptions(item: pytest.Item, texts: Iterable[str]) -> None:
    """Keep what a passing result rests on, for the summary and for `--junitxml`."""
    for text in dict.fromkeys(texts):
        from dscheck.report.text.columns import printable

        entry = (ASSUMPTION, printable(" ".join(text.split())))
        if entry not in item.user_properties:
            item.user_properties.append(entry)


def add_settings(parser: pytest.Parser) -> None:
    """Register the command-line options and ini settings."""
    group = parser.getgroup("dscheck", "specs and recorded traces of distributed protocols")
    group.addoption(
        "--dscheck-engine", metavar="NAME", help="Select the search engine: auto, native, reference or definition."
    )
    group.addoption("--dscheck-search", metavar="NAME", help="Select the search order: auto, bfs or guided.")
    group.addoption("--dscheck-seed", metavar="N", help="Seed the random choices of guided search.")
    group.addoption("--dscheck-max-states", metavar="N", type=_number, help="Fail a check that exceeds N states.")
    group.addoption("--dscheck-timeout", metavar="SECONDS", type=float, help="Fail a check that exceeds this time.")
    group.addoption("--dscheck-strict", action="store_true", help="Fail a check or an assertion that has a warning.")
    group.addoption("--dscheck-fresh", action="store_true", help="Ignore cached results and check everything again.")
    parser.addini("dscheck_engine", "Select the search engine: auto, native, reference or definition.", default="auto")
    parser.addini("dscheck_search", "Select the search order: auto, bfs or guided.", default="auto")
    parser.addini("dscheck_seed", "Seed the random choices of guided search.", default="0")
    parser.addini("dscheck_max_states", "Fail a check that exceeds this number of states.", default="")
    parser.addini("dscheck_timeout", "Fail a spec or trace check that exceeds this number of seconds.", default="")
    parser.addini("dscheck_strict", "Fail a check or an assertion that has a warning.", type="bool", default=None)
    parser.addini(
        "dscheck_paths",
        "Collect only specs and traces that match these patterns, relative to the root directory.",
        type="args",
    )
    parser.addini(
        "dscheck_marks",
        "Mark the items whose node ID matches a pattern. Each line is MARKER: PATTERN.",
        type="linelist",
    )
    parser.addini(
        "dscheck_cache", "Cache passing results until their inputs or dscheck change.", type="bool", default=True
    )
    parser.addini(
        "dscheck_workers",
        "Set the native engine's thread count. By default, all cores are divided among the xdist workers.",
        default="",
    )
    parser.addini("dscheck_store", "Select the state store: auto, plain, compact or fingerprint.", default="auto")


def validate_settings(config: pytest.Config) -> None:
    """Validate all settings before collection.

    Raises:
        pytest.UsageError: a setting is invalid.
    """
    number_in(config, "dscheck_max_states", "states")
    number_in(config, "dscheck_workers", "threads")
    seconds_in(config, "dscheck_timeout")
    marks_in(config)
    seed_in(config)
    timeout = config.getoption("dscheck_timeout")
    if timeout is not None and not 0 < timeout < float("inf"):
        raise pytest.UsageError(f"--dscheck-timeout {timeout:g} is not a positive number of seconds")


def strict_in(config: pytest.Config) -> bool | None:
    """Return whether pytest's command line or settings make warnings fail, or None if neither says."""
    value = config.getoption("dscheck_strict") or config.getini("dscheck_strict")
    return value if isinstance(value, bool) else None  # pytest 7 has an empty list for the default None.


def number_in(config: pytest.Config, name: str, unit: str) -> int | None:
    """Return an integer setting, or None if it is unset.

    Raises:
        pytest.UsageError: the value is not a positive integer.
    """
    text = _numeric_text(config, name)
    if text and not (text.isdecimal() and int(text) > 0):
        raise pytest.UsageError(f"{name} is {text!r}, not a number of {unit}")
    return int(text) if text else None


def seed_in(config: pytest.Config) -> int:
    """Return the seed of guided search, from the command line or else the settings.

    Raises:
        pytest.UsageError: the value is not a non-negative integer.
    """
    text = str(config.getoption("dscheck_seed") or _numeric_text(config, "dscheck_seed")).strip()
    if not text.isdecimal():
        raise pytest.UsageError(f"dscheck_seed is {text!r}, not a non-negative integer")
    return int(text)


def seconds_in(config: pytest.Config, name: str) -> float | None:
    """Return a duration setting in seconds, or None if it is unset.

    Raises:
        pytest.UsageError: the value is not a positive, finite number.
    """
    text = _numeric_text(config, name)
    try:
        seconds = float(text) if text else None
    except ValueError:
        seconds = 0.0
    if seconds is not None and not 0 < seconds < float("inf"):
        raise pytest.UsageError(f"{name} is {text!r}, not a number of seconds")
    return seconds


def marks_in(config: pytest.Config) -> list[tuple[str, str]]:
    """Parse `dscheck_marks` into (marker, node ID pattern) pairs.

    Raises:
        pytest.UsageError: a line is malformed.
    """
    marks = []
    for line in config.getini("dscheck_marks"):
        name, _, pattern = (part.strip() for part in line.partition(":"))
        if not (name.isidentifier() and pattern):
            raise pytest.UsageError(f"dscheck_marks: `{line}` is not `MARKER: PATTERN`, as in `slow: specs/big.dsc::*`")
        marks.append((name, pattern))
    return marks


def _numeric_text(config: pytest.Config, name: str) -> str:
    """Return the text of a setting that may be a number or a string in pytest's native TOML tables."""
    # `getini` accepts only one of the two types there, and pytest before 9.2 cannot declare a union.
    value = getattr(getattr(config, "_inicfg", {}).get(name), "value", None)
    return str(value if isinstance(value, int | float) else config.getini(name)).strip()


def _number(text: str) -> int:
    number = int(text)
    if number < 1:
        raise ValueError
    return number
