"""Recognizes a group of files, and verifies them by the recognized mapping."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cached_property
from itertools import islice

from dscheck.host.interpreter import gc_paused
from dscheck.traces.errors import no_event
from dscheck.traces.events.event import Trace
from dscheck.traces.finding import TraceFinding, TraceOutcome
from dscheck.traces.logs.meaning.vocabulary import Meaning
from dscheck.traces.logs.plain.recognition import Recognition, recognize
from dscheck.traces.logs.plain.records import SAMPLE, Record, records_of
from dscheck.traces.logs.plain.survey import Stated
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceReport
from dscheck.verification.plain.suggestions import Suggestion
from dscheck.verification.runner.limits import VerificationLimits

Verify = Callable[[Sequence[str | Trace], VerifyOptions], TraceReport]  # without any recognition
RECOGNIZED = "the recognized mapping"


def stated_words(options: VerifyOptions) -> dict[str, Meaning]:
    """Return the `--word` options that give an event name a meaning."""
    words = {}
    for word, name in options.words.items():
        with suppress(ValueError):
            words[word] = Meaning(name.lower())
    return words


def _not_verified(_: Sequence[str | Trace], __: VerifyOptions) -> TraceReport:
    raise AssertionError("this reading is only recognized")


class Reading:
    """Some files under one set of options.

    Args:
        containers: the container of each file.
        first_records: recognize only this many records of each file.
    """

    def __init__(
        self,
        containers: Mapping[str, str],
        options: VerifyOptions,
        verify: Verify = _not_verified,
        first_records: int | None = None,
    ) -> None:
        self.files = tuple(containers)
        self.options = options
        self.containers = containers
        self._verify = verify
        self._first_records = first_records

    @cached_property
    def sample(self) -> list[Record]:
        """The first records of each file, and a record of each further shape.

        Raises:
            TraceError: a file cannot be read.
        """
        return self._records(only_sample=True)

    def _records(self, *, only_sample: bool) -> list[Record]:
        records: list[Record] = []
        with VerificationLimits(self.options.timeout, self.options.max_memory).enforced(), gc_paused():
            for file, container in self.containers.items():
                records += islice(records_of(file, container, self.files, only_sample=only_sample), self._first_records)
        if not records:
            raise no_event(self.files[0], "no record was found")
        return records

    @cached_property
    def recognition(self) -> Recognition:
        """What the sample shows.

        Raises:
            TraceError: a file cannot be read, or has no value for a stated field.
        """
        return self._recognized(self.sample)

    @cached_property
    def of_all_records(self) -> Recognition:
        """The same with every record, which is slow for a long file."""
        return self.recognition if len(self.sample) < SAMPLE else self._recognized(self._records(only_sample=False))

    def _recognized(self, records: Sequence[Record]) -> Recognition:
        containers = set(self.containers.values())
        stated = Stated(self.options.fields, stated_words(self.options), self.options.checks)
        return recognize(records, "json" if "json" in containers else min(containers), stated)

    def under(self, suggestion: Suggestion) -> "Reading":
        """Return the reading that the options of a suggestion would give."""
        other = Reading(self.containers, suggestion.applied_to(self.options), self._verify)
        other.sample = self.sample
        return other

    def report(self, mapping: str | None = None) -> TraceReport:
        """Verify the files by the recognized mapping, or by another one."""
        reading = replace(self.options.reading, mapping=mapping or self.recognition.mapping, mapping_file=RECOGNIZED)
        words = {word: name for word, name in self.options.words.items() if word not in stated_words(self.options)}
        if mapping is not None and not self.recognition.topics:
            words = dict(self.options.words)
        return self._verify(self.files, replace(self.options, reading=reading, format=None, words=words))

    @cached_property
    def _recognized_report(self) -> TraceReport:
        return self.report()

    def finding(self, check: str) -> TraceFinding | None:
        """Return the finding of a check by the recognized mapping. Of several runs, a rejected one counts."""
        findings = (one for result in self._recognized_report.traces for one in result.findings if one.check == check)
        return max(findings, key=lambda finding: finding.outcome is TraceOutcome.REJECTED, default=None)

    @cached_property
    def ordinary_report(self) -> TraceReport:
        """The report on the files without a mapping."""
        return self._verify(self.files, self.options)
