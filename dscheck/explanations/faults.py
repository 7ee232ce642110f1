"""The faults of a run, each with the values and messages that it erased."""

from collections.abc import Iterator, Mapping
from dataclasses import field
from itertools import takewhile

from dscheck.base.explanation_errors import explanatory
from dscheck.base.record import mutable
from dscheck.base.wording import listed
from dscheck.model.analysis.read_sets import reads_in, writes_in
from dscheck.model.system import Rule, System, up_name
from dscheck.results.counterexample import Counterexample, MessageEvent, Reason, Step, expires_in
from dscheck.semantics.evaluate import evaluate, scope_of
from dscheck.semantics.replay import Run

_MAX_MESSAGES = 2
_MAX_VARIABLES = 6
_LOSSES = frozenset({"lost", "dropped", "discarded"})


@mutable
class _Fault:
    """A fault in the step with a 1-based number, or at the start. `messages` are those that it discards."""

    step: int
    text: str
    effects: list[str] = field(default_factory=list)
    messages: list[str] = field(default_factory=list)
    advice: list[str] = field(default_factory=list)

    def reason(self) -> Reason:
        effects = list(self.effects)
        if self.messages:
            effects.append(f"discards {listed(dict.fromkeys(self.messages), _MAX_MESSAGES)}")
        place = f"step {self.step}" if self.step else "start"
        consequences = f", which {' and '.join(effects)}" if effects else ""
        return Reason(f"{place}: {self.text}{consequences}", "", tuple(Reason(text, "") for text in self.advice))


@explanatory
def faults_of(system: System, run: Run, described: Counterexample) -> Iterator[Reason]:
    """Describe the faults of a run in order. Advice on modelling a fault is nested below it."""
    collector = _Collector(system, described.initial)
    collector.add_start()
    for number, (transition, step) in enumerate(zip(run.steps, described.steps, strict=True), start=1):
        collector.add_step(number, system.rules[transition.rule], step)
    if described.loop_from is not None:
        collector.advise_on_fairness(run, described.loop_from)
    return (fault.reason() for fault in collector.faults)


