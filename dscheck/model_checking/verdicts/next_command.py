"""The command that opens a counterexample or witness for inspection."""

from dataclasses import replace
from pathlib import Path

from dscheck.base.limits import SearchEnd
from dscheck.base.options import CheckOptions, SearchMode
from dscheck.base.record import record
from dscheck.host.terminal import dscheck_command, split_command
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import Plan
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.semantics.moves import numbered_transitions
from dscheck.model_checking.semantics.replay import Run
from dscheck.model_checking.semantics.step import initial_states
from dscheck.results.links import MAX_STEPS, Move, RunLink, spec_field

_MAX_REPEATED_STATES = 100_000  # A search of this size takes about a second.


def moves_of(system: System, run: Run) -> tuple[Move, ...]:
    """Encode the steps of a run as the moves of an explorer link."""
    moves = []
    for state, step in zip(run.states, run.steps, strict=False):
        siblings = enumerate(numbered_transitions(system, step.rule, state))
        moves.append((step.rule, next(index for index, sibling in siblings if sibling == step)))
    return tuple(moves)


def link_in(command: str) -> str:
    """Return the link of a command from `NextCommands.command`, or an empty string if it does not open the explorer."""
    words = split_command(command) if command.startswith("dscheck explore ") else [""]
    return words[-1]


@record
class NextCommands:
    """Builds the commands that open the runs of one check.

    Attributes:
        rerun: the command that repeats the check.
        is_drift_free: whether the runs, and `plan`, are those at drift 0.
    """

    checked: CheckedSpec
    plan: Plan
    options: CheckOptions
    rerun: str
    is_drift_free: bool = False

    def without_drift(self) -> NextCommands:
        """Return the commands for the runs at drift 0."""
        return replace(self, plan=self.plan.without_drift(), is_drift_free=True)

    def search_command(self, name: str, exploration: Exploration) -> str:
        """Return the `explore --failure` command for the violation of a property, if that quickly finds the same run.

        That command searches with the default options, so the result is empty after any other kind of search.
        """
        options = self.options
        is_default = (options.engine, options.reduce, options.search) == ("auto", "auto", SearchMode())
        is_decided = exploration.end in {SearchEnd.FOUND, SearchEnd.EXHAUSTED} and exploration.lower_bound(name) is None
        if options.at_random or not (is_default and is_decided) or exploration.statistics.states > _MAX_REPEATED_STATES:
            return ""
        words = ["--check", self.plan.name] if self.plan.line else []
        for key, value in options.constants.items():
            words += ["--set", f"{key}={value}"]
        return dscheck_command("explore", [self.checked.source.path], *words, "--failure", name)

    def command(self, system: System, run: Run, loop_from: int | None = None) -> str:
        """Return the `dscheck explore` command for a run, or one that draws it if the explorer cannot open it.

        The result is empty if the spec is not a file, or if the run failed before it had an initial state. For a lasso,
        `loop_from` is the number of steps before the cycle.
        """
        source = self.checked.source
        if run.initial is None or not Path(source.path).is_file():
            return ""
        cycle_length = None if loop_from is None else len(run.steps) - loop_from
        if system.starts_midway:
            from dscheck.model_checking.verdicts.scenarios.replay import from_initial_state

            system = lower(self.checked, self.plan.configuration)
            run = from_initial_state(self.plan, system, run)
        # A link can select neither the instance of a parameterized check nor other properties than the check's.
        # It numbers the initial states among all of them, which are too many if only sorted ones were listed.
        if self.plan.every or self.plan.awaited is not None or len(run.steps) > MAX_STEPS or system.sorted_starts:
            return f"{self.rerun} --format html > counterexample.html"
        link = RunLink(
            check=self.plan.name if self.plan.line else "",
            settings=tuple(self.options.constants.items()),
            start=initial_states(system)[0].index(run.states[0]),
            steps=moves_of(system, run),
            spec=spec_field(source),
            loop=None if cycle_length is None else len(run.steps) - cycle_length,
            is_drift_free=self.is_drift_free,
        )
        return dscheck_command("explore", [source.path], "--run", str(link))
