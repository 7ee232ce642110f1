"""Python code generation for timestamp normalisation: one function per clock finds the minimum and subtracts it.

Most successors still contain a timestamp of 0, so the slots that hold a bare timestamp are tested first.
"""

from dscheck.model_checking.engines.generated.names import Names
from dscheck.model_checking.model.domains import (
    Bag,
    Clock,
    Domain,
    List,
    Map,
    Message,
    Optional,
    Record,
    Set,
    Stamp,
    Tuple,
    Vector,
    clocks_in,
)

_NO_TIMESTAMP = 1 << 62  # larger than any clock value


def emit_normalise(names: Names) -> str:
    """Return the source of the function `normalise(state)`."""
    kinds: dict[Clock, None] = {}
    for variable in names.system.variables:
        kinds.update(dict.fromkeys(clocks_in(variable.domain)))
    if len(kinds) == 1:
        return _Shift(names, next(iter(kinds)), "normalise").text()
    functions = [_Shift(names, kind, f"normalise_{number}").text() for number, kind in enumerate(kinds)]
    whole = "state"
    for number in range(len(kinds)):
        whole = f"normalise_{number}({whole})"
    return "\n".join((*functions, "def normalise(state):", f"    return {whole}", ""))


class _Shift:
    """Emits the function that shifts the timestamps of one clock."""

    def __init__(self, names: Names, kind: Clock, function: str) -> None:
        self._names = names
        self._kind = kind
        self._function = function
        self._lines: list[str] = []
        self._slots = [
            (slot, variable.domain)
            for slot, (variable, _) in enumerate(names.layout.slots)
            if kind in clocks_in(variable.domain)
        ]

    def text(self) -> str:
        """Return the source of the function."""
        names = self._names.slots
        self._put(0, f"def {self._function}(state):")
        alone = [f"state[{slot}]" for slot, domain in self._slots if domain in {self._kind, Optional(self._kind)}]
        if isinstance(self._kind, Stamp) and alone:
            self._put(1, f"if 0 in ({', '.join(alone)},):")
            self._put(2, "return state")
        for slot, _ in self._slots:
            self._put(1, f"{names[slot]} = state[{slot}]")
        if isinstance(self._kind, Stamp):
            plain = [names[slot] for slot, domain in self._slots if domain == self._kind]
            self._put(
                1, f"least = min({', '.join(plain)},)" if len(plain) > 1 else f"least = {(*plain, _NO_TIMESTAMP)[0]}"
            )
            for slot, domain in self._slots:
                if domain != self._kind:
                    self._find(domain, names[slot], 1)
            self._put(1, f"if least == 0 or least == {_NO_TIMESTAMP}:")
        else:
            self._put(1, "vectors = []")
            for slot, domain in self._slots:
                self._find(domain, names[slot], 1)
            self._put(1, "least = join_least(vectors)")
            self._put(1, "if not any(least):")
        self._put(2, "return state")
        parts: list[str] = []
        first = 0
        for slot, domain in self._slots:
            if slot > first:
                parts.append(f"*state[{first}:{slot}]")
            parts.append(self._moved(domain, names[slot], 1))
            first = slot + 1
        parts.append(f"*state[{first}:]")
        self._put(1, "return (")
        self._lines.extend(f"        {part}," for part in parts)
        self._put(1, ")")
        return "\n".join((*self._lines, ""))

    def _put(self, depth: int, text: str) -> None:
        self._lines.append("    " * depth + text)

    def _find(self, domain: Domain, text: str, depth: int) -> None:
        """Emit code that finds the timestamps in the value of `text`."""
        if self._kind not in clocks_in(domain):
            return
        match domain:
            case Stamp():
                self._put(depth, f"if {text} < least:")
                self._put(depth + 1, f"least = {text}")
            case Vector():
                self._put(depth, f"vectors.append({text})")
            case Optional(inner):
                self._put(depth, f"if {text} is not None:")
                self._find(inner, text, depth + 1)
            case Set(inner) | Bag(inner) | List(inner, _):
                self._put(depth, f"for item_{depth} in {text}:")
                self._find(inner, f"item_{depth}", depth + 1)
            case Map(key, value):
                self._put(depth, f"for key_{depth}, image_{depth} in {text}:")
                self._find(key, f"key_{depth}", depth + 1)
                self._find(value, f"image_{depth}", depth + 1)
            case Record(items=items) | Tuple(items):
                for number, item in enumerate(items):
                    self._find(item, f"{text}[{number}]", depth)
            case Message(kinds):
                stamped = [kind for kind in kinds if self._kind in clocks_in(kind)]
                for number, kind in enumerate(stamped):
                    self._put(depth, f"{'elif' if number else 'if'} {text}[0] == {kind.name!r}:")
                    for position, field in enumerate(kind.items, start=1):
                        self._find(field, f"{text}[{position}]", depth + 1)
            case _:
                raise TypeError(f"{domain} contains no timestamps")

    def _moved(self, domain: Domain, text: str, depth: int) -> str:
        """Return source for the value of `text` with its timestamps shifted."""
        if self._kind not in clocks_in(domain):
            return text
        item = f"item_{depth}"
        match domain:
            case Stamp():
                return f"{text} - least"
            case Vector():
                return f"lower_vector({text}, least)"
            case Optional(inner):
                return f"(None if {text} is None else {self._moved(inner, text, depth)})"
            case Set(inner):
                return f"frozenset([{self._moved(inner, item, depth + 1)} for {item} in {text}])"
            case Bag(inner) | List(inner, _):
                return f"tuple([{self._moved(inner, item, depth + 1)} for {item} in {text}])"
            case Map(key, value):
                images = (self._moved(key, f"{item}[0]", depth + 1), self._moved(value, f"{item}[1]", depth + 1))
                return f"tuple([({', '.join(images)}) for {item} in {text}])"
            case Record(items=items) | Tuple(items):
                return self._fields(items, text, 0, depth)
            case Message(kinds):
                result = text
                for kind in kinds:
                    if self._kind in clocks_in(kind):
                        moved = self._fields(kind.items, text, 1, depth)
                        result = f"({moved} if {text}[0] == {kind.name!r} else {result})"
                return result
            case _:
                raise TypeError(f"{domain} contains no timestamps")

    def _fields(self, domains: tuple[Domain, ...], text: str, offset: int, depth: int) -> str:
        parts = [f"{text}[0]"] if offset else []
        parts += [
            self._moved(field_domain, f"{text}[{number}]", depth)
            for number, field_domain in enumerate(domains, start=offset)
        ]
        return f"({', '.join(parts)},)"
