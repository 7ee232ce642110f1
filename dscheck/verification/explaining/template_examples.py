"""Shows how templates have read a log: a line of each with its captures, and the lines that none has matched.

A count alone does not reveal that `{node}` has captured the wrong word, or that `lock expired` has no template. The
lines come from the sample that drafts use, which has a line of each shape, so their number is bounded.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from re import Match

from dscheck.base.explanation_errors import explaining
from dscheck.base.limits import LimitReached
from dscheck.language.rules.templates import Template, template_of
from dscheck.traces.errors import PipeNotKept, TraceError
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.logs.meaning.vocabulary import plain_name
from dscheck.traces.logs.sentences.kinds import kinds_of
from dscheck.traces.logs.sentences.lines import Sampled, form_of, sample_of
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import ShownLine, TraceReport, TraceResult
from dscheck.verification.inputs.limits import VerificationLimits

_MAX_UNMATCHED = 8  # kinds of line
_MAX_LENGTH = 300  # characters of a shown line
_MAX_RUNS = 20  # for which the logs are read again


def with_template_examples(report: TraceReport, sources: Sequence[str | Trace], options: VerifyOptions) -> TraceReport:
    """Complete the `templates` of the first runs, and add their `unmatched` lines. `--context 0` shows no line."""
    readable = {file: file for file in sources if isinstance(file, str)}  # A value may carry its content.
    results = list(report.traces)
    first_runs: dict[tuple[str, ...], int] = {}  # The parts of a delimited log share its lines.
    for at, result in enumerate(results):
        if result.templates and options.context and len(first_runs) < _MAX_RUNS:
            first_runs.setdefault(result.files or (result.file,), at)
    limits = VerificationLimits(options.timeout, options.max_memory)
    try:
        with explaining(), suppress(TraceError, PipeNotKept, LimitReached, MemoryError), limits.enforced():
            for names, at in first_runs.items():
                files = [readable[name] for name in names if name in readable]
                if forms := {file: form for file in files if (form := form_of(file, options.format))}:
                    results[at] = _with_examples(results[at], sample_of(forms, options.reading).sentences)
    except KeyboardInterrupt:
        return replace(report, interrupted=True)
    return replace(report, traces=tuple(results))


def _with_examples(result: TraceResult, sample: Sequence[Sampled]) -> TraceResult:
    uses = []
    unmatched = list(sample)
    for use in result.templates:
        templates = [template_of(use.meaning, text, 0) for text in use.texts]
        shown = [(member, _as_matched(member, templates)) for member in unmatched]
        unmatched = [member for member, line in shown if line is None]
        example = next((line for _, line in shown if line), None)
        if example is None and use.count:  # In a rule file, a line may be several events.
            example = next(filter(None, (_as_matched(member, templates) for member in sample)), None)
        uses.append(replace(use, example=example))
    frequent = sorted(kinds_of(unmatched), key=lambda kind: -kind.lines)[:_MAX_UNMATCHED]
    lines = (replace(_shown(kind.example, kind.example.sentence.texts[0]), count=kind.lines) for kind in frequent)
    return replace(result, templates=tuple(uses), unmatched=tuple(lines))


def _as_matched(member: Sampled, templates: Sequence[Template]) -> ShownLine | None:
    """Return a line with its captures if a template matches it, or is the whole name of its event."""
    sentence = member.sentence
    for template in templates:
        for text in sentence.texts:
            if all(word in text for word in template.words) and template.exact.search(text):
                return _shown(member, text, template)
        for value in (*sentence.texts, *sentence.fields.values()):
            if isinstance(value, str) and not sentence.is_prose and plain_name(value) == plain_name(template.text):
                return _shown(member, value)
    return None


def _shown(member: Sampled, text: str, template: Template | None = None) -> ShownLine:
    text = text if len(text) <= _MAX_LENGTH else f"{text[:_MAX_LENGTH]}…"
    match = template.exact.search(text) if template else None
    parts = _parts(template, match) if template and match else [("", text)]
    return ShownLine(Place(str(member.file), member.sentence.line), tuple(part for part in parts if part[1]))


def _parts(template: Template, match: Match[str]) -> Iterator[tuple[str, str]]:
    """Divide a matched line at its captured values, which exclude any quotes and punctuation around them."""
    text = match.string
    end = 0
    for name, value in template.captures(match).items():
        start = text.find(value, match.start(name))
        if value and start >= end:
            yield "", text[end:start]
            yield name, value
            end = start + len(value)
    yield "", text[end:]
