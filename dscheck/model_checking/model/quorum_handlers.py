"""Finds the quorum handlers of a spec, and refuses those of ordinary messages for tools that lack them."""

from collections.abc import Iterator

from dscheck.base.diagnostics import Diagnostic, SpecError
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.settings import Configuration


def quorum_handlers(checked: CheckedSpec) -> Iterator[tuple[tuple[str, str], syntax.Handler]]:
    """Yield each quorum handler, after the process sets of its senders and its receiver."""
    for name, info in checked.processes.items():
        for handler in info.handlers:
            if handler.threshold is not None:
                yield (checked.sender_of.get(id(handler), name), name), handler


def refuse_tallies(checked: CheckedSpec, configuration: Configuration, what: str) -> None:
    """Raise a `SpecError` if a quorum handler counts ordinary messages. `what` is a sentence that ends in "a spec"."""
    for _, handler in quorum_handlers(checked):
        kind = handler.message.name
        if not configuration.is_persistent(checked.messages[kind]):
            raise tally_error(checked, handler.message.span, what, keeping_advice(configuration, kind))


def tally_error(checked: CheckedSpec, span: Span | None, what: str, advice: str) -> SpecError:
    """Return the error of `refuse_tallies`."""
    message = f"{what} that has a quorum of ordinary messages"
    return SpecError(checked.source, (Diagnostic("DS0507", message, span, help=advice),))


def allows_kept(configuration: Configuration) -> bool:
    """Return whether the network allows persistent messages."""
    has_limits = configuration.durations.delay is not None or configuration.capacity is not None
    drops = configuration.reset or (configuration.cut and configuration.on_cut == "drop")
    return not has_limits and not drops


def keeping_advice(configuration: Configuration, kind: str) -> str:
    """Return the remedy for a quorum that needs persistent messages."""
    if not allows_kept(configuration):
        return counting_advice(kind)
    return f"add `kept` to the declaration of `{kind}`, which allows redeliveries, or {counting_advice(kind)}"


def counting_advice(kind: str) -> str:
    """Return the remedy that replaces a quorum handler by an ordinary one."""
    return (
        f"count ordinary messages in a variable: write `on {kind} from q:` with `votes += {{q}}`, "
        "and then `if len(votes) >= …:`; keep one set for each value of the fields, or their votes are mixed"
    )
