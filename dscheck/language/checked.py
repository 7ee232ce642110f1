"""The result of semantic analysis: a syntax tree with every name resolved and every expression typed.

`CheckedSpec` is the interface between the language and the model. The tree is unchanged, and side tables record
what each node means. They are keyed by `id(node)`, because equal expressions can mean different things in
different scopes.

A function or helper is checked once for each combination of argument types, so each call refers to an `Expansion`
with its own tables.
"""

from collections.abc import Iterator, Mapping
from dataclasses import field
from typing import Literal

from dscheck.base.diagnostics import Diagnostic
from dscheck.base.record import mutable, record
from dscheck.base.source import SourceFile, Span
from dscheck.language import syntax, types
from dscheck.language.syntax.traversal import operands_of, walk

# --- Resolved names ---


@record
class ConstantMeaning:
    """A constant, such as `N`."""

    name: str


@record
class LocalMeaning:
    """A parameter, or a name bound by a quantifier, `let`, `var`, `for`, `choose` or `from`.

    In the target of an assignment, `grows` says whether the local has no declared range.
    """

    name: str
    grows: bool = False


@record
class OwnVariableMeaning:
    """A variable of the enclosing process."""

    process: str
    name: str


@record
class SharedVariableMeaning:
    """A `shared var`."""

    name: str


@record
class LiteralMeaning:
    """An enum value."""

    name: str


@record
class ProcessSetMeaning:
    """A process set such as `Node`, used as the set of all its IDs."""

    process: str


@record
class ValuesMeaning:
    """An enum type or `bool`, used as the set of all its values."""

    name: str


@record
class RecordSetMeaning:
    """A record type, used as the set of all its values. Unlike an enum, it is ordered like any set of records."""

    record: str


@record
class SingletonMeaning:
    """The ID of a singleton process, such as `Lock`."""

    process: str


@record
class WordMeaning:
    """A built-in value, such as `true` or `self`."""

    word: Literal["true", "false", "none", "self", "others", "now", "quiet", "silence"]


NameMeaning = (
    ConstantMeaning | LocalMeaning | OwnVariableMeaning | SharedVariableMeaning | LiteralMeaning
    | ProcessSetMeaning | ValuesMeaning | RecordSetMeaning | SingletonMeaning | WordMeaning
)  # fmt: skip


# --- Resolved attributes ---


@record
class RemoteVariableMeaning:
    """A variable of a given process, such as `p.mode` in a property, or its physical clock `p.now`."""

    process: str
    name: str


@record
class FieldMeaning:
    """A record field, such as `entry.term`, identified by position."""

    record: str
    position: int


@record
class EndMeaning:
    """`Node.first` or `Node.last` of an ordered process set."""

    process: str
    end: Literal["first", "last"]


AttributeMeaning = RemoteVariableMeaning | FieldMeaning | EndMeaning


# --- Resolved calls ---


@record
class BuiltinMeaning:
    """A call to a built-in function."""

    name: str
    timer: tuple[str, str] | None = None
    """For `running(t)` and `running(p.t)`: the process name and the timer name."""
    message: str = ""
    """For `signed` and `said`: the message type."""
    action: tuple[str, str] | None = None
    """For `enabled`: the process name and the action name."""


@record
class RecordMeaning:
    """A record constructor, such as `Entry(1, 2)`."""

    name: str


@record
class CounterMeaning:
    """A counter: `sent(A, B)`, `delivered(A)` or `fired(enter)`. `action` is a (process, action) pair."""

    kind: Literal["sent", "delivered", "fired"]
    messages: tuple[str, ...] = ()
    action: tuple[str, str] | None = None


@record
class Expansion:
    """A function or helper specialised to one combination of argument types, with the tables for its body."""

    declaration: syntax.Function | syntax.Helper
    tables: Tables


CallMeaning = BuiltinMeaning | RecordMeaning | CounterMeaning | Expansion


# --- Resolved events ---


