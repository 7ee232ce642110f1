"""Counts the events that a rule file names, and says whether the absence of one is suspicious.

A rule about an event that never occurs holds for no reason in the run. Mostly a template is mistyped.
"""

from functools import cached_property
from unicodedata import is_normalized

from dscheck.language.findings import nearest
from dscheck.language.rules.terms import (
    ALL_EVENTS,
    ALL_LINES,
    Claim,
    Variable,
    terms_of,
)
from dscheck.traces.logs.templates.needs import may_mean_lines
from dscheck.traces.rules.doubting.readings import RuleReading
from dscheck.traces.wording.event_descriptions import listed_values


class EventInventory:
    """The events of a rule file in one trace. They are the same in all its readings.

    Attributes:
        used: the names that the rules range over.
    """

    def __init__(self, reading: RuleReading) -> None:
        self._reading = reading
        self._rules = reading.rules
        self._facts = reading.facts
        self.used = [term.over for term in reading.rules.terms() if isinstance(term, Variable)]

    @cached_property
    def counts(self) -> dict[str, int]:
        """The number of events with each name that the rule file declares or uses."""
        names = (*(template.event for template in self._rules.templates), *self.used, *sorted(self._rules.optional))
        if self._facts.has_text_log:
            claims = [claim for own in self._rules.rules.values() for claim in own]
            if all(may_mean_lines(claim, self._rules) for claim in claims):
                names = tuple(ALL_LINES if name == ALL_EVENTS else name for name in names)
        return {name: len(self._reading.log.members(name)) for name in names}

    def has_match(self, event: str) -> bool:
        """Return whether a line matches some wording of an event."""
        return any(one.event == event and one not in self._facts.unmatched for one in self._rules.templates)

    def may_lack(self, name: str) -> bool:
        """Return whether an event need not occur: it is optional, or occurs in some run of the same log."""
        return name in self._rules.optional or self._facts.occurs_in_log(name)

    def is_idle(self, name: str) -> bool:
        """Return whether an event concerns only rules about the end of a run, which this run does not have."""
        claims = [claim for own in self._rules.rules.values() for claim in own]
        has_fields = any(template.fields for template in self._rules.templates if template.event == name)
        if has_fields or name not in self.used or any(claim.stop == name for claim in claims):
            return False
        terms = (term for claim in self._demanded_claims for term in terms_of(claim))
        return not any(isinstance(term, Variable) and term.over == name for term in terms)

    @cached_property
    def _demanded_claims(self) -> list[Claim]:
        return [claim for own in self._rules.rules.values() for claim in own if not self._reading.awaits_end(claim)]

    def suggestion(self, name: str) -> str:
        """Return a sentence about what the log has instead of an event."""
        texts = [template.text for template in self._rules.templates if template.event == name]
        if texts:
            near = next(filter(None, map(self._facts.similar_lines.nearest, texts)), "")
            if near and is_normalized("NFC", near) != is_normalized("NFC", "".join(texts)):
                return f'The nearest template of the log is "{near}". One of the two has decomposed accents.'
            return f'The nearest template of the log is "{near}".' if near else "No line is similar."
        names = self._reading.log.names()
        if near := nearest(name, names) or "":
            return f"The trace has `{near}`."
        return f"The trace has {listed_values(sorted(names))}." if names else "The trace has no actions."

    def nearly_matching(self, template: str) -> str:
        """Return the template of a line that is a near miss or differs only by a typo, or an empty string."""
        return self._facts.similar_lines.nearly_matching(template)
