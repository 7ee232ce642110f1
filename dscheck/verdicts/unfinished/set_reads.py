"""Decides whether a process uses a set of senders only as a quorum handler would: to test whether it is full.

A mention in a test is not enough. `len(votes[0]) + len(votes[1]) >= 2` adds up the votes for two values, and
`send Progress(votes)` in another action reveals a set that is not yet full. A quorum handler can do neither.
"""

from collections.abc import Iterator

from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec, ProcessInfo, walk_with_callees
from dscheck.language.syntax.traversal import children, walk
from dscheck.verdicts.unfinished.syntax_queries import keys_of, variable_of, variables_in

_Test = syntax.Call | syntax.Count | syntax.Comparison | syntax.Quantifier


def is_only_counted(
    checked: CheckedSpec, process: ProcessInfo, handler: syntax.Handler, place: syntax.Expression
) -> bool:
    """Return whether the process tests the set to which a handler adds, such as `votes[v]`, and one set at a time."""
    variable = variable_of(place)
    if _is_sent_by_another_step(checked, process, handler, variable):
        return False
    key_count = len(keys_of(place))
    in_handler = {id(node) for node in walk(handler)}
    tests = _tests_of(checked, process, variable)
    for test in tests:
        sets = set(_uses_in(test, variable, key_count))
        if len(sets) > 1 or any(len(keys_of(one)) < key_count for one in sets):
            return False  # It may add up the votes for several values.
        has_same_names = id(place) in in_handler and id(test) in in_handler  # A helper may rename the fields.
        if has_same_names and sets - {place}:
            return False  # It counts the votes for another value than that of the message.
    return bool(tests)  # A set of subscribers, for example, is never counted.


def _is_sent_by_another_step(
    checked: CheckedSpec, process: ProcessInfo, handler: syntax.Handler, variable: str
) -> bool:
    own_nodes = {id(node) for node, _ in walk_with_callees(handler, checked.tables)}
    sends = (node for node in walk(process.declaration) if isinstance(node, syntax.Send))
    sent_elsewhere = tuple(send.arguments for send in sends if id(send) not in own_nodes)
    return variable in variables_in(sent_elsewhere, checked.tables)


def _tests_of(checked: CheckedSpec, process: ProcessInfo, variable: str) -> list[_Test]:
    """Return the expressions of a process that may test a variable."""
    nodes = walk_with_callees(process.declaration, checked.tables)
    return [node for node, tables in nodes if isinstance(node, _Test) and variable in variables_in(node, tables)]


def _uses_in(node: object, variable: str, key_count: int) -> Iterator[syntax.Expression]:
    """Yield the uses of a variable, each with at most so many keys. With one, `votes[v][q]` gives `votes[v]`."""
    if (
        isinstance(node, syntax.Name | syntax.Index)
        and variable_of(node) == variable
        and len(keys_of(node)) <= key_count
    ):
        yield node
        return
    for child in children(node):
        yield from _uses_in(child, variable, key_count)