class _Collector:
    """Follows a run, and attributes each lost message to the crash or link failure that is in effect."""

    def __init__(self, system: System, initial: Mapping[str, str]) -> None:
        self.faults: list[_Fault] = []
        self._system = system
        self._initial = initial
        self._crashes: dict[str, _Fault] = {}
        self._cuts: dict[frozenset[str], _Fault] = {}

    def _add(self, number: int, text: str) -> _Fault:
        self.faults.append(_Fault(number, text))
        return self.faults[-1]

    def add_start(self) -> None:
        false = [name for name, value in self._initial.items() if value == "false"]
        if byzantine := [name.removesuffix(" honest") for name in false if name.endswith(" honest")]:
            self._add(0, f"{', '.join(byzantine)} {'is' if len(byzantine) == 1 else 'are'} Byzantine")
        for process in (name.removesuffix(" up") for name in false if name.endswith(" up")):
            self._crashes[process] = self._add(0, f"{process} is down")

    def add_step(self, number: int, rule: Rule, step: Step) -> None:
        match rule.kind:
            case "recover":
                self._add_recovery(number, rule, step)
            case "cut":
                self._cuts[_link(step)] = self._add(number, f"link {step.bindings['a']}–{step.bindings['b']} is cut")
            case "heal":
                self._cuts.pop(_link(step), None)
            case "duplicate":
                self._add(number, f"{_route(step.sent[0])} is duplicated")
            case "pause" | "clock_back":
                self._add(number, step.label)
            case _ if rule.fault_variant == "repeat":
                self._add(number, f"{step.process} handles {rule.subject} again")
        if rule.kind == "crash" or (rule.torn and not step.failure):
            self._add_crash(number, rule, step)
        for message in (*step.received, *step.sent, *step.discarded):
            if message.kind in _LOSSES:
                self._add_loss(number, step, message)

    def _add_crash(self, number: int, rule: Rule, step: Step) -> None:
        fault = self._add(number, f"{step.process} crashes{' in mid-step' if rule.torn else ''}")
        self._crashes[step.process] = fault
        if step.bindings.get("durable writes kept") == "false":
            fault.effects.append("undoes the writes of that step")
        if not rule.torn:
            fault.effects += self._resets(rule, step, set())
        if timers := [_own_name(timer) for timer in step.timers if not expires_in(step, timer)]:
            fault.effects.append(f"stops timer {listed(timers, _MAX_VARIABLES)}")

    def _add_recovery(self, number: int, rule: Rule, step: Step) -> None:
        self._crashes.pop(step.process, None)
        fault = self._add(number, f"{step.process} recovers")
        fault.effects += self._resets(rule, step, _volatile_variables(rule))
        has_hook = rule.span is not None
        if not has_hook and (durable := _durable_reads_on_start(self._system, rule)):
            names = listed(durable, _MAX_VARIABLES)
            self._advise(fault, f"`on start` reads {names}, but does not run again: add `on recover`")

    def _resets(self, rule: Rule, step: Step, volatile: set[str]) -> Iterator[str]:
        """Name the `volatile` variables that a step changes, and those that its hook sets to initial values."""
        names = []
        for change in step.changes:
            name = _own_name(change.variable)
            is_reset = f"{rule.process}.{name}" in volatile or change.after == self._initial[change.variable]
            if name and is_reset and change.variable not in step.timers:
                names.append(name)
        if names:
            yield f"resets {listed(names, _MAX_VARIABLES)}"

    def _add_loss(self, number: int, step: Step, message: MessageEvent) -> None:
        fault = self._crashes.get(message.receiver) or self._cuts.get(frozenset({message.sender, message.receiver}))
        if step.kind == "crash":  # With `network.reset`, it also discards what the process has sent.
            fault = self._crashes[step.process]
        if fault is None or step.kind == "loss":
            self._add(number, f"{_route(message)} is {message.kind}")
        else:
            text = _route(message)
            if fault is self._crashes.get(message.receiver):
                text = text.removesuffix(f" to {message.receiver}")
            fault.messages.append(text if fault.step == number else f"{text} (step {number})")

    def advise_on_fairness(self, run: Run, loop_from: int) -> None:
        """Explain why a process that may recover is down throughout the cycle, and how to exclude such runs."""
        system = self._system
        scope = scope_of(system, run.states[-1])
        for rule in system.rules:
            if rule.kind != "recover" or rule.torn or rule.process is None:
                continue
            for index in range(system.processes[rule.process]):
                crash = self._crashes.get(system.process_name(rule.process, index))
                if crash is None or crash.step > loop_from:
                    continue
                can_recover = evaluate(rule.guard, scope.bind("self", index))
                reason = "recovery is not fair" if can_recover else "no recovery is left"
                self._advise(crash, f"it stays down, as {reason}; to exclude such runs, add a premise:")
                self._advise(crash, f"`progress …: (eventually always {_all_up(system, rule.process)}) implies (…)`")

    def _advise(self, fault: _Fault, text: str) -> None:
        if all(text not in other.advice for other in self.faults):
            fault.advice.append(text)


def _all_up(system: System, process: str) -> str:
    return f"up({process})" if process in system.singletons else f"forall p in {process}: up(p)"


def _volatile_variables(recovery: Rule) -> set[str]:
    """Return the variables that a recovery initialises. It does so before it marks the process as up."""
    assert recovery.process is not None
    up = up_name(recovery.process)
    written = (write.variable for write in writes_in(recovery.body))
    return set(takewhile(lambda name: name != up, written))


def _durable_reads_on_start(system: System, recovery: Rule) -> list[str]:
    """Return the short names of the variables that survive a recovery, and that `on start` reads."""
    read = {part.variable for part in reads_in(system.initial) if part.span is not None}
    surviving = map(system.variable, sorted(read - _volatile_variables(recovery)))
    names = (variable.name for variable in surviving if variable.role == "variable" and not variable.ghost)
    return [_own_name(name) for name in names if name.startswith(f"{recovery.process}.")]


def _own_name(variable: str) -> str:
    return variable.partition(".")[2]


def _link(step: Step) -> frozenset[str]:
    return frozenset({step.bindings["a"], step.bindings["b"]})


def _route(message: MessageEvent) -> str:
    return f"{message.with_field_names} from {message.sender} to {message.receiver}"
