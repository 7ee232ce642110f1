"""Lets liveness properties compare stored times.

Unlike a comparison with `now`, such a state formula changes only in steps. It gets a flag, which is computed initially
and by each step or fault that writes a variable of the formula. That splits the zone if it allows both values. All
other steps preserve the flag, including observations and the pulse.
"""

from collections.abc import Iterator
from dataclasses import replace

from dscheck.model_checking.model.analysis.read_sets import read_by, written_by
from dscheck.model_checking.model.analysis.rewriting import rewritten_in, with_suffixed_names
from dscheck.model_checking.model.effects import Effects, Write
from dscheck.model_checking.model.expressions import Expression, Read
from dscheck.model_checking.model.lowering.context import BOOL
from dscheck.model_checking.model.lowering.timed.time_comparisons import first_comparison
from dscheck.model_checking.model.physical_time import LIVENESS_FLAG
from dscheck.model_checking.model.real_time import ZONE
from dscheck.model_checking.model.system import Property, Rule, System, Variable

_SUFFIX = " awaited!"  # Keeps the bound names of a formula apart from those of the step.


class LivenessFlags:
    """The flags of one system, and the effects that set them.

    Attributes:
        by_formula: The flag of each state formula that compares times, but reads no clock.
    """

    def __init__(self, system: System) -> None:
        self.by_formula: dict[Expression, Read] = {}
        self._system = system
        changing = {ZONE, *(variable.name for variable in system.variables if variable.role == "reading")}
        atoms = (atom for prop in system.properties for instance in prop.instances for atom in instance.atoms)
        for atom in dict.fromkeys(atoms):
            if first_comparison(atom) and changing.isdisjoint(read_by(system, atom)):
                self.by_formula[atom] = Read(f"{LIVENESS_FLAG}{len(self.by_formula)}·", (), BOOL, span=atom.span)

    def variables(self) -> Iterator[Variable]:
        """Yield the flags."""
        for flag in self.by_formula.values():
            yield Variable(flag.variable, (), BOOL, "time", hidden=True)

    def initial(self) -> Effects:
        """Return the effects that compute all flags."""
        return tuple(map(self._computing, self.by_formula))

    def after(self, rule: Rule) -> Effects:
        """Return the effects that compute the flags whose formulas a rule can change."""
        changed = (atom for atom in self.by_formula if written_by(rule.body) & read_by(self._system, atom))
        return tuple(map(self._computing, changed))

    def substituted(self, prop: Property) -> Property:
        """Return a liveness property that reads the flags in place of their formulas, and any other unchanged."""
        if not any(atom in self.by_formula for instance in prop.instances for atom in instance.atoms):
            return prop
        antecedents = rewritten_in(prop.antecedents, self.by_formula.get)
        return replace(
            prop,
            instances=rewritten_in(prop.instances, self.by_formula.get),
            antecedents=tuple((text, left) for text, left in antecedents if first_comparison(left) is None),
            declared_instances=prop.instances,
        )

    def _computing(self, atom: Expression) -> Write:
        return Write(self.by_formula[atom].variable, (), with_suffixed_names(atom, _SUFFIX))
