"""The options of the `network` and `faults` blocks, and the error for any other."""

from collections.abc import Iterable
from typing import Literal

from dscheck.base.diagnostics import Diagnostic
from dscheck.base.fault_kinds import FAULTS, NETWORK_FAULTS, PROCESS_FAULTS
from dscheck.base.record import record
from dscheck.base.source import Span
from dscheck.language.findings import did_you_mean, quoted_names


@record
class OptionSyntax:
    """The syntax of a network or fault option.

    Attributes:
        written: An example to show in error messages.
        words: The keywords that it accepts.
        amount: Whether it takes a number.
        process: Whether it takes `of PROCESS`.
        duration: Whether it takes a duration.
    """

    written: str
    words: tuple[str, ...] = ()
    amount: Literal["never", "optional", "always"] = "always"
    process: Literal["never", "optional", "always"] = "never"
    duration: Literal["never", "optional", "always"] = "never"


def _options_of(names: Iterable[str]) -> dict[str, OptionSyntax]:
    """Return the syntax of some kinds of fault, by the words of their options, such as `clock back`."""
    options = {}
    for name in names:
        kind = FAULTS[name]
        options[name.replace("_", " ")] = OptionSyntax(
            kind.example,
            words=kind.policies,
            amount="optional" if kind.may_be_unlimited else "always",
            process="optional" if name in PROCESS_FAULTS or kind.may_name_process else "never",
            duration="optional" if kind.has_duration else "never",
        )
    return options


NETWORK_OPTIONS = {
    "order": OptionSyntax("order fifo", words=("fifo", "unordered"), amount="never"),
    **_options_of(NETWORK_FAULTS),
    "capacity": OptionSyntax("capacity 2 drop", words=("drop", "block")),
    "reset": OptionSyntax("reset", amount="never"),
    "delay": OptionSyntax("delay 0..20", amount="never", duration="always"),
}
FAULT_OPTIONS = {
    **_options_of(name for name, kind in PROCESS_FAULTS.items() if not kind.is_about_time),
    "total": OptionSyntax("total up to 1", process="optional"),
    "torn": OptionSyntax("torn", amount="never"),
    **_options_of(name for name, kind in PROCESS_FAULTS.items() if kind.is_about_time),
}
OPTIONS = {"network": NETWORK_OPTIONS, "faults": FAULT_OPTIONS}
# The setting for the word that may end an option, as in `capacity 2 drop`.
POLICY_SETTINGS = {"capacity": "full", "cut": "on_cut"}

# What other tools and bug reports call these options.
_SYNONYMS = {
    **{synonym: name.replace("_", " ") for name, kind in FAULTS.items() for synonym in kind.synonyms},
    **dict.fromkeys(("latency", "jitter"), "delay"),
    **dict.fromkeys(("reorder", "fifo", "unordered"), "order"),
}
_FORWARD_JUMPS = frozenset({"clock forward", "clock ahead", "clock jump"})


def option_meant(word: str) -> tuple[str, str] | None:
    """Return the block and the name of the option that a word names or describes, if there is one."""
    name = _SYNONYMS.get(word, word)
    return next(((block, name) for block, rows in OPTIONS.items() if name in rows), None)


def unknown_option(block: str, word: str, span: Span) -> Diagnostic:
    """Return the error for an option that a block does not have."""
    message = f"a `{block}` block has no option `{word}`"
    choices = f"the options are {quoted_names(OPTIONS[block])}"
    if word in _FORWARD_JUMPS:
        advice = (
            "remove this line, and write `clock physical offset 500ms` in the process: "
            "that clock may jump forward at any time, by up to twice its offset; `clock back` sets it back"
        )
        return Diagnostic("DS0419", message, span, help=advice, note=choices)
    if meant := option_meant(word):
        home, name = meant
        advice = f"use `{name}` in `{home}`, as in `{OPTIONS[home][name].written}`"
        if name == "cut":
            advice += ", or `cut up to 1 drop` if a failed link loses its messages; `heal` repairs links"
        return Diagnostic("DS0419", message, span, help=advice, note=choices)
    label, fix = did_you_mean(word, span, OPTIONS[block])
    return Diagnostic("DS0419", message, span, label, help=choices, fix=fix)
