"""Doubts a verdict that depends on a key which was not read, by verifying the trace again with that key."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from typing import Any

from dscheck.host.terminal import shell_command
from dscheck.traces.checks.loose_traces import REPEATED_ACQUIRES
from dscheck.traces.finding import TraceFinding, TraceOutcome
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.logs.meaning.vocabulary import plain_name, rank_of_key, word_set, words_in
from dscheck.traces.logs.plain.leaders import reports_in
from dscheck.traces.logs.plain.recognition import Recognition
from dscheck.traces.logs.plain.survey import Column
from dscheck.traces.logs.plain.topic import CLOCKS, LEADERS, LOCKS, Topic, joined
from dscheck.verification.plain.objections import Objection
from dscheck.verification.plain.readings import Reading
from dscheck.verification.plain.suggestions import Suggestion

_MAX_KEYS = 4  # Each takes another verification.
# A key with one of these words measures something, or is new for each hold. It names neither a lock nor a group.
_MEASURES = word_set(
    "token fence fencing nonce uuid request req trace span correlation seq sequence count counter votes quorum "
    "majority attempt attempts retries try elapsed duration wait waited held latency took ms ns us seconds sec time "
    "level logger module func function line lineno caller reason cause old prev previous from last version priority "
    "iteration iter"
)
_RUNS = word_set("run trial seed scenario episode test experiment")
_NAMESPACES = _RUNS | word_set("cluster namespace tenant db database")
_GROUPS = _NAMESPACES | word_set("partition ring election lease lock service topic zone region set name scope job room")
_ROUNDS = word_set("round electionround election phase")
_NAMES_OF_A_LEADER = word_set("leader elected chosen new id winner")
_SECONDS = {"s": 1.0, "ms": 1e-3, "us": 1e-6, "µs": 1e-6, "ns": 1e-9}
_DURATION = re.compile(rf"(\d+(?:\.\d+)?)({'|'.join(_SECONDS)})")
_OTHER_FIELDS = ("event", "ts", "lc", "vc", "clock", "text", "success", "mode", "ttl", "permits", "role", "term")


def _words(column: Column) -> set[str]:
    return set(words_in(column.key))


def _unread(recognition: Recognition, rows: list[int]) -> Iterator[Column]:
    """Yield the unread keys that tell some of these records apart, and may be names."""
    read = {column.source for topic in recognition.topics for columns in topic.sources.values() for column in columns}
    read.update(column.source for column in recognition.nodes.columns)
    for source in recognition.survey.keys:
        column = recognition.survey.columns[source]
        has_other_meaning = any(rank_of_key(column.key, field) is not None for field in _OTHER_FIELDS)
        if source in read or has_other_meaning or _words(column) & _MEASURES or not column.is_scalar_at(rows):
            continue
        names = column.names_at(rows)
        if column.covers(rows) and len(names) > 1 and all(name.count(" ") < 2 for name in names):
            yield column


def _names_an_actor(column: Column) -> bool:
    """Return whether a key is one of a node. But a lock or a leader may well be that of a task, a user or a service."""
    return rank_of_key(column.key, "node") is not None and _words(column).isdisjoint(("task", "user", "service"))


def _is_number(column: Column, rows: list[int]) -> bool:
    return all(type(column.values[row]) is int for row in rows) and "id" not in _words(column)


def _alone_and_together(columns: list[Column]) -> list[list[Column]]:
    """Return each key by itself, and then all of them, as `topic` and `partition` name one group."""
    return [[column] for column in columns[:_MAX_KEYS]] + ([columns] if len(columns) > 1 else [])


def unnamed_lock(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | Reading | None:
    """Try each unread key that is equal within each hold as the name of the lock, or as its namespace."""
    recognition = reading.recognition
    if topic.check != LOCKS or "lock" in reading.options.fields:
        return None
    acquires = sorted(topic.beginnings)
    releases = [row for row in topic.rows if row not in topic.beginnings]

    def holds(column: Column, rows: list[int]) -> set[tuple[str | None, str]]:
        return {(recognition.nodes.names.get(row), str(column.values[row])) for row in rows if row in column.values}

    named = topic.sources["lock"]
    keys = []
    for key in _unread(recognition, acquires):
        may_be_name = not (named or topic.is_of_critical_section or _names_an_actor(key))
        is_a_reading = _is_number(key, acquires) and not key.covers(releases)  # such as a balance
        if (
            (_words(key) & _NAMESPACES or may_be_name)
            and not is_a_reading
            and holds(key, releases) <= holds(key, acquires)
        ):
            keys.append(key)
    others = [
        Suggestion(f"{_listed(some)} tells the locks apart", fields={"lock": joined([*some, *named])})
        for some in _alone_and_together(keys)
    ]
    as_read = Suggestion("no other key names the lock", fields={"lock": joined(named) or '"lock"'})
    return _by_other_readings(finding, reading, others, as_read)


def _listed(columns: list[Column]) -> str:
    return " with ".join(f"`{column.source}`" for column in columns)


def unnamed_group(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | Reading | None:
    """Try each unread key of the leaders as the name of the leader, as the term, or as their group."""
    recognition = reading.recognition
    if topic.check != LEADERS or "group" in reading.options.fields:
        return None
    nodes = recognition.nodes.names
    rows = sorted(topic.beginnings)
    others = [
        Suggestion(f"`{key}` names the leader", fields={"leader": key}) for key in _naming_leaders(topic, recognition)
    ]
    groups = []
    for key in _unread(recognition, rows):
        of_nodes = {(nodes[row], str(value)) for row, value in key.values.items() if row in nodes}
        describes_nodes = len(of_nodes) == len(key.names_at(key.values)) == len(dict(of_nodes))  # such as an address
        if plain_name(key.key) in _ROUNDS and not topic.sources["term"]:
            others.append(Suggestion(f"`{key.source}` is the term", fields={"term": key.source}))
        elif _words(key) & _GROUPS or not (describes_nodes or _is_number(key, rows) or _names_an_actor(key)):
            groups.append(key)
    named = topic.sources["group"]
    others += [
        Suggestion(f"each {_listed(some)} has its own leader", fields={"group": joined([*some, *named])})
        for some in _alone_and_together(groups)
    ]
    as_read = Suggestion("all these nodes take part in one election", fields={"group": joined(named) or '"all"'})
    return _by_other_readings(finding, reading, others, as_read)


def _naming_leaders(topic: Topic, recognition: Recognition) -> Iterator[str]:
    """Yield the keys under which the events of an election name another node than the one that logs them."""
    nodes = recognition.nodes.names
    rows = topic.beginnings.intersection(reports_in(topic.events).rows() if topic.events else ())
    for source in recognition.survey.keys if rows and not topic.sources["leader"] else ():
        key = recognition.survey.columns[source]
        names_nodes = key.covers(rows) and key.names_at(rows) <= set(nodes.values())
        is_about_others = names_nodes and any(str(key.values[row]) != nodes.get(row) for row in rows)
        if is_about_others and (_NAMES_OF_A_LEADER.issuperset(words_in(key.key)[:1]) or _agree(key, topic, nodes)):
            yield source


def _agree(key: Column, topic: Topic, nodes: dict[int, str]) -> bool:
    """Return whether two nodes report an election with one value, which names one of them."""
    reports = reports_in(topic.events).rows() if topic.events else []
    writers: defaultdict[str, set[str]] = defaultdict(set)
    for row in reports:
        if row in key.values and row in nodes:
            writers[str(key.values[row])].add(nodes[row])
    return any(len(some) > 1 and not some.isdisjoint(re.findall(r"[\w-]+", value)) for value, some in writers.items())


def leader_in_a_text(_: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if several nodes log an event such as `leader_elected`, with the winner in a text."""
    recognition = reading.recognition
    if topic.check != LEADERS or topic.sources["leader"]:
        return None
    nodes = recognition.nodes.names
    for key in (recognition.survey.columns[source] for source in recognition.survey.keys):
        if any(" " in value for value in key.names_at(topic.beginnings)) and _agree(key, topic, nodes):
            problem = f"Several nodes may report one leader, whom `{key.source}` names in a text."
            return Objection(problem, None, "Log the leader under a key of its own, such as `leader`.")
    return None


