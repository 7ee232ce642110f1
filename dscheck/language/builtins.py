"""The table of built-in functions, shared by the type checker and the language server."""

from typing import Literal

from dscheck.base.record import record


@record
class Builtin:
    """A built-in function.

    Attributes:
        max_arguments: None if there is no limit.
        where: The context in which it may be called.
        description: What it returns, for hover text and error messages.
        is_python: Whether it is Python's way to write something that the language can say without it.
    """

    name: str
    signature: str
    min_arguments: int
    max_arguments: int | None
    where: Literal["anywhere", "state", "handler", "property", "step", "bound"]
    description: str
    is_python: bool = False


def _of_python(signature: str, min_arguments: int, max_arguments: int | None, description: str) -> Builtin:
    name = signature.partition("(")[0].rpartition(".")[2]
    return Builtin(name, signature, min_arguments, max_arguments, "anywhere", description, is_python=True)


BUILTINS: dict[str, Builtin] = {
    row.name: row
    for row in (
        Builtin("len", "len(s)", 1, 1, "anywhere", "the number of elements in a set, map or list"),
        Builtin("min", "min(a, b, …)", 1, None, "anywhere", "the smallest argument, or member of a set or list"),
        Builtin("max", "max(a, b, …)", 1, None, "anywhere", "the largest argument, or member of a set or list"),
        Builtin("sorted", "sorted(s)", 1, None, "anywhere", "the list of the members of s in ascending order"),
        Builtin("abs", "abs(x)", 1, 1, "anywhere", "the absolute value of an integer or a difference of times"),
        Builtin("sum", "sum(s)", 1, 1, "anywhere", "the sum of the members of a set or list"),
        Builtin("tail", "tail(l)", 1, 1, "anywhere", "the list l without its first element"),
        Builtin("get", "get(m, k, default)", 3, 3, "anywhere", "m[k] if the map m has the key k, or else the default"),
        Builtin("keys", "keys(m)", 1, 1, "anywhere", "the set of the keys of the map m"),
        Builtin("values", "values(m)", 1, 1, "anywhere", "the set of the distinct values of the map m"),
        Builtin("subsets", "subsets(s)", 1, 1, "anywhere", "the set of all subsets of s"),
        Builtin("next", "next(p)", 1, 1, "anywhere", "the process after p on the ring, the first after the last"),
        Builtin("previous", "previous(p)", 1, 1, "anywhere", "the process before p on the ring"),
        Builtin("crashed", "crashed(p)", 1, 1, "state", "whether p is down, according to a perfect failure detector"),
        Builtin("linked", "linked(p, q)", 2, 2, "state", "whether the link between p and q is up"),
        Builtin("running", "running(t)", 1, 1, "state", "whether timer t is running; in properties `running(p.t)`"),
        Builtin("up", "up(p)", 1, 1, "property", "whether p is up"),
        Builtin("paused", "paused(p)", 1, 1, "property", "whether the fault `pause` keeps p from taking steps"),
        Builtin("enabled", "enabled(p.a)", 1, 1, "property", "whether p can take its action a; also `enabled(p.a(x))`"),
        Builtin("honest", "honest(p)", 1, 1, "property", "whether p is not Byzantine; for a set, its honest members"),
        Builtin("signed", "signed(M(…), p)", 2, 2, "handler", "whether p sent exactly this message or is Byzantine"),
        Builtin(
            "said",
            "said(M(…), p)",
            2,
            2,
            "property",
            "whether p sent this message; for a Byzantine p, whether it was accepted",
        ),
        Builtin("old", "old(e)", 1, 1, "step", "the value of e before the step"),
        Builtin("sent", "sent(M, …)", 1, None, "bound", "how many messages of these kinds were sent"),
        Builtin("delivered", "delivered(M, …)", 1, None, "bound", "how many messages of these kinds were handled"),
        Builtin("fired", "fired(a)", 1, 1, "bound", "how often the action a ran"),
        _of_python("range(start, stop, step)", 1, 3, "the list of the integers from start, or 0, to just before stop"),
        _of_python("reversed(l)", 1, 1, "the elements of the list l, from the last to the first"),
        _of_python("enumerate(l, start)", 1, 2, "the pairs of an index and an element of the list l"),
        _of_python("zip(a, b, …)", 2, None, "the tuples of corresponding elements, as many as the shortest list has"),
        _of_python("list(s)", 0, 1, "the list of the members of s; it has no order unless s is a list"),
        _of_python("set(l)", 0, 1, "the set of the members of l"),
        _of_python("frozenset(l)", 0, 1, "the set of the members of l"),
        _of_python("dict(pairs)", 0, 1, "the map with these pairs of a key and a value, or a copy of a map"),
        _of_python("int(b)", 1, 1, "1 if b is true, and else 0; an integer stays as it is"),
        _of_python("bool(x)", 1, 1, "whether x counts as true in a condition: it is not 0, empty or `none`"),
        _of_python("all(l)", 1, 1, "whether every member of l is true"),
        _of_python("any(l)", 1, 1, "whether some member of l is true"),
    )
}
"""The built-in functions by name."""

METHODS: dict[str, Builtin] = {
    row.name: row
    for row in (
        _of_python("m.keys()", 0, 0, "the keys of the map m, without an order"),
        _of_python("m.values()", 0, 0, "the value of each key of the map m, without an order"),
        _of_python("m.items()", 0, 0, "the pairs of a key and its value in the map m, without an order"),
        _of_python("m.get(k, default)", 1, 2, "m[k] if the map m has the key k, or else the default or `none`"),
        _of_python("l.index(x)", 1, 1, "the first position of x in the list l, which must contain it"),
        _of_python("l.count(x)", 1, 1, "how often x occurs in the list l"),
        _of_python("c.copy()", 0, 0, "a copy of the list, set, map or record c"),
        _of_python("s.union(t, …)", 1, None, "the set of the members of s or of t"),
        _of_python("s.intersection(t, …)", 1, None, "the members of the set s that are also in t"),
        _of_python("s.difference(t, …)", 1, None, "the members of the set s that are not in t"),
        _of_python("s.symmetric_difference(t)", 1, 1, "the set of the members of either s or t, but not of both"),
        _of_python("s.issubset(t)", 1, 1, "whether every member of the set s is in t"),
        _of_python("s.issuperset(t)", 1, 1, "whether every member of t is in the set s"),
        _of_python("s.isdisjoint(t)", 1, 1, "whether no member of the set s is in t"),
    )
}
"""The methods of lists, sets and maps that change nothing, by name."""
