"""The nodes of a spec's abstract syntax tree for statements, and for the members of a process.

The parser builds these immutable records, and the type checker and the lowering read them. A *member* is a declaration
inside `process Name:`, such as a variable, a timer or a message handler, and statements form the bodies of members.
Each docstring shows the syntax that its node stands for; docs/reference/language.md gives the meaning.
"""

from collections.abc import Callable
from dataclasses import field, replace
from typing import Literal

from dscheck.base.record import record
from dscheck.language.syntax.expressions import (
    Attribute,
    Binder,
    ClampedSlice,
    ConstantUse,
    Expression,
    Identifier,
    Index,
    LocalValue,
    MemberCall,
    Name,
    NamedType,
    Node,
    OptionalType,
    Slice,
    TupleOf,
    Type,
)


@record
class Assign(Node):
    """`left -= 1`; the target is a name, or a chain of indices and fields on one, or as a shorthand a slice.

    Attributes:
        operator: `=`, `+=` or `-=`. The others, such as `|=`, are shorthands.
        method: If it stands for a change in place, such as `log.append(e)`, the name of the method, or the operator.
        receiver: The kind of collection for which that change was rewritten: `list`, `set` or `map`.
        must_be_present: It removes an element that the `MemberLookup` before it has found.
    """

    target: Expression
    operator: str
    value: Expression
    method: str = field(default="", repr=False)
    receiver: str = field(default="", repr=False)
    must_be_present: bool = field(default=False, repr=False)

    @property
    def root(self) -> Name:
        """The variable or local that is changed."""
        target = self.target
        while isinstance(target, Index | Attribute | Slice | ClampedSlice):
            target = target.base
        if isinstance(target, ConstantUse):  # The type checker refuses it.
            return Name(target.function.name, span=target.span)
        assert isinstance(target, Name), "the grammar allows no other target"
        return target


@record
class Assignments(Node):
    """One line of assignments, executed from left to right."""

    items: tuple[Assign, ...]


@record
class ParallelAssignment(Node):
    """`a, b = b, a`: all values are evaluated, and then assigned from left to right.

    A single value is a tuple that is unpacked. A target may be a tuple of targets.
    """

    targets: tuple[Expression, ...]
    values: tuple[Expression, ...]

    @property
    def items(self) -> tuple[Assign, ...]:
        """Each target with its value."""
        pairs = zip(self.targets, self.values, strict=True)
        return tuple(Assign(target, "=", value, span=self.span) for target, value in pairs)


@record
class StarredAssignment(ParallelAssignment):
    """`first, *rest = log`: one target is `Starred`, and there is one value"""


@record
class ChainedAssignment(Node):
    """`a = b = 0`"""

    targets: tuple[Expression, ...]
    value: Expression


@record
class Send(Node):
    """`send Request(mine) to others`; the target is an ID, an optional ID or a set of IDs."""

    message: Identifier
    arguments: tuple[Expression, ...]
    target: Expression


@record
class ConditionalSend(Node):
    """`send (Commit if agreed else Abort(why)) to q`"""

    message: Expression
    target: Expression


@record
class CallMethod(Node):
    """`log.append(e)` or `self.campaign()`, as a statement"""

    call: MemberCall


@record
class Delete(Node):
    """`del held[key], log[n:]`"""

    targets: tuple[Expression, ...]


@record
class StartTimer(Node):
    """`start t`, `start t until x` or `start t[p] for 100 * tries`. The duration is an integer or an `Interval`."""

    timer: Identifier
    duration: Expression | None = None
    index: Expression | None = None
    until: Expression | None = None


@record
class StopTimer(Node):
    """`stop lease`, or `stop retry[p]`"""

    timer: Identifier
    index: Expression | None = None


@record
class EmitEvent(Node):
    """`event enter`: labels this step, so that a property can say `enter(p) -> enter(q)`, for "happens before"."""

    label: Identifier


@record
class InvokeOperation(Node):
    """`invoke write(v)`: this process starts an operation of the `linearizable` object."""

    operation: Identifier
    arguments: tuple[Expression, ...]


@record
class Respond(Node):
    """`respond read with v` completes the pending operation, and `respond write failed` says that it had no effect."""

    operation: Identifier
    result: Expression | None
    failed: bool


@record
class Assert(Node):
    """`assert x > 0, "message"`"""

    condition: Expression
    message: str | None


@record
class Require(Node):
    """`require e`: disables the step if `e` is false."""

    condition: Expression


@record
class Defer(Node):
    """`defer`: a handler declines its message, which stays in the network."""


@record
class CallHelper(Node):
    """`campaign()`"""

    helper: Identifier
    arguments: tuple[Expression, ...]


