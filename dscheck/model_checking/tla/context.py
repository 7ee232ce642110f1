"""The state that all parts of one translation share: the spec, its TLA+ names, and the module under construction."""

import re
from collections import Counter
from collections.abc import Callable, Collection

from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.constants import evaluate_constant
from dscheck.model_checking.model.settings import Configuration
from dscheck.model_checking.tla import domains
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.document import Document
from dscheck.model_checking.tla.domains import Domain
from dscheck.model_checking.tla.features import Features


@record
class Variable:
    """A TLA+ variable.

    Attributes:
        group: the name of the tuple of related variables, which keeps `UNCHANGED` short.
        domain: its type, or that of each entry if it is indexed. Unknown for the variables of the network.
        ids: the process set that indexes it, if any.
        initial: its initial value, or that of each entry; empty if the spec defines that.
    """

    name: str
    group: str
    remark: str = ""
    initial: str = ""
    domain: Domain = domains.UNKNOWN
    ids: str = ""

    @property
    def own(self) -> str:
        """The part of the variable that belongs to the process `self`."""
        return f"{self.name}[self]" if self.ids else self.name


@record
class Hazard:
    """A way in which an evaluation fails at run time.

    Hazards form lists in evaluation order. A condition is only defined if all the earlier ones are false.

    Attributes:
        condition: true if it fails.
        kinds: the set of failure names, such as `{"range"}`.
    """

    condition: str
    kinds: str


@record
class Operator:
    """The translation of a function of the spec.

    Attributes:
        fails: the operator that is true if a call fails; empty if none can.
        kinds: the failure names: a set literal, or an operator with the function's parameters.
    """

    name: str
    domain: Domain
    fails: str
    kinds: str