def holder_at_replicas(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | Reading | None:
    """Try a client alone as the holder, since each replica of a lock service may log the same hold."""
    parts = reading.recognition.nodes.columns
    clients = [column for column in parts[1:] if _words(column) & {"client", "owner", "holder", "requester"}]
    if topic.check != LOCKS or not clients or "node" in reading.options.fields:
        return None
    alone = Suggestion(f"`{clients[0].source}` alone names the holder", fields={"node": clients[0].source})
    as_read = Suggestion("it is another holder at each node", fields={"node": joined(parts)})
    return _by_other_readings(finding, reading, [alone], as_read)


def time_against_lines(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object to the order of the lines if an unread time rises at each node, but not from line to line."""
    recognition = reading.recognition
    is_by_lines = recognition.is_ordered_by_lines and reading.options.reading.order is None
    if topic.check == CLOCKS or finding.counts.get("terms") or not is_by_lines or "ts" in reading.options.fields:
        return None
    for key in (recognition.survey.columns[source] for source in recognition.survey.keys):
        is_time = rank_of_key(key.key, "ts") is not None or _words(key) & {"elapsed", "time", "uptime"}
        is_clock = any(key in recognition.survey.candidates(field) for field in ("lc", "vc", "ttl"))
        times = {row: time for row in topic.rows if (time := _comparable(key.values.get(row))) is not None}
        if is_time and not is_clock and _is_buffered(times, recognition.nodes.names):
            in_order = Suggestion("the lines are in real-time order", is_in_order=True)
            as_time = Suggestion(f"`{key.source}` is the time", fields={"ts": key.source})
            problem = f"`{key.source}` may be a time, and contradicts the order of the lines."
            if any(isinstance(value, str) and _DURATION.fullmatch(value) for value in key.values.values()):
                return Objection(problem, in_order, "Otherwise log it as a plain number.")
            return Objection(problem, as_time, f"If {in_order.assumes}, pass --order total.")
    return None


def _comparable(value: object) -> float | str | None:
    """Return a number, the seconds of a duration such as `1.5s`, or a date as its text."""
    if isinstance(value, str) and (found := _DURATION.fullmatch(value)):
        return float(found[1]) * _SECONDS[found[2]]
    return value if isinstance(value, int | float | str) else None


def _is_buffered(times: Mapping[int, Any], nodes: dict[int, str]) -> bool:
    if len({isinstance(time, str) for time in times.values()}) > 1:
        return False
    of_node: defaultdict[str | None, list[Any]] = defaultdict(list)
    for row, time in times.items():
        of_node[nodes.get(row)].append(time)
    rises_at_each = all(own == sorted(own) for own in of_node.values())
    has_series = len(times) > len(of_node)
    return rises_at_each and has_series and list(times.values()) != sorted(times.values())


def _by_other_readings(
    rejection: TraceFinding, reading: Reading, others: list[Suggestion], as_read: Suggestion
) -> Objection | Reading | None:
    """Object if another reading does not reject. If all do, return the last, whose witnesses conflict in both."""
    confirmed = None
    for other in others:
        confirmed = reading.under(other)
        finding = confirmed.finding(rejection.check)
        outcome = finding.outcome if finding else TraceOutcome.UNKNOWN
        if outcome is not TraceOutcome.REJECTED:
            # A reading under which nothing is left to compare is the less likely one.
            is_likely = outcome is TraceOutcome.ACCEPTED or _GROUPS.intersection(
                words_in(other.fields.get("group", ""))
            )
            first, second = (other, as_read) if is_likely else (as_read, other)
            ((field, source),) = second.fields.items()
            otherwise = f"If {second.assumes}, pass --field {shell_command([f'{field}={source}'])}."
            return Objection(f"This is no violation if {other.assumes}.", first, otherwise)
    return confirmed


def several_holders_in_a_node(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if an unread key, such as a thread, may tell apart two holders that were read as one reentrant holder."""
    if topic.check != LOCKS or not finding.counts.get(REPEATED_ACQUIRES) or "node" in reading.options.fields:
        return None
    whole = reading.of_all_records  # A second host may differ from the first only in a digit.
    keys = [*whole.nodes.columns, *_unread(whole, (whole.topic(LOCKS) or topic).rows)]
    read = {column.source for column in reading.recognition.nodes.columns}
    for key in [key for key in keys if key.source not in read][:_MAX_KEYS]:
        node = joined([*reading.recognition.nodes.columns, key])
        finer = Suggestion(f"each `{key.source}` is a holder of its own", (LOCKS,), {"node": node})
        other = reading.under(finer).finding(LOCKS)
        if other is not None and other.outcome is TraceOutcome.REJECTED:
            problem = f"A node acquires a lock that it holds, with another `{key.source}`."
            return Objection(problem, finer, "If the lock is reentrant, name the node with --field.")
    return None


def several_runs(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if a clock goes back in a file that may hold several runs of a simulation."""
    if topic.check == CLOCKS and finding.kind == FindingKind.BACKWARDS:
        for key in _unread(reading.recognition, topic.rows):
            if _words(key) & _RUNS:
                problem = f"The clocks may begin again with each `{key.source}`."
                return Objection(problem, None, "Write each run to a file of its own.")
    return None
