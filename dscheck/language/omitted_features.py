"""The errors for features that the language omits on purpose, each with the idiom that replaces it.

None of their words is reserved. These errors only replace others, so a spec may still use `await` as a name.
"""

from dataclasses import replace

from dscheck.base.diagnostics import Diagnostic
from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.base.source import Span
from dscheck.language.mutating_methods import RECEIVERS

AWAIT = Diagnostic(
    "DS0131",
    "a step cannot wait",
    label="`await` is not supported, since every body runs atomically",
    help="set a variable such as `waiting = true`, and continue in a handler: `on Reply(v) when waiting:`; "
    "to wait for a condition, use `action … when`",
)
IMPORT = Diagnostic(
    "DS0132",
    "a spec is one file",
    label="imports are not supported",
    help="copy the declarations here; for variants, let each check set a constant: `check lazy: EAGER = false …`",
)
UNION = Diagnostic(
    "DS0133",
    "tagged unions are not supported",
    label="an alternative cannot have fields",
    help="use a record with a tag and optional fields: `record Command(kind: noop | put, value: 0..3?)`",
)
SPAWN = Diagnostic(
    "DS0134",
    "processes cannot be created",
    label="each check has a fixed set of processes",
    help="declare `process Worker[N]` with `var active: bool = false`, and activate one: `send Begin to w`",
)

FOLD = (
    "use `sum`, `min`, `max`, `count`, `all` or `any` over a comprehension, as in `sum(2 * x for x in l)`; for another "
    "fold, write `total = 0` and then `for x in l: total = f(total, x)`, in a body or in a function `def g(l):` "
    "that ends with `return total`"
)
"""The advice for `fold(f, 0, l)` and Python's `reduce`."""

FOLD_NAMES = lazy_pattern(r"(?i:(?:fold|reduce)_?(?:l|r|left|right|set|seq|function)?|accumulate)")
"""What other languages call a fold."""

_COUNTS = "write `l.count(x)`, `{x: l.count(x) for x in l}`, or `max(l, key = l.count)` for the most common element"
PYTHON_FUNCTIONS = {
    "deque": "write `list(l)`; a list has the methods of a deque",
    "sort": "write `sorted(l)`, which returns a new list",
    "evolve": "write `replace(r, field = value)`",
    "round": "all numbers are integers; to round `a / b`, with a half going up, write `(2 * a + b) // (2 * b)`",
    "isinstance": "a value has one type; write `r is not None`, or give the record a tag and test `r.kind == put`",
    "accumulate": "write `[sum(l[:i + 1]) for i in range(len(l))]`",
    "takewhile": "write `[x for i, x in enumerate(l) if all(f(y) for y in l[:i + 1])]`",
    "dropwhile": "write `[x for i, x in enumerate(l) if not all(f(y) for y in l[:i + 1])]`",
    "islice": "write `l[:n]` or `l[a:b]`",
    "prod": "write `total = 1`, and then `for x in l: total *= x`",
    "median_low": "write `sorted(l)[(len(l) - 1) // 2]`",
    **dict.fromkeys(("median", "median_high"), "for the upper of two middle values, write `sorted(l)[len(l) // 2]`"),
    **dict.fromkeys(("Counter", "most_common"), _COUNTS),
    "defaultdict": "write `{}`, and read it with `m.get(k, 0)` or change it with `m.setdefault(k, []).append(x)`",
}
"""What to write for the functions of Python that have no counterpart, with or without the name of their module."""

PYTHON_MODULES = frozenset({"random", "math", "itertools", "functools", "collections", "statistics", "operator"})

TIME_LEFT = (
    "a timer does not tell how much time is left; declare `clock physical`, keep the deadline in a variable of the "
    "type `time`, as in `deadline = max(deadline, now + 5s)`, and write `start {timer} until deadline`"
)

VALUES_AS_TYPE = (
    "for one of several names, write `idle | busy`; for numbers, a range that includes them, such as `1..5`; "
    "for a set of values, `set[T]`"
)
FIELD_IN_GUARD = "bind each field to a new name, and test its value in the guard: `on Vote(v) when v == …:`"
"""The advice for a value among the fields of a handler."""

AS_STATEMENTS = {
    **dict.fromkeys(("await", "receive", "recv"), AWAIT),
    **dict.fromkeys(("spawn", "fork", "new", "create"), SPAWN),
    **dict.fromkeys(("import", "include"), IMPORT),
}
"""The words with which other languages begin such a statement or expression."""

AS_CALLS = {"await": AWAIT, "spawn": SPAWN}
"""The words that cannot be mistaken for a function that the author has yet to declare."""

AS_DECLARATIONS = {
    **dict.fromkeys(("import", "from", "include", "use", "extends", "instance", "module"), IMPORT),
    **dict.fromkeys(("union", "variant", "data"), UNION),
    "spawn": SPAWN,
}
"""The words, in lower case, with which other languages begin such a declaration."""


def located(feature: Diagnostic, span: Span) -> Diagnostic:
    """Return the error for an omitted feature that is used at `span`."""
    return replace(feature, span=span)


def variant_hint(constant: str) -> str:
    """Say how checks can vary a compound constant."""
    return (
        "a collection, record or process ID cannot be set, but follows the constants that it uses: "
        f"write `const {constant} = … if FIXED else …`, and set `FIXED`"
    )


_METHODS = {
    **dict.fromkeys(("push", "enqueue"), "`l.append(x)`"),
    **dict.fromkeys(("contains", "has", "includes"), "`x in s`"),
    **dict.fromkeys(("size", "length", "len"), "`len(s)`"),
    **dict.fromkeys(("delete", "erase"), "`s.remove(x)` or `del m[k]`"),
    "popitem": "`choose k in m:`, and then `m.pop(k)`",
    "sorted": "`sorted(l)`",
    **dict.fromkeys(("replace", "_replace"), "`r = r._replace(field = value)`, or `r.field = value`"),
    "put": "`m[k] = v`",
    "first": "`l[0]`",
    "last": "`l[-1]`",
    "min": "`min(s)`",
    "max": "`max(s)`",
    **dict.fromkeys(("choice", "randint"), "`choose x in s:`, and indent the statements that use `x`"),
}
"""Common method names from other languages, and the equivalent expression or statement."""


def method_call(method: str, span: Span) -> Diagnostic:
    """Return the error for a call such as `s.size()`."""
    advice = f"declare a top-level function, `def {method}(x) = …`, and call it as `{method}(x)`"
    if method.lower() in _METHODS:
        advice = f"write {_METHODS[method.lower()]}"
    elif method in PYTHON_FUNCTIONS and method not in RECEIVERS:
        advice = PYTHON_FUNCTIONS[method]
    elif method in RECEIVERS:
        advice = "it changes a variable or local, so call it on one, in a body"
    elif FOLD_NAMES.fullmatch(method):
        advice = FOLD
    return Diagnostic("DS0127", f"there is no method `{method}` here", span, "method call", help=advice)
