"""The names in scope while a body or formula is lowered, and the generation of fresh names."""

from collections.abc import Callable, Container, Mapping
from dataclasses import field, replace

from dscheck.base.record import mutable, record
from dscheck.language import syntax
from dscheck.language.checked import Tables
from dscheck.model_checking.model.domains import Domain
from dscheck.model_checking.model.expressions import Bound, Expression


@mutable
class RuleNotes:
    """Facts about the rule that is being lowered.

    Attributes:
        sends: The number of messages that the body can send. Only 0, 1 and more than 1 are distinguished.
        may_wait: Whether the step can block on a full channel.
        names: The names bound by statements so far. They are unique, so that labels can distinguish choices.
    """

    sends: int = 0
    may_wait: bool = True
    names: set[str] = field(default_factory=set)


@record
class LoweringScope:
    """A lexical scope.

    Attributes:
        tables: The type checker's results for this body. Each call of a function has its own.
        process: The process set that owns the body, or None in a property.
        local: The expression that each local name stands for.
        hidden: IR names that stay bound even if no local name stands for them any more. New names avoid them.
        old: Whether variables are read in the state before the step.
        repeated: The lowered form of calls that the enclosing function makes more than once.
        old_arguments: For each parameter of that function, lowers its argument in the state before the step.
        growing: The assignable locals without a declared range, whose domain grows to hold what they are assigned.
    """

    tables: Tables
    process: str | None = None
    local: dict[str, Expression] = field(default_factory=dict)
    hidden: frozenset[str] = frozenset()
    old: bool = False
    notes: RuleNotes = field(default_factory=RuleNotes)
    repeated: Mapping[syntax.Call, Expression] = field(default_factory=dict)
    old_arguments: Mapping[str, Callable[[], Expression]] = field(default_factory=dict)
    growing: frozenset[str] = frozenset()

    def with_local(self, name: str, meaning: Expression) -> LoweringScope:
        """Return this scope with an additional name."""
        return replace(self, local={**self.local, name: meaning}, hidden=self._taken())

    def without_locals(self) -> LoweringScope:
        """Return this scope with no local name but `self`, as the body of a function sees it."""
        own = {"self": self.local["self"]} if "self" in self.local else {}
        return replace(self, local=own, hidden=self._taken())

    def _taken(self) -> frozenset[str]:
        return self.hidden | {meaning.name for meaning in self.local.values() if isinstance(meaning, Bound)}

    def bind(self, name: str, domain: Domain) -> tuple[LoweringScope, str]:
        """Bind a variable. Return the new scope and an IR name that shadows no other."""
        fresh = fresh_name(name, self._taken())
        return self.with_local(name, Bound(fresh, domain)), fresh

    def bind_statement(self, name: str, domain: Domain) -> tuple[LoweringScope, str]:
        """Bind a variable like `bind`, with an IR name that is unique among the rule's statements."""
        fresh = fresh_name(name, self.notes.names | self._taken())
        self.notes.names.add(fresh)
        return self.with_local(name, Bound(fresh, domain)), fresh


def fresh_name(name: str, taken: Container[str]) -> str:
    """Return the first of `name`, `name_2`, `name_3`, … that is not taken."""
    number = 1
    candidate = name
    while candidate in taken:
        number += 1
        candidate = f"{name}_{number}"
    return candidate


def internal(name: str, domain: Domain) -> Bound:
    """Create a binder for the lowering's own use. No spec can write its name, so it cannot capture a user's."""
    return Bound(f"{name}·", domain)
