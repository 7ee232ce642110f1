"""Infers the senders of each message and checks that every message has a handler.

The type of `q` in `on M from q` is the process that sends M, and what a handler sends may depend on that type.
Bodies are therefore checked repeatedly until the set of senders reaches a fixed point.
"""

from collections.abc import Mapping

from dscheck.base.diagnostics import Label
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.checked import ProcessInfo
from dscheck.language.scopes import Context
from dscheck.language.types import Id, Type, Unknown


class Sends:
    """The (message, sender process, receiver process) triples of a spec, each with its first source location."""

    def __init__(self, places: Mapping[tuple[str, str, str], Span]) -> None:
        self.places = places
        self._senders: dict[tuple[str, str], list[str]] = {}
        for message, sender, receiver in sorted(places):
            self._senders.setdefault((message, receiver), []).append(sender)

    def senders(self, message: str, receiver: str) -> tuple[str, ...]:
        """The processes that send `message` to `receiver`, by name."""
        return tuple(self._senders.get((message, receiver), ()))


def sender_type(ctx: Context, handler: syntax.Handler, process: ProcessInfo, sends: Sends, *, last: bool) -> Type:
    """Infer the type of the name after `from`.

    Args:
        ctx: The context that receives diagnostics.
        handler: A handler with a sender or a quorum threshold.
        process: The process that contains the handler.
        sends: The sends found so far.
        last: Whether `sends` is complete. A message that is never sent is then assumed to come from `process`, so
            that its handler can still be typed.
    """
    name = handler.sender_process
    if name is not None:
        return Id(name.name) if ctx.has_process(name) else Unknown()
    senders = sends.senders(handler.message.name, process.name)
    if len(senders) == 1:
        return Id(senders[0])
    if not senders:
        return Id(process.name) if last else Unknown()
    sender = handler.sender or syntax.Identifier("Q", span=handler.message.span)
    single = handler.threshold is None
    places = tuple(
        Label(span, f"sent by `{sent_by}`")
        for (message, sent_by, to), span in sends.places.items()
        if message == handler.message.name and to == process.name
    )
    ctx.findings.error(
        "DS0317",
        f"`{sender.name}` could be one of several processes"
        if single
        else "all senders in a quorum must belong to one process set",
        sender.span,
        f"{' and '.join(f'`{name}`' for name in senders)} send `{handler.message.name}` to `{process.name}`",
        related=places,
        advice=f"write one handler for each: `from {sender.name} in {senders[0]}`, …"
        + ("; or omit `from` to handle all senders" if single else ""),
    )
    return Unknown()


def sender_of(declared: Mapping[str, ProcessInfo], sends: Sends) -> dict[int, str]:
    """Map `id(handler)` to the sending process, for each handler that has exactly one."""
    by_handler: dict[int, str] = {}
    for process in declared.values():
        for handler in process.handlers:
            if handler.sender_process is not None:
                by_handler[id(handler)] = handler.sender_process.name
                continue
            senders = sends.senders(handler.message.name, process.name)
            if len(senders) == 1:
                by_handler[id(handler)] = senders[0]
            elif not senders and handler.sender is not None:
                by_handler[id(handler)] = process.name
    return by_handler


def check_flow(ctx: Context, sends: Sends) -> None:
    """Report messages without a handler, and warn about messages that are never sent or never used."""
    known = ctx.declarations
    for (message, sender, receiver), span in sends.places.items():
        every = known.processes[receiver].handlers
        handlers = [handler for handler in every if handler.message.name == message]
        handlers_resolve = all(
            handler.message.name in known.messages
            and (handler.sender_process is None or handler.sender_process.name in known.processes)
            for handler in every
        )
        if (
            handlers
            and handlers_resolve
            and all(
                handler.sender_process is not None and handler.sender_process.name != sender for handler in handlers
            )
        ):
            ctx.findings.error(
                "DS0401",
                f"`{receiver}` has no handler for `{message}` from `{sender}`",
                span,
                f"sent by `{sender}`",
                related=tuple(
                    Label(handler.message.span, "handles it from a different process") for handler in handlers
                ),
                advice=f"add `on {message} from q in {sender}` to `{receiver}`",
                note="the message would stay in the network forever",
            )
    _warn(ctx, sends)


def _warn(ctx: Context, sends: Sends) -> None:
    known = ctx.declarations
    handled: set[str] = set()
    has_byzantine_faults = known.faults is not None and any(
        option.name.name == "byzantine" for option in known.faults.options
    )
    # Include sends in unreachable handlers, so that a chain of such handlers produces only one warning.
    written = {(message, receiver) for message, _, receiver in ctx.usage.sends}
    for process in known.processes.values():
        for handler in process.handlers:
            message = handler.message.name
            handled.add(message)
            senders = sends.senders(message, process.name)
            wanted = handler.sender_process
            if has_byzantine_faults or (not senders and (message, process.name) in written):
                continue
            if not senders:
                subject = "no process sends"
            elif wanted is not None and wanted.name not in senders:
                subject = f"`{wanted.name}` never sends"
            else:
                continue
            ctx.findings.warning(
                "DS0402",
                f"{subject} `{message}` to `{process.name}`",
                handler.message.span,
                "this handler can never run",
                advice=f"send it: `send {message} to …`, or remove the handler",
            )
    sent = {message for message, _ in written}
    for name, declaration in known.messages.items():
        if name not in handled and name not in sent:
            ctx.findings.warning(
                "DS0403",
                f"the message `{name}` is never sent and never handled",
                declaration.name.span,
                "not used",
                advice="remove it",
            )
