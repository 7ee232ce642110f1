"""What the steps of one pass over the sources share."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from dscheck.base.progress import Observer
from dscheck.traces.events.event import Trace
from dscheck.traces.options import VerifyOptions
from dscheck.verification.runner.deciding import Decider
from dscheck.verification.runner.inputs import Inputs
from dscheck.verification.runner.rereading import Rereader
from dscheck.verification.runner.supervision import Supervisor

if TYPE_CHECKING:
    from dscheck.verification.runner.rule_runs import RuleRun


class PassContext:
    """The options of one pass, and the objects that read and decide under them.

    Attributes:
        supervisor: enforces the limits, and collects the errors.
        inputs: reads the sources for the first time, and groups them into runs.
        rereader: reads the files of a run again, with other options.
        decider: applies the checks and the rules to one run.
    """

    def __init__(
        self, sources: Sequence[str | Trace], options: VerifyOptions, observer: Observer, rules: "RuleRun | None"
    ) -> None:
        self.options = options
        self.rules = rules
        self.supervisor = Supervisor(options, observer)
        self.inputs = Inputs(sources, options, rules, self.supervisor)
        self.rereader = Rereader(self.inputs, self.supervisor.limits)
        self.decider = Decider(options, rules, self.inputs.files, self.supervisor)
