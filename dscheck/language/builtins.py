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
    """

    name: str
    signature: str
    min_arguments: int
    max_arguments: int | None
    where: Literal["anywhere", "state", "handler", "property", "step", "bound"]
    description: str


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
    )
}
"""The built-in functions by name."""
