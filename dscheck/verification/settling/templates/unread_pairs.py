"""The alternatives in which a pair beside a declared template is a field that its `as` omits.

    P2 received m7 lamport=6        event got = "{node} received {id}" as "kind=recv msg={id}"

A word would read that clock. A declaration states all its fields, so the pair only counts if it changes the verdict.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cached_property

from dscheck.language.rules.templates import Template
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.events.event import INDEX, Place
from dscheck.traces.events.stated_meanings import FIELDS_OF_CAPTURES, MEANINGS, StatedMeaning
from dscheck.traces.finding import TraceFinding, TraceOutcome
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.guesses import Alternative, Guess, GuessTopic
from dscheck.traces.logs.meaning.vocabulary import SHARED_MODES, Meaning, rank_of_key
from dscheck.traces.logs.plain.locks import says_failure
from dscheck.traces.logs.plain.topic import CLOCKS, LEADERS, LOCKS
from dscheck.traces.logs.sentences.lines import Sample, Sentence
from dscheck.verification.binding.declared.word_declarations import (
    Parts,
    common_keys,
    fields_of,
    logged_fields,
    with_fields,
)
from dscheck.verification.binding.plain.alternatives import remedy_of
from dscheck.verification.binding.plain.suggestions import Suggestion
from dscheck.verification.binding.plain.unread_scopes import may_divide_events
from dscheck.verification.settling.templates.declared_words import DeclaredWord, as_lines_of_file

type _Alternatives = Iterator[Alternative[list[Template]]]

_CHECKS_OF_FIELDS = {"hold": LOCKS, "role": LEADERS, "kind": CLOCKS}


class UnreadPairs:
    """The pairs that the declarations of a rule file leave unread. Each reading is a list of declarations.

    Args:
        fields: those of `--field`, which state an answer.
        line_at: returns the declaration and the sentence of the event at a place, if there is one.
    """

    def __init__(
        self,
        declared: Sequence[DeclaredWord],
        sample: Sample,
        fields: Mapping[str, str],
        line_at: Callable[[Place], tuple[DeclaredWord, Sentence] | None],
    ) -> None:
        self._declared = declared
        self._sample = sample
        self._stated = {FIELDS_OF_CAPTURES.get(name, name) for name in fields}
        self._line_at = line_at

    def guesses(self) -> list[Guess[list[Template]]]:
        """Return the guesses that the pairs mean nothing to the checks."""
        kind = FindingKind.UNCLEAR_READING
        return [
            Guess(GuessTopic.EVENT, kind, self._further_fields),
            Guess(GuessTopic.EVENT, kind, self._failures),
            Guess(GuessTopic.EVENT, kind, self._shared_holds, [TraceOutcome.REJECTED]),
        ]

    def _further_fields(self, finding: TraceFinding) -> _Alternatives:
        """Yield a reading for each key that is named like a field which the check reads."""
        rows = {one.template: row for one in self._declared if _check_of(row := _row_of(one)) == finding.check}
        having: defaultdict[tuple[str, Parts], list[Template]] = defaultdict(list)
        for template, row in rows.items():
            for field, parts in dict.fromkeys(self._unread_fields(template, row)):
                having[field, parts].append(template)
        with_lines = [template for template in rows if self._keys[template] is not None]
        for (field, parts), templates in having.items():
            if field == rows[templates[0]].scope and templates != with_lines:
                continue  # A release without the name would end no hold.
            changed = {one: with_fields(one, fields_of(one) | {field: parts}) for one in templates}
            declarations = " and ".join(f"`{line}`" for line in as_lines_of_file(changed.values()))
            capture = next(name for name in rows[templates[0]].captures if FIELDS_OF_CAPTURES.get(name, name) == field)
            problem = f"The declarations do not read `{parts[1]}`, which may be the field `{field}`."
            remedy = f"If it is, declare {declarations}. {remedy_of(Suggestion('not', fields={capture: 'null'}))}"
            reading = [changed.get(template, template) for template in self._keys]
            yield Alternative(Doubt(Cause.AMBIGUOUS, problem, remedy), reading)

    @cached_property
    def _keys(self) -> dict[Template, list[str] | None]:
        return {one.template: common_keys(one.template, self._sample) for one in self._declared}

    @cached_property
    def _texts(self) -> list[str]:
        return [text for member in self._sample.sentences for text in member.sentence.texts]

    def _unread_fields(self, template: Template, row: StatedMeaning) -> Iterator[tuple[str, Parts]]:
        if template.option:  # It is a word, and has read its keys.
            return
        keys = [key for key in self._keys[template] or () if not _is_read(key, template, self._texts)]
        found = list(logged_fields(template, keys))
        for field in filter(row.captures.__contains__, (row.scope, INDEX) if row.check else ()):
            found += ((field, ("", key, "")) for key in keys if may_divide_events(key, field))
        yield from (pair for pair in found if pair[0] not in {*fields_of(template), *self._stated})

    def _failures(self, finding: TraceFinding) -> _Alternatives:
        """Yield a failed release against an acceptance, and a failed acquire against the rejection that cites it."""
        if finding.check != LOCKS or "success" in self._stated:
            return
        if finding.outcome is TraceOutcome.ACCEPTED:
            meaning, places = Meaning.RELEASE, [Place(one.file, one.sentence.line) for one in self._sample.sentences]
        else:
            meaning, places = Meaning.ACQUIRE, [witness.place for witness in finding.core]
        for place, pairs in self._pairs_at(places, meaning, "success").items():
            if key := next((key for key, value in pairs.items() if says_failure(key, value)), None):
                problem = f"The declarations do not read `{key}`, by which the {meaning} at {place} may have failed."
                otherwise = remedy_of(Suggestion("not", fields={"success": "null"}))
                remedy = f"If it has, let the template match only the lines of a successful {meaning}. {otherwise}"
                yield Alternative(Doubt(Cause.AMBIGUOUS, problem, remedy, place))
                return

    def _shared_holds(self, finding: TraceFinding) -> _Alternatives:
        """Yield the alternative in which both holds of an overlap are shared. A writer need not log any mode."""
        if finding.check != LOCKS or "mode" in self._stated:
            return
        cited = self._pairs_at([witness.place for witness in finding.core], Meaning.ACQUIRE, "mode")
        modes = [{str(value).lower() for value in pairs.values()} for pairs in cited.values()]
        if len(modes) > 1 and not any(map(SHARED_MODES.isdisjoint, modes)):
            place = next(iter(cited))
            problem = f"The declarations do not read the mode at {place}, by which both holds may be shared."
            otherwise = remedy_of(Suggestion("not", fields={"mode": "null"}))
            remedy = f"If they are, declare such lines with `mode=read`. {otherwise}"
            yield Alternative(Doubt(Cause.AMBIGUOUS, problem, remedy, place))

    def _pairs_at(self, places: Sequence[Place], meaning: Meaning, field: str) -> dict[Place, dict[str, object]]:
        """Return for each of some lines with a meaning its unread pairs that are named like a field."""
        found = {}
        for place in places:
            if (line := self._line_at(place)) and line[0].word.meaning is meaning:
                (_, template), sentence = line
                keys = (key for key in sentence.fields if rank_of_key(key, field) is not None)
                found[place] = {
                    key: sentence.fields[key] for key in keys if not _is_read(key, template, sentence.texts)
                }
        return found


def _row_of(declared: DeclaredWord) -> StatedMeaning:
    return MEANINGS[declared.word.meaning]


def _check_of(row: StatedMeaning) -> str | None:
    return row.check or _CHECKS_OF_FIELDS.get(row.field[0])


def _is_read(key: str, template: Template, texts: Sequence[str]) -> bool:
    """Return whether a template names a key, or has its pair within a capture in the first text that it matches."""
    match = next(filter(None, map(template.exact.search, texts)), None)
    captures = filter(None, match.groupdict().values()) if match else ()
    return key in template.holes or any(f"{key}=" in text for text in (template.text, *captures))
