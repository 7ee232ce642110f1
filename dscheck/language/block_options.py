"""The options of the `network` and `faults` blocks, and the error for any other."""

from typing import Literal

from dscheck.base.diagnostics import Diagnostic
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


NETWORK_OPTIONS = {
    "order": OptionSyntax("order fifo", words=("fifo", "unordered"), amount="never"),
    "loss": OptionSyntax("loss up to 1"),
    "duplicate": OptionSyntax("duplicate up to 1", amount="optional"),
    "cut": OptionSyntax("cut up to 1", words=("drop", "wait"), process="optional"),
    "heal": OptionSyntax("heal up to 1", amount="optional"),
    "capacity": OptionSyntax("capacity 2 drop", words=("drop", "block")),
    "reset": OptionSyntax("reset", amount="never"),
    "delay": OptionSyntax("delay 0..20", amount="never", duration="always"),
}
FAULT_OPTIONS = {
    "crash": OptionSyntax("crash up to 1 of Node", process="optional"),
    "recover": OptionSyntax("recover up to 1 of Node", process="optional"),
    "down": OptionSyntax("down up to 1 of Node", process="optional"),
    "byzantine": OptionSyntax("byzantine up to 1 of Node", process="optional"),
    "total": OptionSyntax("total up to 1", process="optional"),
    "torn": OptionSyntax("torn", amount="never"),
    "pause": OptionSyntax("pause up to 1 of Node for 0..500", process="optional", duration="optional"),
    "clock back": OptionSyntax("clock back up to 1 of Node", process="optional"),
}
OPTIONS = {"network": NETWORK_OPTIONS, "faults": FAULT_OPTIONS}
# The setting for the word that may end an option, as in `capacity 2 drop`.
POLICY_SETTINGS = {"capacity": "full", "cut": "on_cut"}

# What other tools and bug reports call these options.
_SYNONYMS = {
    **dict.fromkeys(("partition", "partitions", "split", "isolate", "disconnect", "on_cut"), "cut"),
    **dict.fromkeys(("drop", "lose", "lossy"), "loss"),
    **dict.fromkeys(("latency", "jitter"), "delay"),
    **dict.fromkeys(("reorder", "fifo", "unordered"), "order"),
    **dict.fromkeys(("freeze", "stall", "suspend", "hang"), "pause"),
    **dict.fromkeys(("restart", "reboot"), "recover"),
    **dict.fromkeys(("kill", "fail"), "crash"),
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
