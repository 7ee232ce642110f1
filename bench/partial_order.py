"""Estimates what partial-order reduction can gain after dead-variable reduction and dead-message elimination.

    python bench/partial_order.py [--most 40000]

The script builds the whole state graph of a check. A step is confluent if it changes no variable of a property,
commutes with every other step, and is still confluent afterwards. A search may take such a step and prune all others.
No static analysis finds more confluent steps than this. Ample sets of several steps are not tried.
"""

import argparse
from contextlib import suppress
from pathlib import Path

from dscheck.base.diagnostics import Refused
from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.engines.generated.stepper import GeneratedStepper
from dscheck.engines.reductions import dead_messages, dead_variables
from dscheck.engines.reductions.dead_guesses import Guesses
from dscheck.engines.reductions.message_removal import eliminate
from dscheck.engines.strategy import explore_system
from dscheck.language.analysis import read_spec
from dscheck.model.analysis.read_sets import reads_in
from dscheck.model.layout import layout_of
from dscheck.model.lower import lower
from dscheck.model.plans import plans_of
from dscheck.model.system import System
from dscheck.search.stepper import Formulas

SPECS = Path(__file__).resolve().parents[1] / "specs"


def counts(system: System) -> tuple[int, int]:
    """Return the number of all states, and of those reached when confluent steps are prioritised."""
    properties = tuple(prop for prop in system.properties if prop.kind != "final")
    seen = {read.variable for read in reads_in(properties)}
    visible = [slot for slot, (variable, _) in enumerate(layout_of(system).slots) if variable.name in seen]
    stepper = GeneratedStepper(system, Formulas())
    states = list(stepper.initial()[0])
    numbers = {state: number for number, state in enumerate(states)}
    reached, steps, confluent = dict.fromkeys(numbers.values()), [], []
    for state in states:
        out = [(rule, after) for rule, after, *_ in stepper.edges(state) if after not in (None, state)]
        for _, after in out:
            if numbers.setdefault(after, len(states)) == len(states):
                states.append(after)
        steps.append({(rule, numbers[after]) for rule, after in out})
        confluent.append({(rule, numbers[after]) for rule, after in out if all(state[i] == after[i] for i in visible)})

    def commutes(rule: int, after: int, other: int, beside: int) -> bool:
        return after == beside or any(same == rule and (other, end) in steps[after] for same, end in confluent[beside])

    before = None
    while before != (before := sum(map(len, confluent))):
        for at in reversed(range(len(states))):
            confluent[at] = {one for one in confluent[at] if all(commutes(*one, *other) for other in steps[at])}
    waiting = list(reached)
    for at in waiting:
        forward = sorted(step for step in confluent[at] if step[1] > at)  # the cycle proviso
        for _, after in forward[:1] or steps[at]:
            if after not in reached:
                reached[after] = None
                waiting.append(after)
    return len(states), len(reached)


def main() -> None:
    """Print a row for the largest safety check of each spec."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--most", type=int, default=40_000, help="maximum number of states of a check")
    limits = Limits(max_states=parser.parse_args().most)
    print("| check | states | confluent steps first | factor |\n|---|--:|--:|--:|")
    for path in sorted(SPECS.glob("*.dsc")):
        checked, sizes = read_spec(SourceFile.read(path)), {}
        for plan in plans_of(checked, {}):
            system = lower(checked, plan.configuration)
            if not any(prop.instances for prop in system.properties):
                statistics = explore_system(system, limits=limits, reduce="none").statistics
                if statistics.complete and statistics.states > 500:
                    sizes[statistics.states] = plan.name, system
        if sizes:
            name, system = sizes[max(sizes)]
            with suppress(Refused):
                system = dead_variables.with_resets(system, dead_variables.find_dead_variables(system))
            with suppress(Refused):
                system = eliminate(system, Guesses(system, dead_messages.inboxes_of(system)).dead)
            whole, less = counts(system)
            print(f"| {path.stem} {name} | {whole:,} | {less:,} | {whole / less:.1f} |", flush=True)


if __name__ == "__main__":
    main()
