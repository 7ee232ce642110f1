"""The kinds of fault that a spec can allow up to a budget, each described once.

The options of the `network` and `faults` blocks, the keys of `--set`, the rows of a sweep, the limit `total` and the
warnings about unused faults all follow from `FAULTS`. A new kind needs a row here. CONTRIBUTING.md lists the other
files that it changes.
"""

from collections.abc import Mapping
from typing import NamedTuple


class FaultKind(NamedTuple):
    """A kind of fault. Its name is that of its setting, and of its budget in `Configuration`.

    Attributes:
        example: the option as it is written in a spec, for error messages.
        rule_kind: the kind of the rule that performs it, or an empty string if it is chosen in the initial state.
        why_unused: the usual reason if it occurs in no run. It may mention `{process}`, `{among}` for the processes
            whose links may fail, and `{in_time}` for the limit of `total`.
        synonyms: what other tools and bug reports call it.
        prerequisite: the fault whose budget of 0 rules it out.
        sweep_labels: the labels of the rows of a sweep that raise its budget from 0, and from more. They may mention
            `{process}`. None if a sweep does not raise it by itself.
        counts_in_total: each occurrence also uses up the budget `total`.
        is_about_crashes: it shares its default process set with `crash`, and a budget of 0 differs from no budget.
        is_about_links: it affects a link instead of a message.
        is_about_time: it concerns timers or clocks.
        withholds_messages: it can stop all progress by keeping messages from their receivers.
        may_be_unlimited: its option may omit `up to N`.
        may_name_process: the option of a network fault may have `of PROCESS`, as that of every process fault may.
        has_duration: its option may have `for DURATION`.
        policies: the words with which its option may end.
    """

    example: str
    rule_kind: str
    why_unused: str
    synonyms: tuple[str, ...] = ()
    prerequisite: str = ""
    sweep_labels: tuple[str, str] | None = None
    counts_in_total: bool = True
    is_about_crashes: bool = False
    is_about_links: bool = False
    is_about_time: bool = False
    withholds_messages: bool = False
    may_be_unlimited: bool = False
    may_name_process: bool = False
    has_duration: bool = False
    policies: tuple[str, ...] = ()


# Each has one budget for the whole network, such as `network.loss`.
NETWORK_FAULTS: Mapping[str, FaultKind] = {
    "loss": FaultKind(
        example="loss up to 1",
        rule_kind="loss",
        why_unused="no message is ever in flight{in_time}",
        synonyms=("drop", "lose", "lossy"),
        sweep_labels=("a lost message", "one more loss"),
        withholds_messages=True,
    ),
    "duplicate": FaultKind(
        example="duplicate up to 1",
        rule_kind="duplicate",
        why_unused="no message is ever in a channel{in_time}",
        sweep_labels=("a duplicate", "one more duplicate"),
        may_be_unlimited=True,
    ),
    "cut": FaultKind(
        example="cut up to 1",
        rule_kind="cut",
        why_unused="no two processes{among} exchange messages, so there is no link to cut",
        synonyms=("partition", "partitions", "split", "isolate", "disconnect", "on_cut"),
        sweep_labels=("a cut link", "one more cut link"),
        is_about_links=True,
        withholds_messages=True,
        may_name_process=True,
        policies=("drop", "wait"),
    ),
    "heal": FaultKind(
        example="heal up to 1",
        rule_kind="heal",
        why_unused="no link can be cut",
        prerequisite="cut",
        counts_in_total=False,
        is_about_links=True,
        may_be_unlimited=True,
    ),
}

# Each has a budget for every process set, such as `faults.crash.Node`. Reports list the budgets in this order.
PROCESS_FAULTS: Mapping[str, FaultKind] = {
    "crash": FaultKind(
        example="crash up to 1 of Node",
        rule_kind="crash",
        why_unused="no {process} can ever crash",
        synonyms=("kill", "fail"),
        prerequisite="down",
        is_about_crashes=True,
    ),
    "recover": FaultKind(
        example="recover up to 1 of Node",
        rule_kind="recover",
        why_unused="{process} has no crash budget",
        synonyms=("restart", "reboot"),
        prerequisite="crash",
        counts_in_total=False,
        is_about_crashes=True,
    ),
    "down": FaultKind(
        example="down up to 1 of Node",
        rule_kind="crash",
        why_unused="no {process} can ever crash",
        prerequisite="crash",
        sweep_labels=("{process} is down", "one more {process} down"),
        counts_in_total=False,  # The crashes that it allows do.
        is_about_crashes=True,
    ),
    "byzantine": FaultKind(
        example="byzantine up to 1 of Node",
        rule_kind="",
        why_unused="there is no {process}",
        sweep_labels=("{process} is Byzantine", "one more Byzantine {process}"),
    ),
    "pause": FaultKind(
        example="pause up to 1 of Node for 0..500",
        rule_kind="pause",
        why_unused="no {process} can ever be paused",
        synonyms=("freeze", "stall", "suspend", "hang"),
        sweep_labels=("{process} pauses", "one more {process} pause"),
        is_about_time=True,
        has_duration=True,
    ),
    "clock_back": FaultKind(
        example="clock back up to 1 of Node",
        rule_kind="clock_back",
        why_unused="it has no effect on a clock with offset 0; give {process} an `offset`",
        is_about_time=True,
    ),
}

FAULTS: Mapping[str, FaultKind] = {**NETWORK_FAULTS, **PROCESS_FAULTS}