@record
class EventMeaning:
    """An operand of `->` or `||`. For example, `enter(p)` is the latest `event enter` of process `p`."""

    process: str
    label: str


# --- Tables ---


@mutable
class Tables:
    """Semantic information about syntax nodes, keyed by `id(node)`.

    Attributes:
        type_of: The static type of each expression in its context. `{}`, `none` and enum values have the type
            that the context expects, if it expects one.
        name: The resolution of each `syntax.Name`.
        attribute: The resolution of each `syntax.Attribute`.
        call: The resolution of each `syntax.Call`, `syntax.MemberCall` and `syntax.CallHelper`.
        unwrap: Optional expressions used as plain values. Evaluating one to `none` is a violation.
        send_to: For each `syntax.Send`, the receiving process and whether the target is one ID or a set.
        event: The resolution of each operand of a `syntax.EventOrder`.
        core: For each derived form, such as `get(m, k, d)`, the expression that it abbreviates. Later stages
            translate that expression instead. It shares the operands of the derived form.
        ghost_updates: The assignments, branches, loops and helper calls that do nothing but change ghost variables.
        choices: For each `min` or `max` whose ties can go either way, the set of the best elements. Its statement
            must choose one, and bind it to the name of the binder, which is the `core` of the call.
        in_any_order: The collections whose order is discarded. Such a list comprehension is never `types.Unordered`.
        counted: The collections in which a repeated element counts, as in a sum. There `values(m)` is not a set.
        agreements: The calls of `len` that only test whether a collection has one element, or none.
        discarded: The expansions that others have replaced. They stay alive, so that no node takes their identity.
        compared: The types without an order of which `<`, `min`, `max` or `sorted` needs one; see `implied_order`.
        converted: The expressions whose `core` converts their value, as the `l` of `if l:` becomes a Boolean.
        local_scope: For each `syntax.LocalVariable`, the rest of its block. Its type is in `type_of`.
        accumulators: For each `syntax.For` over unordered IDs, the variables and locals that it only accumulates in.
        skipped_at_first: For each `Accumulation.skipped_at_first` in such a loop, the types of the loops' elements.
    """

    type_of: dict[int, types.Type] = field(default_factory=dict)
    name: dict[int, NameMeaning] = field(default_factory=dict)
    attribute: dict[int, AttributeMeaning] = field(default_factory=dict)
    call: dict[int, CallMeaning] = field(default_factory=dict)
    unwrap: set[int] = field(default_factory=set)
    send_to: dict[int, tuple[str, Literal["one", "many"]]] = field(default_factory=dict)
    event: dict[int, EventMeaning] = field(default_factory=dict)
    core: dict[int, syntax.Expression] = field(default_factory=dict)
    ghost_updates: set[int] = field(default_factory=set)
    choices: dict[int, syntax.Binder] = field(default_factory=dict)
    in_any_order: dict[int, syntax.Expression] = field(default_factory=dict)
    counted: dict[int, syntax.Expression] = field(default_factory=dict)
    agreements: set[int] = field(default_factory=set)
    discarded: list[syntax.Expression] = field(default_factory=list)
    compared: set[types.Type] = field(default_factory=set)
    converted: set[int] = field(default_factory=set)
    local_scope: dict[int, syntax.Block] = field(default_factory=dict)
    accumulators: dict[int, frozenset[str]] = field(default_factory=dict)
    skipped_at_first: dict[int, set[types.Type]] = field(default_factory=dict)

    def discard_order(self, collection: syntax.Expression) -> None:
        """Record that nothing uses the order of a collection, or of the lists that it concatenates."""
        self.in_any_order.update((id(part), part) for part in operands_of("+", collection))

    def discard_core(self, node: syntax.Expression) -> None:
        """Forget the expansion of a node, if it has one."""
        if id(node) in self.core:
            self.discarded.append(self.core.pop(id(node)))

    def count_repetitions(self, collection: syntax.Expression) -> None:
        """Record, before a collection is typed, that it matters how often an element occurs in it."""
        self.counted[id(collection)] = collection