@record
class Pass(Node):
    """`pass`"""


@record
class Break(Node):
    """`break`"""


@record
class Continue(Node):
    """`continue`"""


@record
class Return(Node):
    """`return` leaves a helper or body, and `return e` a function. An implicit one ends a function with `none`."""

    value: Expression | None = None
    is_implicit: bool = field(default=False, repr=False)


@record
class PlainValue(LocalValue):
    """What the analysis makes of `x = e` for a new name that is assigned only once"""


@record
class Captured(PlainValue):
    """What the analysis makes of a new name in a pattern"""


@record
class MemberLookup(Index):
    """What the analysis makes of `s.remove(x)` or `del m[k]`: a lookup that fails if there is nothing to remove"""


@record
class LocalVariable(Node):
    """`var total = 0` in a body: a name that can be assigned until the end of its block, and is not state.

    Attributes:
        is_plain: It was written without `var`. Unless declared, its type then holds all values that it is assigned.
        is_deferred: It is declared before the branches that assign it. No statement reads its first value, `none`.
    """

    name: Identifier
    type: Type | None
    value: Expression
    is_plain: bool = field(default=False, repr=False)
    is_deferred: bool = field(default=False, repr=False)

    @property
    def grows(self) -> bool:
        """Whether it has no declared range such as `0..3`, and so can hold any integer that it is assigned."""
        return self.type in (None, NamedType("int"), OptionalType(NamedType("int")))


@record
class If(Node):
    """`if … elif … else`, with a condition and a block for each branch but the `else`.

    `language.shorthands.jumps` also generates two kinds, when it removes `break` and `continue` from a loop.

    Attributes:
        tests_flag: It skips the statements after a jump, which has been replaced by setting a Boolean local.
        covers_search: It does nothing, but records whether a branch runs in a loop that has become a quantifier.
        completes_loop: Its `else` is that of the loop before it, and its test says that `break` has left the loop.
    """

    branches: tuple[tuple[Expression, Block], ...]
    otherwise: Block | None
    tests_flag: bool = field(default=False, repr=False)
    covers_search: bool = field(default=False, repr=False)
    completes_loop: bool = field(default=False, repr=False)


@record
class Case(Node):
    """`case Entry(0, v) if v > 0:`"""

    pattern: Expression
    guard: Expression | None
    body: Block


@record
class Match(Node):
    """`match e:`. Like `ChainedAssignment`, it is rewritten before any other pass runs."""

    subject: Expression
    cases: tuple[Case, ...]


@record
class For(Node):
    """`for q in S:`

    Attributes:
        binder: The part `q in S`.
        joined: It is the inner loop of `for p in R, q in S:`, and thus the whole body of the outer one.
        flags: The names of the Boolean locals that have replaced its `break` and `continue`.
        otherwise: Its `else`, until `language.shorthands` has rewritten it.
    """

    binder: Binder
    body: Block
    joined: bool = False
    flags: tuple[str, ...] = field(default=(), repr=False)
    otherwise: Block | None = field(default=None, repr=False)


@record
class Choose(Node):
    """`choose v in S:`: a nondeterministic choice, or a probabilistic one if `by_chance` is set."""

    binder: Binder
    body: Block
    by_chance: bool = False


Statement = (
    Assignments | Send | StartTimer | StopTimer | EmitEvent | Assert | Require | Defer | CallHelper | Pass | Return
    | If | For | Choose | LocalValue | LocalVariable | InvokeOperation | Respond
)  # fmt: skip
Block = tuple[Statement, ...]
Jump = Break | Continue
Shorthand = Jump | ParallelAssignment | CallMethod | Delete | ConditionalSend
"""The statements that a block holds only until `language.shorthands` has rewritten it."""


def joined_loops(loop: For) -> list[For]:
    """Return `loop` and the nested loops whose binders follow the same `for`."""
    loops = [loop]
    while isinstance(inner := loops[-1].body[0], For) and inner.joined:
        loops.append(inner)
    return loops


def always_returns(block: Block) -> bool:
    """Return whether every path through a block ends in `return`. A loop may have no iteration."""
    return any(
        isinstance(node, Return)
        or (isinstance(node, If) and all(map(always_returns, blocks_of(node))))
        or (isinstance(node, Choose) and always_returns(node.body))
        for node in block
    )


def is_plain(node: object) -> bool:
    """Return whether a node declares a local that was written as in Python, without `let` or `var`."""
    return isinstance(node, PlainValue) or (isinstance(node, LocalVariable) and node.is_plain)


