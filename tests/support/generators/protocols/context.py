"""Feature switches, types, scopes and the declarations of the spec that is being generated."""

from dataclasses import dataclass, field, replace
from itertools import chain, count
from random import Random
from typing import NamedTuple


@dataclass(frozen=True)
class Features:
    """The language features that a generated spec may use. A single spec uses a random subset of them."""

    messages: bool = True
    collections: bool = True  # variables of set, list, map, record and optional types
    failing: bool = True  # expressions and statements that can violate `range`, `absent` and so on
    stamps: bool = False  # Lamport and vector clocks
    timers: bool = False
    faults: bool = False  # crashes, recoveries, message loss and duplication
    torn: bool = False
    links: bool = False  # link failures
    byzantine: bool = False
    events: bool = False  # `event`, `->` and `||`
    chance: bool = False
    quorums: bool = False  # persistent messages and quorum handlers
    assumptions: bool = False  # `assume`, which needs `timers`
    conveniences: bool = False  # `let`, `get`, aliases, ordered records, ghost code, connection resets and so on
    depth: int = 2  # maximum nesting of operators in an expression


EVERYTHING = Features(
    stamps=True, timers=True, faults=True, torn=True, links=True, byzantine=True, events=True, chance=True
)
"""Every feature that the oracle interprets, that is all but `quorums` and `assumptions`, in the core language."""

FEATURE_SETS = {
    "messages": Features(),
    "stamps": Features(stamps=True, links=True, events=True),
    "timers": Features(timers=True, faults=True),
    "torn": Features(faults=True, torn=True, collections=False),
    "byzantine": Features(byzantine=True),
    "everything": EVERYTHING,
    "conveniences": Features(conveniences=True, faults=True, timers=True, stamps=True),
}


class Type(NamedTuple):
    """A type of the language: its kind, its source text and its component types."""

    kind: str
    text: str
    parts: tuple[Type, ...] = ()


BOOL = Type("bool", "bool")
INT = Type("int", "0..2")  # an expression of this type may have any value; only variables are bounded
COLOUR = Type("enum", "Colour")
MODE = Type("enum", "idle | busy")
PAIR = Type("record", "Pair", (INT, BOOL))
STAMP = Type("clock", "stamp")
ENUM_VALUES = {COLOUR: ["red", "green"], MODE: ["idle", "busy"]}
PREAMBLE = ["const K = 2 in 1..3", "enum Colour = red | green", "record Pair(num: 0..K, flag: bool)"]


CONVENIENCE_PREAMBLE = [
    "const SHADE = green",
    "type Small = 0..K",
    "record Version(major: Small, minor: Small) ordered",
    "ghost var history: Small = 0",
]


def optional(inner):
    return Type("optional", f"{inner.text}?", (inner,))


def set_of(element):
    return Type("set", f"set[{element.text}]", (element,))


def list_of(element):
    return Type("list", f"list[{element.text}, 2]", (element,))


def map_of(key, value):
    return Type("map", f"map[{key.text}, {value.text}]", (key, value))


class Variable(NamedTuple):
    name: str
    type: Type
    modifier: str = ""


@dataclass
class Process:
    name: str
    size: int | None = None  # None for a singleton
    modifiers: str = ""
    clock: Type | None = None
    variables: list[Variable] = field(default_factory=list)
    timers: list[str] = field(default_factory=list)
    events: list[str] = field(default_factory=list)

    @property
    def id(self):
        return Type("id", self.name)

    @property
    def ordered(self):
        return "ordered" in self.modifiers


class Message(NamedTuple):
    name: str
    fields: tuple[Type, ...]
    sender: Process
    receiver: Process
    kept: bool = False


@dataclass(frozen=True)
class Scope:
    """What may be written at one position of the spec."""

    position: str  # "initial", "body", "property" or "step"
    process: Process | None = None
    variables: tuple[Variable, ...] = ()
    locals: tuple[Variable, ...] = ()
    sendable: tuple[Message, ...] = ()
    may_tick: bool = False  # whether `now` and `event` are allowed
    may_return: bool = True
    may_draw: bool = False
    call_depth: int = 0

    @property
    def in_property(self):
        return self.position in {"property", "step"}

    def bind(self, of_type):
        """Return an unused name and the scope that binds it. Disjoint scopes reuse names, which provokes capture."""
        used = {local.name for local in self.locals}
        name = next(name for name in chain("xyz", (f"x{number}" for number in count())) if name not in used)
        return name, replace(self, locals=(*self.locals, Variable(name, of_type)))


class Definition(NamedTuple):
    """A generated function or helper. Only calls with an equal `signature` may reuse it."""

    name: str
    owner: str  # the process of a helper; empty for a function
    signature: object
    parameters: tuple[Type, ...]
    lines: list[str]


class NotApplicable(Exception):
    """The chosen production cannot be used in this scope."""


def require(condition):
    if not condition:
        raise NotApplicable


def indented(lines):
    return [f"    {line}" for line in lines]


class Context:
    """The source of randomness and the declarations generated so far."""

    def __init__(self, seed, features):
        self.random = Random(seed)
        self.features = features
        self.failure_odds = self.pick([3, 10, 30])
        self.processes = {}
        self.shared = []
        self.messages = []
        self.definitions = []
        self.byzantine = None  # the process set that may have Byzantine members
        self.blocking = False  # whether a full channel blocks the sender

    def one_in(self, number):
        return self.random.randrange(number) == 0

    def pick(self, options):
        options = list(options)
        require(options)
        return self.random.choice(options)

    def repeat(self, minimum, maximum, produce):
        return [produce() for _ in range(self.random.randint(minimum, maximum))]

    def risks_failure(self):
        """Decide whether to omit the safeguard of a partial operation. Too many failures would leave no behaviour."""
        return self.features.failing and self.one_in(self.failure_odds)

    def any_of(self, *productions):
        """Return the result of a random production among those that are applicable."""
        defined = len(self.definitions)
        for produce in self.random.sample(productions, len(productions)):
            try:
                return produce()
            except NotApplicable:
                del self.definitions[defined:]
        raise NotApplicable

    def definitions_of(self, owner):
        return [line for definition in self.definitions if definition.owner == owner for line in definition.lines]

    def any_process(self):
        return self.pick(self.processes.values())

    def process_set(self):
        """Pick a process declaration that is not a singleton."""
        return self.pick(process for process in self.processes.values() if process.size is not None)