@record
class QueuedSend:
    """A `send` to one recipient in a loop without an order. It is valid only if the network has no order either."""

    send: Span
    loop: Span


def makes_choice(node: object, tables: Tables) -> bool:
    """Return whether a node is a `choose`, or a `min` or `max` that chooses among ties."""
    return isinstance(node, syntax.Choose) or id(node) in tables.choices


def viewed_members(collection: syntax.Expression, tables: Tables) -> syntax.Expression | None:
    """Return the map of `m.keys()` or the set of `list(s)`, and None for any other collection."""
    while id(collection) in tables.core:
        collection = tables.core[id(collection)]
    if isinstance(collection, syntax.View) and collection.element == syntax.Name(collection.binder.name.name):
        return collection.binder.over
    return None


def walk_with_callees(root: object, tables: Tables) -> Iterator[tuple[object, Tables]]:
    """Yield the nodes under `root` and those of the functions and helpers that it calls, each with its tables."""
    bodies = [(root, tables)]
    visited = set()
    for body, body_tables in bodies:
        for node in walk(body):
            yield node, body_tables
            callee = body_tables.call.get(id(node))
            if isinstance(callee, Expansion) and id(callee) not in visited:
                visited.add(id(callee))
                bodies.append((callee.declaration.body, callee.tables))


@mutable
class OperationUses:
    """The `invoke` and `respond` statements of a spec.

    Attributes:
        invoked: The first location of each (process, operation).
        responded: The same for responses.
        type_arguments: The inferred types of the `key` and the `value` of a built-in object.
    """

    invoked: dict[tuple[str, str], Span] = field(default_factory=dict)
    responded: dict[tuple[str, str], Span] = field(default_factory=dict)
    type_arguments: dict[str, types.Type] = field(default_factory=dict)


@record
class ProcessInfo:
    """A process declaration with its members grouped by kind."""

    declaration: syntax.Process
    name: str
    singleton: bool
    ordered: bool
    ring: bool
    clock: Literal["", "lamport", "vector"]
    timers: Mapping[str, syntax.Timer]
    variables: Mapping[str, syntax.Variable]
    actions: Mapping[str, syntax.Action]
    handlers: tuple[syntax.Handler, ...]
    timeouts: tuple[syntax.Timeout, ...]
    hooks: Mapping[str, syntax.Hook]
    drift: syntax.Expression | None = None
    physical_clock: syntax.Clock | None = None

    @property
    def has_wall_clock(self) -> bool:
        """Whether it has `clock physical`, whose readings mean the same in all processes."""
        return self.physical_clock is not None and self.physical_clock.kind == "physical"


