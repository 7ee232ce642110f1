"""The stepper of the `reference` engine, which runs Python code generated for one system.

The generated source is a deterministic function of the system; `source_of` returns it.
"""

from collections.abc import Callable, Iterable
from typing import Any

from dscheck.model_checking.engines.generated.emit_expressions import emit_formula, emit_violations
from dscheck.model_checking.engines.generated.emit_normalise import emit_normalise
from dscheck.model_checking.engines.generated.emit_rules import emit_edges
from dscheck.model_checking.engines.generated.names import Names
from dscheck.model_checking.engines.interpreter import PythonStepper
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.stepper import Edge, FairEdge, Formulas
from dscheck.model_checking.semantics.fairness import KeyedObligation
from dscheck.model_checking.semantics.step import rule_transitions


def _compiled(system: System, formulas: Formulas) -> tuple[str, dict[str, Any]]:
    """Return the generated source and the namespace that it needs."""
    names = Names(system)
    parts = [_slots(system), emit_edges(names, fair=formulas.fair), emit_normalise(names)]
    parts.append(emit_violations(names, "violations", formulas.always))
    parts.append(emit_violations(names, "step_violations", formulas.steps))
    for kind, expressions in (("always", formulas.always), ("queried", formulas.queried), ("step", formulas.steps)):
        parts += [emit_formula(names, f"{kind}_{number}", expression) for number, expression in enumerate(expressions)]
    return "\n\n".join(parts), names.namespace


def _slots(system: System) -> str:
    """Return comments that list the slots of each variable."""
    base = layout_of(system).base
    lines = []
    for variable in system.variables:
        first = base[variable.name]
        slots = f"{first} .. {first + variable.size - 1}" if variable.size > 1 else str(first)
        lines.append(f"# state[{slots}]: {variable.name}")
    return "\n".join(lines)


def source_of(system: System, formulas: Formulas = Formulas()) -> str:  # noqa: B008  (it is frozen)
    """Return the Python source generated for a system."""
    return _compiled(system, formulas)[0]


class GeneratedStepper(PythonStepper):
    """A `Stepper` backed by generated Python.

    The code is compiled on first use, since a native search may not need it. `edges`, `fair_edges`, `normalise` and
    `violations` are the generated functions themselves, which saves a call.
    """

    edges: Callable[[State], list[Edge]]
    fair_edges: Callable[[State], tuple[list[Edge], list[tuple[KeyedObligation, ...]]]]
    normalise: Callable[[State], State]
    violations: Callable[[State], int]

    def __getattr__(self, name: str) -> Any:
        if "edges" in vars(self) or name.startswith("__"):
            raise AttributeError(name)
        self._compile()
        return getattr(self, name)

    def _compile(self) -> None:
        system = self._system
        formulas = self._formulas
        text, namespace = _compiled(system, formulas)
        namespace |= {"branches": self._branches, "by_definition": self._by_definition}
        exec(compile(text, f"<{system.protocol}>", "exec"), namespace)  # noqa: S102  (our own text)
        if formulas.fair:
            self.fair_edges = namespace["fair_edges"]
            self.edges = lambda state: self.fair_edges(state)[0]
        else:
            self.edges = namespace["edges"]
            self.fair_edges = self._edges_without_obligations
        self.normalise = namespace["normalise"]
        self.violations = namespace["violations"]
        self._step_violations = namespace["step_violations"]
        self._always = [namespace[f"always_{number}"] for number in range(len(formulas.always))]
        self._queried = [namespace[f"queried_{number}"] for number in range(len(formulas.queried))]
        self._steps = [namespace[f"step_{number}"] for number in range(len(formulas.steps))]

    def edges_to(self, state: State, successor: State) -> Iterable[FairEdge]:  # noqa: ARG002
        """Return all edges of `state` with their fairness obligations, which includes those to `successor`."""
        return zip(*self.fair_edges(state), strict=True)

    def always(self, number: int, state: State) -> bool:
        """Evaluate one invariant."""
        return bool(self._always[number](state))

    def query_value(self, number: int, state: State) -> Value:
        """Evaluate one of the other state formulas."""
        return self._queried[number](state)

    def step_violations(self, before: State, after: State) -> int:
        """Return the bit mask of the step properties that a transition violates."""
        return int(self._step_violations(after, before))

    def step_holds(self, number: int, before: State, after: State) -> bool:
        """Evaluate one step property."""
        return bool(self._steps[number](after, before))

    def forget_branches(self) -> None:
        """Reset the coverage flags."""
        self._branches[:] = bytes(len(self._branches))

    def _edges_without_obligations(self, state: State) -> tuple[list[Edge], list[tuple[KeyedObligation, ...]]]:
        edges = self.edges(state)
        return edges, [()] * len(edges)

    def _by_definition(
        self,
        rule: int,
        state: State,
        add: Callable[[Edge], None],
        add_obligations: Callable[[tuple[KeyedObligation, ...]], None] | None = None,
    ) -> None:
        for edge, obligations in self._as_edges(state, rule_transitions(self._system, rule, state)):
            add(edge)
            if add_obligations is not None:
                add_obligations(obligations)