def with_blocks[SomeStatement: Statement](node: SomeStatement, change: Callable[[Block], Block]) -> SomeStatement:
    """Return a statement with `change` applied to each block directly inside it."""
    if isinstance(node, If):
        branches = tuple((condition, change(block)) for condition, block in node.branches)
        return replace(node, branches=branches, otherwise=node.otherwise and change(node.otherwise))
    if isinstance(node, For | Choose):
        return replace(node, body=change(node.body))
    return node


def blocks_of(branching: If) -> list[Block]:
    """Return the block of each branch, and last the `else`, which may be empty."""
    return [*(block for _, block in branching.branches), branching.otherwise or ()]


def single_targets(targets: tuple[Expression, ...]) -> list[Expression]:
    """Return the targets of an assignment, with each tuple replaced by its own."""
    return [one for node in targets for one in (single_targets(node.items) if isinstance(node, TupleOf) else (node,))]


def single_statements(block: Block) -> list[Statement | Assign]:
    """Return the statements of a block, with each line of assignments split."""
    return [one for node in block for one in (node.items if isinstance(node, Assignments) else (node,))]


# --- members of a process ----------------------------------------------------------------------

Fairness = Literal["", "fair", "strong fair"]


@record
class Parameter(Node):
    """A parameter of a message, record, function or helper, with an optional type and an optional default."""

    name: Identifier
    type: Type | None
    default: Expression | None = None


@record
class Clock(Node):
    """`clock lamport`, `clock physical offset 5`, `clock drift 0.01`, or a kind and a drift in one line"""

    kind: Literal["", "lamport", "vector", "physical", "monotonic"]
    drift: Expression | None = None
    offset: Expression | None = None


@record
class Timer(Node):
    """`timer election = 150..300`, or `timer answer after silence`

    Attributes:
        after: With `silence`, it fires only when no message can be delivered. With the name of a timer, it also waits
            until no process runs that timer. None if there is no such condition.
        duration: A constant integer or an `Interval`.
        index: In `timer retry[Peer]`, the type with one timer for each of its values.
    """

    name: Identifier
    after: Identifier | None
    duration: Expression | None = None
    index: Type | None = None


@record
class Variable(Node):
    """`durable var x: T = e`, or `var x: T in {…}` for `several` initial values.

    A `durable` variable survives a crash, and a `ghost` only records history for the properties.
    """

    kind: Literal["", "durable", "ghost", "one"]
    name: Identifier
    type: Type
    initial: Expression
    several: bool


@record
class Action(Node):
    """`fair action enter(p in S) when e: …`"""

    fairness: Fairness
    name: Identifier
    parameters: tuple[Binder, ...]
    when: Expression | None
    body: Block


@record
class MessagePattern(Node):
    """The `Abort(why)` of `on Commit, Abort(why):`"""

    message: Identifier
    parameters: tuple[Identifier, ...]


@record
class Handler(Node):
    """`on Request(ts) from q in Node when e: …`

    A *quorum handler* runs once it has the message from `threshold` senders. Their messages must agree, except in the
    `varying` fields, which the spec marks with `each`.

    Until `language.shorthands` has rewritten it, a parameter may spell a value that the field must have, such as
    `true`, `1` or `Role.leader`, and `alternatives` has the further messages for the same body.
    """

    fairness: Fairness
    message: Identifier
    parameters: tuple[Identifier, ...]
    sender: Identifier | None
    sender_process: Identifier | None
    when: Expression | None
    body: Block
    threshold: Expression | None = None
    varying: tuple[Identifier, ...] = ()
    alternatives: tuple[MessagePattern, ...] = ()


@record
class Hook(Node):
    """`on start:`, `on recover:`, `on crash:`"""

    event: Literal["start", "recover", "crash"]
    body: Block


@record
class Timeout(Node):
    """`on timeout lease when e: …`, or `strong fair on timeout retry[p] …`, which binds `index`"""

    timer: Identifier
    when: Expression | None
    body: Block
    fairness: Literal["", "fair", "strong fair"] = ""
    index: Identifier | None = None


@record
class Helper(Node):
    """`def campaign(): …` inside a process. As in Python, a `result` type after `->` is only a comment.

    A function with effects becomes a helper. It `is_inlined` if some call uses its value.
    """

    name: Identifier
    parameters: tuple[Parameter, ...]
    body: Block
    result: Type | None = None
    is_inlined: bool = field(default=False, repr=False)


@record
class Function(Node):
    """`def majority(s) = 2 * len(s) > N`. Inside a process, it can also read that process's variables."""

    name: Identifier
    parameters: tuple[Parameter, ...]
    body: Expression
    result: Type | None = None


@record
class CompoundConstant(Function):
    """A constant that is a collection, a record or a process ID. The analysis turns it into a function."""


Member = Clock | Timer | Variable | Action | Handler | Hook | Timeout | Helper | Function