@record
class CheckedSpec:
    """A spec without static errors. Mappings are keyed by name unless stated otherwise.

    Attributes:
        with_shorthands: `spec` before `shorthands` rewrote it. Both have the same expression nodes.
        tables: Semantic information for all nodes outside function and helper bodies.
        protocol: The protocol's name.
        constants: In dependency order: each uses only earlier ones.
        enumerations: The values of each named enum.
        processes: In declaration order.
        sender_of: For each `id(handler)`, the process that its messages come from.
        senders: For each message, the (sender process, receiver process) pairs between which it is sent.
        assumes: Assumptions about timers.
        blocks: The validated schedule and timing blocks, in source order.
        symmetric: Process sets with interchangeable IDs (neither `ordered` nor `ring`).
        signed: The message types that occur in calls to `signed`.
        variable_types: Keyed by (process, name). The process of a shared variable is `""`.
        referenced: The specs that `refines` and `linearizable` name, by property.
        time_unit: The unit in which durations are counted, such as `ms`, or empty if they have no units.
        tie_breaker: An unordered process set whose IDs may be compared where they follow a timestamp in a tuple or
            record. No spec can declare one; see `order_of_ids`.
        ordered_enums: The names of the enums that are declared `ordered`.
        constant_uses: The constants that each one needs, also by way of functions, types and process sets.
        block_constants: In a spec with a timing block, the constants that the protocol does not read.
        queued_sends: The sends whose validity depends on the network of a check.
        property_sets: The properties that each `properties` line names.
    """

    source: SourceFile
    spec: syntax.Spec
    with_shorthands: syntax.Spec
    tables: Tables
    protocol: str
    constants: Mapping[str, syntax.Constant]
    enumerations: Mapping[str, tuple[str, ...]]
    records: Mapping[str, syntax.RecordType]
    messages: Mapping[str, syntax.Message]
    processes: Mapping[str, ProcessInfo]
    shared: Mapping[str, syntax.Variable]
    sender_of: Mapping[int, str]
    senders: Mapping[str, frozenset[tuple[str, str]]]
    symmetric: frozenset[str]
    properties: Mapping[str, syntax.Property]
    tights: tuple[syntax.Tight, ...]
    final: syntax.Final | None
    network: syntax.Network | None
    faults: syntax.Faults | None
    checks: tuple[syntax.Check, ...]
    assumes: tuple[syntax.Assume, ...] = ()
    scenarios: Mapping[str, syntax.Scenario] = field(default_factory=dict)
    blocks: Mapping[str, syntax.Schedule | syntax.Schedules | syntax.Timing] = field(default_factory=dict)
    warnings: tuple[Diagnostic, ...] = ()
    signed: frozenset[str] = frozenset()
    aliases: Mapping[str, syntax.Type] = field(default_factory=dict)
    constant_types: Mapping[str, types.Type] = field(default_factory=dict)
    variable_types: Mapping[tuple[str, str], types.Type] = field(default_factory=dict)
    record_types: Mapping[str, tuple[types.Type, ...]] = field(default_factory=dict)
    referenced: Mapping[str, CheckedSpec] = field(default_factory=dict)
    operations: OperationUses = field(default_factory=OperationUses)
    time_unit: str = ""
    tie_breaker: str = ""
    ordered_enums: frozenset[str] = frozenset()
    constant_uses: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    block_constants: frozenset[str] = frozenset()
    queued_sends: tuple[QueuedSend, ...] = ()
    property_sets: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    def linked_sets(self) -> set[tuple[str, str]]:
        """Return the pairs of process sets that have links: they exchange messages, or `linked` mentions them."""
        pairs = {pair for traffic in self.senders.values() for pair in traffic}
        for node, tables in walk_with_callees(self.spec, self.tables):
            if isinstance(node, syntax.Call) and tables.call.get(id(node)) == BuiltinMeaning("linked"):
                ends = (tables.type_of[id(argument)] for argument in node.arguments)
                match [end.inner if isinstance(end, types.Optional) else end for end in ends]:
                    case [types.Id(first), types.Id(second)]:
                        pairs.add((first, second))
        return pairs

    def relayed_vectors(self, process: str) -> list[str]:
        """Return the other process sets whose vector timestamps can return to them through `process`.

        A `vector[P]` has entries for `P` only. It still orders the events of `P` exactly, provided that the other
        processes with a vector clock pass on the greatest one that they have received.
        """
        sets = [name for name, info in self.processes.items() if info.clock == "vector"]
        routes = {pair for traffic in self.senders.values() for pair in traffic if set(pair) <= set(sets)}

        def reached_from(start: str) -> list[str]:
            reached = [start]
            for name in reached:  # The list grows during iteration.
                reached += [receiver for sender, receiver in routes if sender == name and receiver not in reached]
            return reached

        return [name for name in sets if name in reached_from(process)[1:] and process in reached_from(name)]

    def unaliased(self, written: syntax.Type) -> syntax.Type:
        """Resolve a type alias at the top of a type. If the alias `T` is optional, `T?` is the same as `T`."""
        while isinstance(written, syntax.NamedType) and written.name in self.aliases:
            written = self.aliases[written.name]
        if isinstance(written, syntax.OptionalType):
            inner = self.unaliased(written.inner)
            return inner if isinstance(inner, syntax.OptionalType) else written
        return written
