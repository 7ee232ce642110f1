"""Implements `carry = node` of mapping files, for systems that name the node in only some of their lines.

A record without a node has the one that its file or container named last, or else names first; failing that, one that
other rotations name, or the name of that file or container.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Any

from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind, Cause
from dscheck.traces.events.event import Naming, Place
from dscheck.traces.logs.meaning.detection.log_fields import Entry
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER, FILE
from dscheck.traces.logs.syntax.signals import mentions_leader
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines

ONLY_NAMES = "@only_names"  # marks an entry that is no event, but names the node of later ones
_DIGITS = re.compile(r"\d+")


def with_carried_nodes(
    entries: Sequence[Entry], skipped: SkippedLines, by_order: list[Place], in_turn: dict[str, Naming]
) -> Iterator[Entry]:
    """Give an entry without a node the one that its container or file named last, or else names first.

    A container or file that never names a node is one itself. If it alternates between nodes, nothing is carried. Nodes
    that name themselves only once do not alternate when their lines are interleaved. Two leaders of a term then look
    like one that announces itself twice, which is reported to `skipped`.

    Args:
        by_order: receives the first entry whose node depends on the direction in which the log is read.
        in_turn: receives the value of `FileOrigins.named`.
    """
    named: dict[str, list[Any]] = {}
    unnamed: dict[str, tuple[Place, bool]] = {}
    for entry in entries:
        if entry.native.get("node") == "":
            del entry.native["node"]
        nodes = named.setdefault(_writer(entry), [])
        if "node" not in entry.native:
            unnamed.setdefault(_writer(entry), (entry.place, not nodes))
        elif nodes[-1:] != [entry.native["node"]]:
            nodes.append(entry.native["node"])
    current = {
        writer: nodes[0] if nodes else writer
        for writer, nodes in named.items()
        if len(set(map(str, nodes))) == len(nodes)
    }
    for writer, nodes in named.items():
        in_turn[writer] = Naming(tuple(map(str, nodes)), *unnamed.get(writer, (None, False)))
    if shared := next((writer for writer in current if len(named[writer]) > 1), None):
        text = f"{shared} names several nodes. A line without one is assumed to come from the one named last."
        skipped.assume(Assumption(AssumptionKind.IDENTITY, text, EVERY_SUBJECT))
    terms: dict[str, Any] = {}
    announcements: dict[tuple[str, ...], Place] = {}
    pending: dict[str, Place] = {}  # by writer, the first entry without a node since one was named
    for entry in entries:
        place, logged, native = entry
        writer = _writer(entry)
        term = terms[writer] = native.get("term", terms.get(writer))
        if writer in current:
            if "node" not in native and term is not None and mentions_leader(str(native.get("role", ""))):
                wording = _DIGITS.sub("", str(list(logged.values())))
                election = (str(current[writer]), str(native.get("group")), str(term), wording)
                if (first := announcements.setdefault(election, place)) is not place:
                    problem = f"announces a leader of term {term} like {first}, and may come from another node"
                    skipped.doubt(place.line, problem, Cause.AMBIGUOUS)
            if "node" not in native:
                pending.setdefault(writer, place)
            elif (since := pending.pop(writer, None)) and native["node"] != current[writer] and not by_order:
                by_order.append(since)
            current[writer] = native.setdefault("node", current[writer])
        if ONLY_NAMES not in native:
            yield entry


def _writer(entry: Entry) -> str:
    return str(entry.logged.get(CONTAINER) or entry.logged[FILE])
