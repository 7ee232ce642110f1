"""The list of what the proof supports, and the monotone system that it examines instead of the real one.

Whatever is not on a list here is refused, so a new form of the language needs no thought until it is added. Whether
the steps are monotone shows only in their circuits; see `steps`.

The monotone system has every run of the real one, with the same variables of processes, ghosts and signatures:

- All messages are persistent and unordered. That includes their loss, duplication and FIFO order.
- A send ignores whether anybody can still receive it, and each step tests that its process is honest and up.
- Timers may expire at any time.
- Crashes have no budget, since a shared counter is not monotone. `FaultLimits` bounds their number instead.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace

from dscheck.base.diagnostics import Refused, SpecError
from dscheck.base.record import record
from dscheck.language.certificates import builtins_called, verified_kinds
from dscheck.model_checking.engines.reductions.symmetry import with_strict_failures
from dscheck.model_checking.engines.sat_proofs.operators import OPERATORS
from dscheck.model_checking.model import domains, expressions
from dscheck.model_checking.model.analysis.read_sets import read_by, written_by
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.constraints import constrained
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.settings import Configuration
from dscheck.model_checking.model.system import LoweringInput, Property, System, Variable
from dscheck.model_checking.semantics.constant_tables import with_evaluated_tables

PROPERTY_KINDS = frozenset({"invariant", "reachable"})
OWN_ROLES = frozenset({"variable", "local", "timer", "up"})  # Each entry belongs to the process that indexes it.
_MONOTONE_ROLES = OWN_ROLES | {"shared", "honest", "kept"}
_REAL_ROLES = _MONOTONE_ROLES | {"budget", "channel", "due", "receipts", "time"}
_MONOTONE_RULES = frozenset({"action", "arrival", "quorum", "timeout", "crash"})
_REAL_RULES = _MONOTONE_RULES | {"loss", "duplicate", "fade"}
_DOMAINS = (
    domains.Bool | domains.Int | domains.Enum | domains.Id | domains.Optional | domains.Set | domains.Map
    | domains.List | domains.Record | domains.Tuple | domains.Message
)  # fmt: skip
_EXPRESSIONS = (
    expressions.Literal | expressions.Bound | expressions.Read | expressions.Apply | expressions.Connective
    | expressions.Conditional | expressions.Quantified | expressions.Collected | expressions.Let | expressions.Narrow
)  # fmt: skip


@record
class FaultLimits:
    """The most crashes in each process set, and the most crashed and Byzantine processes together."""

    crashes: Mapping[str, int]
    total: int | None


@record
class Problem:
    """What the proof needs to know about a check. It can be pickled.

    Attributes:
        real: The system of the check with its constraint, in which solutions are replayed.
        system: The monotone system. Its properties are the invariants and `reachable` goals of `real`.
        growing: The sets whose elements are facts: mailboxes, signatures, and the shared ghost sets that steps write.
        symmetric: The process sets in which the Byzantine processes may be assumed to come first.
    """

    real: System
    system: System
    growing: Mapping[str, domains.Set]
    limits: FaultLimits
    symmetric: tuple[str, ...]


def problem_of(real: System) -> Problem:
    """Prepare the proof for the system of a check, before its constraint is applied.

    Raises:
        Refused: The check has something that is not supported.
    """
    if real.lowered_from is None:  # It has other initial states than its spec.
        raise Refused("the check starts from a scenario")
    configuration = real.lowered_from.configuration
    _require_supported_check(real, configuration)
    _require_exact_signatures(real, real.lowered_from)
    searched = replace(constrained(real), lowered_from=None)
    # The constraint prunes nothing here, because the first state outside it is still checked. But it can fail, which
    # one of these properties tests.
    system = replace(
        _monotone_system(real, real.lowered_from),
        properties=tuple(_settled_properties(searched)),
        constraint=real.constraint,
        lowered_from=None,
    )
    _require_supported_system(system)
    system, symmetric = _with_symmetry(system)
    return Problem(searched, system, dict(_growing_sets(system)), _limits_of(configuration), symmetric)


def _require_supported_check(real: System, configuration: Configuration) -> None:
    if real.timing is not None:
        raise Refused("the check has real time")
    if real.assumed:
        raise Refused("the check has a timing assumption")
    if configuration.capacity is not None:
        raise Refused("the network has a `capacity`")
    if configuration.reset:
        raise Refused("the network has `reset`")
    for rule in real.rules:
        if rule.kind not in _REAL_RULES:
            raise Refused(f"the check has `{rule.kind}` steps")
    for variable in real.variables:
        if variable.role not in _REAL_ROLES or not _is_supported(variable.domain, is_channel=True):
            raise Refused(f"{variable.description} is not supported")
    for prop in real.properties:
        if prop.origin is not None:
            raise Refused(f"`{prop.name}` observes the steps")
    if not any(prop.kind == "invariant" for prop in real.properties):
        raise Refused("the check has no invariant")


def _require_exact_signatures(real: System, lowered_from: LoweringInput) -> None:
    """A Byzantine message is `said` once it is accepted. The monotone system must record the same ones."""
    checked, configuration = lowered_from
    if not configuration.byzantine:
        return
    formulas = tuple(checked.properties[prop.name] for prop in _settled_properties(real))
    called = builtins_called((formulas, configuration.constraints), checked.tables)
    said = {builtin.message for builtin in called if builtin.name == "said"}
    for kind in sorted(said):
        if kind in verified_kinds(checked):
            raise Refused(f"whether a Byzantine `{kind}` is `said` depends on which signatures a guard has needed")
        if configuration.order != "unordered" or not configuration.is_persistent(checked.messages[kind]):
            raise Refused(f"`said` reads `{kind}`, which is not persistent and unordered")


def _settled_properties(real: System) -> list[Property]:
    return [prop for prop in real.properties if prop.kind in PROPERTY_KINDS]


def _monotone_system(real: System, lowered_from: LoweringInput) -> System:
    """Lower the spec again, under the settings that the docstring of this module lists."""
    checked, configuration = lowered_from
    relaxed = replace(
        configuration,
        order="unordered",
        duplicate=None,
        loss=0,
        early=True,
        crash=dict.fromkeys(filter(configuration.may_crash, checked.processes)),
        down={},
        total=None,
        only=frozenset(prop.name for prop in _settled_properties(real)),
        deadlock=False,
    )
    try:
        return with_evaluated_tables(lower(checked, relaxed, for_traces=True, is_monotone=True))
    except SpecError:
        raise Refused("its messages cannot be made persistent") from None


def _require_supported_system(system: System) -> None:
    for rule in system.rules:
        if rule.kind not in _MONOTONE_RULES or rule.process is None or rule.parameters[0].name != "self":
            raise Refused(f"the check has `{rule.kind}` steps")
    for variable in system.variables:
        is_listed = variable.role in _MONOTONE_ROLES or variable.name in system.signatures
        if not is_listed or not _is_supported(variable.domain):
            raise Refused(f"{variable.description} is not supported")
    for part in parts_of((system.rules, system.initial, system.properties)):
        if isinstance(part, expressions.Invoke):
            raise Refused(f"a formula uses `{part.definition}`")
        if not isinstance(part, _EXPRESSIONS):
            raise Refused(f"`{type(part).__name__}` is not supported")
        if isinstance(part, expressions.Apply) and part.operator not in OPERATORS:
            raise Refused(f"the operator `{part.operator}` is not supported")
    exact = {variable.name for variable in system.variables if variable.role != "kept"}
    if not read_by(system, system.properties) <= exact:
        raise Refused("a property reads the network")
    if system.doubts:
        raise Refused(f"it is too complex to determine whether {system.doubts[0].question}")


def _is_supported(domain: domains.Domain, *, is_channel: bool = False) -> bool:
    is_listed = isinstance(domain, _DOMAINS) or (is_channel and isinstance(domain, domains.Bag))
    return is_listed and all(map(_is_supported, domains.inner_domains(domain)))


def _growing_sets(system: System) -> Iterator[tuple[str, domains.Set]]:
    written = frozenset[str]().union(*(written_by(rule.body) for rule in system.rules))
    for variable in system.variables:
        if isinstance(variable.domain, domains.Set) and _may_grow(system, variable, written):
            yield variable.name, variable.domain
        elif variable.name in written and variable.role not in OWN_ROLES:
            raise Refused(f"steps write the shared variable `{variable.name}`, which is not a ghost set")


def _may_grow(system: System, variable: Variable, written: frozenset[str]) -> bool:
    if variable.role == "shared":
        return variable.ghost and variable.name in written
    return variable.role == "kept" or variable.name in system.signatures


def _with_symmetry(system: System) -> tuple[System, tuple[str, ...]]:
    """Return the symmetric sets with Byzantine members, and the system in which no failure depends on their order."""
    names = {variable.name for variable in system.variables}
    sets = tuple(name for name in sorted(system.symmetric) if f"honest {name}" in names)
    try:
        return with_strict_failures(system, sets), sets
    except Refused:
        return system, ()


def _limits_of(configuration: Configuration) -> FaultLimits:
    crashes = {}
    for process, budget in configuration.crash.items():
        # Without recovery, all crashed processes are down at the same time.
        bounds = [bound for bound in (budget, configuration.down.get(process)) if bound is not None]
        if bounds:
            crashes[process] = min(bounds)
    return FaultLimits(crashes, configuration.total)
