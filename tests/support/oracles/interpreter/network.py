"""Channels and fault budgets, as functions of the oracle's states."""

from itertools import product
from math import inf

from dscheck.language import syntax
from tests.support.oracles.interpreter.values import distinct

VOTE = (
    "vote for "  # Followed by a kind of message, this names the copy that an unordered network delivers to the tally.
)


def _budgets_of(fault, process):
    return [(fault, process)] if fault in {"recover", "heal"} else [(fault, process), ("total", None)]


def is_allowed(program, state, fault, process=None):
    """Whether the budgets allow one more fault of this kind."""
    return all(state.get(("used", *key), 0) < program.budget(*key) for key in _budgets_of(fault, process))


def charged(program, state, fault, process=None):
    """Return the state with one more fault counted. Unlimited budgets are not part of the state."""
    keys = [("used", *key) for key in _budgets_of(fault, process) if program.budget(*key) < inf]
    return {**state, **{key: state.get(key, 0) + 1 for key in keys}}


def is_cut(state, sender, receiver):
    return frozenset((sender, receiver)) in state["cut"]


def is_unreachable(program, state, sender, receiver):
    """Whether a message from `sender` can never be delivered to `receiver`."""
    return (
        receiver in state["byzantine"]
        or (program.option("reset") and not state["down"].isdisjoint({sender, receiver}))
        or (receiver in state["down"] and not is_allowed(program, state, "recover", receiver.process))
        or (is_cut(state, sender, receiver) and not is_allowed(program, state, "heal"))
        or (is_cut(state, sender, receiver) and program.word("cut") == "drop")
    )


def purged(program, state):
    """Return the state without the messages that can never be delivered."""
    return {**state, **{("channel", *ends): () for ends in program.channels if is_unreachable(program, state, *ends)}}


def distinct_positions(program, messages):
    """The positions in a channel that give different transitions. Equal messages in a bag count once."""
    if program.word("order") == "fifo":
        return range(len(messages))
    return [messages.index(message) for message in distinct(messages)]


def deliverable(program, state, receiver):
    """Yield each message that may reach `receiver` next, as (sender, message, state without it)."""
    for sender in program.all_ids:
        channel = ("channel", sender, receiver)
        messages = state.get(channel)
        if messages and not is_cut(state, sender, receiver):
            for position in [0] if program.word("order") == "fifo" else distinct_positions(program, messages):
                yield sender, messages[position], {**state, channel: messages[:position] + messages[position + 1 :]}


def signed(program, state, sender, message):
    """Return the state with a record that `sender` has sent the message."""
    if not program.reads_signatures:
        return state
    return {**state, "said": state["said"] | {(sender, message.kind, message.fields)}}


def forgeable(program, state):
    """The signatures that Byzantine processes could add, for the kinds of message that guards test."""
    return [
        (signer, kind, fields)
        for signer, kind in product(state["byzantine"], program.verified)
        for fields in every_payload(program, kind)
        if (signer, kind, fields) not in state["said"]
    ]


def every_payload(program, kind):
    return product(*(program.values_of(field.type) for field in program.messages[kind].fields))


def handlers_for(program, sender, receiver, kind, *, quorum):
    """The quorum handlers, or the ordinary handlers, of a receiver that accept this kind of message from a sender."""
    return [
        handler
        for handler in program.members(receiver.process, syntax.Handler)
        if handler.message.name == kind and (handler.threshold is not None) == quorum
        if handler.sender_process is None or handler.sender_process.name == sender.process
    ]


def with_persistent(program, state, sender, receiver, message):
    """Return the state after a persistent message is sent. An equal copy that is still waiting absorbs it."""
    channel = ("channel", sender, receiver)
    if program.word("order") == "fifo":
        return state if state[channel][-1:] == (message,) else {**state, channel: (*state[channel], message)}
    copies = [
        copy
        for copy, quorum in ((message, False), (message._replace(kind=VOTE + message.kind), True))
        if handlers_for(program, sender, receiver, message.kind, quorum=quorum)
    ]
    kept = state["kept"] | {(sender, receiver, copy) for copy in copies}
    return {**state, "kept": kept, channel: tuple(distinct([*state[channel], *copies]))}


def delivery_obligation(program, sender, receiver, message):
    """The fairness obligation of the head of a queue, or of a message in a bag."""
    return ("delivery", sender, receiver, None if program.word("order") == "fifo" else message._replace(countdown=()))
