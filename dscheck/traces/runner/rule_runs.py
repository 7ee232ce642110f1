"""Connects a rule file to the runner: reads the traces for its rules, and checks those."""

from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from dscheck.language.rules.lowering import read_rules
from dscheck.source import SourceFile
from dscheck.traces.checks import WrongQuestion
from dscheck.traces.events.event import Trace
from dscheck.traces.finding import TraceFinding
from dscheck.traces.options import VerifyOptions
from dscheck.traces.rules.checker import RuleChecker, Surroundings
from dscheck.traces.rules.listing import nearest_template
from dscheck.traces.rules.reading import RuleReader

Supervisor = Callable[[str, Callable[[], TraceFinding]], TraceFinding]


class RuleRun:
    """The rules of one verification.

    Raises:
        OSError: the rule file cannot be read.
        SpecError: it is invalid.
    """

    def __init__(self, options: VerifyOptions) -> None:
        self.rules = read_rules(SourceFile.read(Path(str(options.rules))))
        self.reader = RuleReader(self.rules)
        self._options = options

    def require_rules(self) -> None:
        """Raise `WrongQuestion` if the file has only events."""
        if not self.rules.rules:
            raise WrongQuestion(f"{self.rules.path} has no rule", "add one, such as `rule none_lost: count(e in lost) == 0`")

    def check(self, trace: Trace, file: str, supervised: Supervisor) -> tuple[tuple[TraceFinding, ...], tuple[str, ...]]:
        """Return the finding of each rule, and the notes on the events."""
        reader = self.reader
        ends = [end for name in trace.files or (file,) for end in reader.ends.get(name, ())]
        nearest = partial(nearest_template, lines=reader.examples.values())
        knows_unit = self._options.reading.times.unit is not None
        checker = RuleChecker(self.rules, trace, Surroundings(reader.doubts, ends, nearest, frozenset(reader.file_nodes), knows_unit))
        findings = tuple(supervised(name, partial(checker.check, name)) for name in self.rules.rules)
        return findings, tuple(self._notes(checker)) if any("events" in one.data for one in findings) else ()

    def _notes(self, checker: RuleChecker) -> Iterator[str]:
        counts = ", ".join(f"{name} {count:,}" for name, count in checker.counts.items())
        others = "" if self._options.asks_for_checks() else " Only the rules are checked; --checks and --spec add others."
        yield f"Events: {counts or 'none'}.{others}"
        for template in self.rules.templates:
            # The rules that need an event without any match are unknown, and say so themselves.
            is_needed = template.event not in self.rules.optional and not checker.counts[template.event]
            if template in self.reader.unmatched and not (is_needed and template.event in checker.used):
                near = checker.surroundings.nearest(template.text)
                yield f'No line matches "{template.text}"' + (f'; the nearest template is "{near}".' if near else ".")
        for name in sorted(self.rules.optional) if not self.rules.templates else ():
            if not checker.counts[name]:
                yield f"No event is `{name}`. {checker.suggestion(name)}"
