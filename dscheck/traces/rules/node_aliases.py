"""Relates `3` to `node3` where a rule compares a field with a node.

A program often writes `the leader is 3` to `node1.log`. Then `v.leader == w.node` would never hold, and a rule would
fail, or pass, for no reason in the run. But in `client1 sends to 1`, the server `1` is another node, and the log
does not show the difference. So a field is respelled as the nodes are only if `as_node` declares it. Any other
mismatch is only reported.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence

from dscheck.language.rules.terms import Field, Operation, Term, Value
from dscheck.traces.events.node_names import NUMBERED, nodes_by_number

NODE = "node"
Column = tuple[str, str]  # the name of an event, and one of its fields
Texts = Callable[[str, str], Collection[str]]  # the distinct values of a column


def aliases_of(terms: Sequence[Term], texts: Texts, declared: Collection[Column]) -> dict[Column, dict[str, str]]:
    """Return, for each declared field that is compared with a node, the nodes that its values stand for.

    Fields that are compared with each other are respelled alike, so that equal values stay equal.
    """
    literals = {_column(field) for field, other in _equalities(terms) if _is_string(other)}
    compared_nodes: defaultdict[Column, set[Column]] = defaultdict(set)
    groups: dict[Column, frozenset[Column]] = {}
    for field, other in _equalities(terms):
        if field.name == NODE or not isinstance(other, Field):
            continue
        columns = [_column(field)]
        if other.name == NODE:
            compared_nodes[_column(field)].add(_column(other))
        else:
            columns.append(_column(other))
        group = frozenset(columns).union(*(groups.get(column, ()) for column in columns))
        groups.update(dict.fromkeys(group, group))
    found: dict[Column, dict[str, str]] = {}
    for group in {groups[column] for column in declared if column in groups}:
        nodes = {node for column in group for other in compared_nodes[column] for node in texts(*other)}
        if not nodes or group & literals:
            continue
        if aliases := _respelled({value for column in group for value in texts(*column)}, nodes):
            found.update(dict.fromkeys(group, aliases))
    return found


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


def numbers_of(nodes: Collection[str]) -> dict[str, str]:
    """Return the number of each node, if all are named as in `node3`."""
    by_number = nodes_by_number(nodes)
    if len(by_number) < len(nodes):
        return {}
    return {node: number for number, node in by_number.items() if node != number}


def _respelled(values: Collection[str], nodes: Collection[str]) -> dict[str, str]:
    """Map `3` to the node `node3`, or `node3` to the node `3`. The names must differ only in their numbers."""
    foreign = sorted(value for value in values if value not in nodes)
    by_number = nodes_by_number(nodes)
    aliases = {}
    for number, value in nodes_by_number(filter(NUMBERED.fullmatch, foreign)).items():
        node = by_number.get(number)
        if node is not None and number in (value, node):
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


def _is_string(term: Term) -> bool:
    return isinstance(term, Value) and term.text is not None and not term.is_number