class Context:
    """One check on its way to TLA+. The tables are filled by `declarations.declare`.

    Attributes:
        function_value: translates the statements of a function; a callback, since they contain expressions.
        names: the TLA+ names of the spec's constants, types, processes and functions.
        variables: all variables by TLA+ name, in the order in which an action assigns them.
        slots: the spec's variables by process set (empty if shared) and name.
        epochs: for each timer that a step may stop and start again, a Boolean that such a step flips.
        countdowns: the countdowns of the timers, for each process set that has timers with durations.
        observers: the variables that no action mentions. `Step` assigns them.
        ages: for each `~> … within`, its observer and the operator for the set of its open requests.
        ids: the IDs of each process set.
        payloads: the fields of each kind of message.
        limits: the constant and the value for each budget of the check.
        operators: the functions translated so far, by the identity of their expansion and the evaluation mode.
        instances: the names of those operators by their text, so that equal translations are shared.
        enabled: the operator for `enabled`, by process set, action and number of arguments.
    """

    def __init__(self, spec: CheckedSpec, settings: Configuration, function_value: Callable[..., str]) -> None:
        self.function_value = function_value
        self.spec = spec
        self.settings = settings
        self.features = Features(spec, settings)
        self.document = Document(spec.source.text)
        self.variables: dict[str, Variable] = {}
        self.slots: dict[tuple[str, str], Variable] = {}
        self.timers: dict[tuple[str, str], Variable] = {}
        self.epochs: dict[tuple[str, str], Variable] = {}
        self.countdowns: dict[str, Variable] = {}
        self.observers: list[Variable] = []
        self.ages: dict[str, tuple[str, str]] = {}
        self.clocks: dict[str, Variable] = {}
        self.relays: dict[tuple[str, str], Variable] = {}  # by the relaying process set, and that of the vectors
        self.ids: dict[str, domains.Range] = {}
        self.payloads: dict[str, domains.Record] = {}
        self.limits: dict[str, tuple[str, int]] = {}
        self.operators: dict[tuple[int, bool], Operator] = {}
        self.instances: dict[tuple[str, ...], str] = {}
        self.enabled: dict[tuple[str, str, int], str] = {}

        claim = self.document.claim
        functions = [node.name.name for node in spec.spec.declarations if isinstance(node, syntax.Function)]
        declared = (*spec.constants, *spec.processes, *spec.enumerations, *spec.records, *functions)
        self.names = {name: claim(name) for name in declared}
        self.message_names = {kind: claim(kind, f"{kind}Msg") for kind in spec.messages}
        self.variable_names = {("", name): claim(name) for name in spec.shared}
        owners = Counter(name for process in spec.processes.values() for name in process.variables)
        for role, process in spec.processes.items():
            for name in process.variables:
                qualified = f"{role}_{name}"
                self.variable_names[role, name] = claim(name, qualified) if owners[name] == 1 else claim(qualified)
        self.property_names = {name: claim(name, f"{name}_property") for name in spec.properties}

    def held_clocks(self, role: str) -> dict[str, Variable]:
        """Return the timestamps that a process set keeps, by the message field that carries them."""
        held = {f"vector{owner}": variable for (relay, owner), variable in self.relays.items() if relay == role}
        if role not in self.clocks:
            return held
        is_relayed = any(owner == role for _, owner in self.relays)
        return {self.features.clocks[role] + role * is_relayed: self.clocks[role]} | held

    def carried_clocks(self, sender: str, receiver: str) -> dict[str, Variable]:
        """Return the sender's timestamps that travel with its messages, by field."""
        received = {field: variable.domain for field, variable in self.held_clocks(receiver).items()}
        return {field: held for field, held in self.held_clocks(sender).items() if received.get(field) == held.domain}

    def has(self, variable: str) -> bool:
        """Return whether this check needs a variable of the network or fault model."""
        return variable in self.variables

    def is_singleton(self, role: str) -> bool:
        """Return whether a process was declared without a size."""
        return self.spec.processes[role].singleton

    def is_empty(self, role: str) -> bool:
        """Return whether a process set has no members in this check."""
        size = self.spec.processes[role].declaration.size
        return size is not None and evaluate_constant(size, self.settings.constants) == 0

    def self_of(self, role: str) -> str:
        """Return the ID of the process that takes a step."""
        return self.names[role] if self.is_singleton(role) else "self"

    def members(self, role: str) -> str:
        """Return the set of the IDs of a process set."""
        return domains.members(self.ids[role])

    def self_binders(self, role: str) -> list[tuple[str, str]]:
        """Return the name and range of the parameter `self`, which a singleton does not need."""
        return [] if self.is_singleton(role) else [("self", self.members(role))]

    @property
    def has_one_role(self) -> bool:
        """Whether an ID alone identifies a process. Otherwise its address is `<<process set, ID>>`."""
        return len(self.spec.processes) == 1

    def address(self, role: str, process: str = "") -> str:
        """Return the address of a process, by default of the one that takes the step."""
        process = process or self.self_of(role)
        return process if self.has_one_role else tla.tuple_of([tla.string(role), process])

    def addresses(self, role: str, ids: str = "") -> str:
        """Return the set of the addresses of some processes, by default of a whole process set."""
        ids = ids or self.members(role)
        return ids if self.has_one_role else tla.infix(f"{{{tla.string(role)}}}", r"\X", ids)

    def id_at(self, address: str) -> str:
        """Return the ID in an address."""
        return address if self.has_one_role else f"{address}[2]"

    def has_role(self, address: str, role: str) -> str:
        """Return the condition that an address belongs to a process set."""
        return tla.TRUE if self.has_one_role else f"{address}[1] = {tla.string(role)}"

    def is_active(self, role: str) -> str:
        """Return the condition that the process `self` is up and honest."""
        sets = ["downSet"] * (role in self.features.crashing) + ["byzantine"] * (role in self.settings.byzantine)
        return tla.conjunction(*(rf"{self.address(role)} \notin {excluded}" for excluded in sets))

    def variables_in(self, text: str) -> set[str]:
        """Return the variables that an expression reads."""
        used = self.document.dependencies(text)
        # These two are defined last, since they depend on all actions.
        return set(self.variables) if used & {"Quiet", "Silence"} else used & self.variables.keys()

    def table(self, name: str, members: str, value: str) -> str:
        """Return a function that may be stored. TLC tabulates stored functions by itself, except under a view."""
        function = tla.function(name, members, value)
        return f"Table({function})" if self.features.clocks else function

    def state_level(self, formula: str) -> str:
        """Return an equivalent formula that mentions a variable, since TLC rejects constant properties."""
        if self.document.dependencies(formula) & self.variables.keys():
            return formula
        return rf"vars = vars /\ {tla.group(formula)}"

    def tuple_without(self, excluded: Collection[str], *more: str) -> str:
        """Return the tuple of all other variables and `more`, using the name of each group that is complete."""
        broken = {variable.group for name, variable in self.variables.items() if name in excluded}
        names = [
            name if variable.group in broken or not variable.group else variable.group
            for name, variable in self.variables.items()
            if name not in excluded
        ]
        return tla.tuple_of(dict.fromkeys([*names, *more]))

    def remarks(self, node: syntax.Node, *, inside: bool = True) -> str:
        """Return the comments directly above a declaration, on its first line and, with `inside`, in its body."""
        source = self.spec.source
        if node.span == syntax.NOWHERE:
            return ""
        first = source.line_of(node.span)
        last = first + source.slice(node.span).rstrip().count("\n") if inside else first
        while last > first and source.line(last).lstrip().startswith("#"):
            last -= 1
        while first > 1 and source.line(first - 1).lstrip().startswith("#"):
            first -= 1
        matches = (re.match(r'(?:[^"#]|"[^"]*")*#+ ?(.*)', source.line(number)) for number in range(first, last + 1))
        return "\n".join(match[1] for match in matches if match)
