"""Relates `3` to `node3` where a rule compares a field with a node.

A program often writes `the leader is 3` to `node1.log`. Then `v.leader == w.node` would never hold, and a rule would
fail, or pass, for no reason in the run. But in `client1 sends to 1`, the server `1` is another node, and the log
does not show the difference. So a field is respelled as the nodes are only if `as_node` declares it. Any other
mismatch is only reported. A value that could be several nodes, as `1` beside `db1` and `client1`, keeps its spelling,
and `unclear_nodes` tries each of them.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from dscheck.language.rules.terms import ALL_EVENTS, Field, Operation, Term, Value
from dscheck.traces.rules.evaluating.node_numbers import may_respell, numbers_of, possible_meanings

NODE = "node"
Column = tuple[str, str]  # the name of an event, and one of its fields
Texts = Callable[[str, str], Collection[str]]  # the distinct values of a column
Aliases = dict[Column, dict[str, str]]  # the node that each value stands for


class _Group(NamedTuple):
    """Fields that are compared with each other, their values, and the nodes that they are compared with."""

    columns: frozenset[Column]
    values: set[str]
    nodes: set[str]


class UnclearValue(NamedTuple):
    """A value of some declared fields, and the nodes that it may stand for."""

    columns: frozenset[Column]
    text: str
    nodes: list[str]


def aliases_of(terms: Sequence[Term], texts: Texts, declared: Collection[Column]) -> tuple[Aliases, list[UnclearValue]]:
    """Find the nodes that the values of each declared field stand for, if it is compared with a node.

    Fields that are compared with each other are respelled alike, so that equal values stay equal. A value keeps its
    spelling if a rule quotes it in that spelling.

    Returns:
        Those aliases, and the values that may stand for another node than they say, or for any.
    """
    found: Aliases = {}
    unclear = []
    for group in _groups(terms, texts, declared):
        strings = _compared_strings(terms, group.columns)
        respelled = _respelled(group.values, group.nodes).items()
        if aliases := {value: node for value, node in respelled if value not in strings}:
            found.update(dict.fromkeys(group.columns, aliases))
        meanings = {value: [node] for value, node in respelled}
        for value, nodes in (meanings | possible_meanings(group.values, group.nodes)).items():
            if others := [node for node in nodes if node != aliases.get(value)]:
                unclear.append(UnclearValue(group.columns, value, others))
    return found, unclear


def relevant_to(terms: Sequence[Term], values: Iterable[UnclearValue]) -> list[UnclearValue]:
    """Return the values whose meaning may matter to some terms, unless these quote them as they were logged."""
    compared = {_column(field) for field, other in _equalities(terms) if isinstance(other, Field)}
    relevant = []
    for value in values:
        strings = _compared_strings(terms, value.columns)
        if value.text not in strings and (compared & value.columns or strings.intersection(value.nodes)):
            relevant.append(value)
    return relevant


def _compared_literals(terms: Sequence[Term], columns: Collection[Column]) -> set[Value]:
    others = (other for field, other in _equalities(terms) if _column(field) in columns)
    return {other for other in others if isinstance(other, Value)}


def _compared_strings(terms: Sequence[Term], columns: Collection[Column]) -> set[str | None]:
    return {literal.text for literal in _compared_literals(terms, columns) if not literal.is_number}


def _groups(terms: Sequence[Term], texts: Texts, declared: Collection[Column]) -> Iterator[_Group]:
    """Yield the groups that have a declared field, and are compared with a node or its quoted name."""
    if not declared:
        return
    compared_nodes: defaultdict[Column, set[Column]] = defaultdict(set)
    groups: dict[Column, frozenset[Column]] = {}
    for field, other in _equalities(terms):
        if field.name == NODE:
            continue
        columns = [_column(field)]
        if isinstance(other, Field) and other.name == NODE:
            compared_nodes[_column(field)].add(_column(other))
        elif isinstance(other, Field):
            columns.append(_column(other))
        group = frozenset(columns).union(*(groups.get(column, ()) for column in columns))
        groups.update(dict.fromkeys(group, group))
    for group in sorted({groups[column] for column in declared if column in groups}, key=min):
        nodes = {node for column in group for other in compared_nodes[column] for node in texts(*other)}
        values = {value for column in group for value in texts(*column)}
        compares_declared_fields = len(group.intersection(declared)) > 1  # `as_node(a.victim) == as_node(b.leader)`
        if not nodes and compares_declared_fields:
            nodes = {value for value in values if not value.isdecimal()}
        literals = (literal.text for literal in _compared_literals(terms, group))
        quoted = {text for text in literals if text and may_respell(text, values)}
        if quoted and not nodes and quoted <= set(logged := texts(ALL_EVENTS, NODE)):
            nodes = quoted | values.intersection(logged)  # If both `1` and `client1` print, they are two nodes.
        elif not nodes or quoted <= numbers_of(nodes | quoted).keys():
            nodes |= quoted  # A rule may quote a node that prints nothing.
        if nodes:
            yield _Group(group, values, nodes)


def mismatch_of(terms: Sequence[Term], texts: Texts) -> str:
    """Describe two kinds of events whose nodes are compared, but are named as in `3` and `node3`; or return ``""``."""
    for field, other in _equalities(terms):
        if _is_node(field) and _is_node(other):
            assert isinstance(other, Field)
            own = texts(*_column(field))
            others = texts(*_column(other))
            for spelling, node in _respelled(own, others).items():
                return f"`{field.variable.over}` names a node `{spelling}`, but `{other.variable.over}` `{node}`."
    return ""


def undeclared_alias(terms: Sequence[Term], texts: Texts, declared: Collection[Column]) -> str:
    """Describe a field that is compared with a node, and may need `as_node`; or return ``""``."""
    for field, other in _equalities(terms):
        if _is_node(other) and not _is_node(field) and _column(field) not in declared:
            assert isinstance(other, Field)
            for spelling, node in _respelled(texts(*_column(field)), texts(*_column(other))).items():
                remedy = f"If they are one, write `as_node({field.variable.name}.{field.name})`."
                return f"As a `{field.name}`, `{spelling}` differs from the node `{node}`. {remedy}"
    return ""


def _respelled(values: Collection[str], nodes: Collection[str]) -> dict[str, str]:
    """Map `3` to the node `node03`, or `node03` to the node `3`. The names must differ in only one number."""
    foreign = sorted(value for value in values if value not in nodes)
    if not foreign:
        return {}
    by_number = {number: node for node, number in numbers_of(nodes).items()}
    aliases = {}
    for value, number in numbers_of(foreign).items():
        node = by_number.get(number)
        if node is not None and (value.isdecimal() or node.isdecimal()):
            aliases[value] = node
    return aliases


def _equalities(terms: Sequence[Term]) -> Iterator[tuple[Field, Term]]:
    """Yield each field that is an operand of `==`, with the other operand."""
    for term in terms:
        if isinstance(term, Operation) and term.operator == "==":
            for one, other in (term.operands, term.operands[::-1]):
                if isinstance(one, Field):
                    yield one, other


def _column(field: Field) -> Column:
    return field.variable.over, field.name


def _is_node(term: Term) -> bool:
    return isinstance(term, Field) and term.name == NODE
