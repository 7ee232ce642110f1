"""An account of the text of a log that was not interpreted.

No list of spellings finds every role, term, lock, clock, value, message id or step. So a reader hands over whatever it
has not understood, and the result counts it and quotes the most conspicuous parts. The words below only choose these
examples: the count does not depend on them.
"""

from collections.abc import Iterable
from typing import NamedTuple

from dscheck.traces.lazy_pattern import lazy_pattern
from dscheck.wording import counted

_FIELD_WORD = lazy_pattern(
    r"lead|master|primary|epoch|\d:\d\d|(?<![a-z])(?:elect|promot|acquir|releas|recei|deliver"
    r"|(?:role|term|(?:un|c)?lock|hold|held|h?lc|vc|vv|key|value|result|kind|sen[dt]|recv|msg_?id|action|vars)s?(?![a-z]))"
)
_DIGITS = b"0123456789"
_MAX_WORDINGS = 2000
_EXAMPLES = 3
_WIDTH = 60  # characters of an example


class _Example(NamedTuple):
    field_words: int
    quotation: str


class UnreadText:
    """The number of lines with unread text, and an example of each wording. Numbers do not affect the wording."""

    def __init__(self, parts: Iterable["UnreadText"] = ()) -> None:
        """Start with the sum of the accounts of some files."""
        self.lines = 0
        self._seen = bytearray()  # a bit for each line, since its parts may be added at different times
        self._examples: dict[int, _Example] = {}  # by the hash of the wording, since a line may be long
        self._counts: dict[int, int] = {}
        topics: dict[str, list[UnreadText]] = {}
        for part in parts:
            for topic, account in part._topics.items():
                topics.setdefault(topic, []).append(account)
            self.lines += part.lines
            for wording, example in part._examples.items():
                self._examples.setdefault(wording, example)
                self._counts[wording] = self._counts.get(wording, 0) + part._counts[wording]
        self._topics: dict[str, UnreadText] = {topic: UnreadText(accounts) for topic, accounts in topics.items()}

    def about(self, topic: str) -> "UnreadText":
        """Return a separate account, for text that must not be lost among the rest. The topic begins its note."""
        if topic not in self._topics:
            self._topics[topic] = UnreadText()
        return self._topics[topic]

    def add(self, file: str, line: int, text: str, reading: str = "") -> None:
        """Add text, and what was read from it, if anything. An account takes the lines of one file."""
        byte, bit = line >> 3, 1 << (line & 7)
        if byte >= len(self._seen):
            self._seen += bytes(byte + 1)
        self.lines += not self._seen[byte] & bit
        self._seen[byte] |= bit
        wording = hash(text.encode("utf-8", "replace").translate(None, _DIGITS))
        if wording in self._counts:
            self._counts[wording] += 1
            return
        if len(self._counts) >= _MAX_WORDINGS:
            self._counts = {kept: self._counts[kept] for kept in self._ranked()[: _MAX_WORDINGS // 2]}
            self._examples = {kept: self._examples[kept] for kept in self._counts}
        words = _FIELD_WORD.findall(lower := text.lower())
        start = max(0, min(lower.find(words[0]) - _WIDTH // 3, len(text) - _WIDTH)) if words else 0
        excerpt = "…" * (start > 0) + text[start : start + _WIDTH] + "…" * (start + _WIDTH < len(text))
        remark = reading and f", read as {reading}"
        self._examples[wording] = _Example(len(set(words)), f"{excerpt!r} ({file}:{line}{remark})")
        self._counts[wording] = 1

    def _ranked(self) -> list[int]:
        """Order the wordings: first those that mention a field, and among them the rarest."""

        def rank(wording: int) -> tuple[bool, int, int]:
            words = self._examples[wording].field_words
            return not words, self._counts[wording], -words

        return sorted(self._counts, key=rank)

    def sentence(self, topic: str = "Text is unread") -> str:
        """Describe the account; return an empty string if everything was read."""
        examples = ", ".join(self._examples[wording].quotation for wording in self._ranked()[:_EXAMPLES])
        return examples and f"{topic} in {counted(self.lines, 'line')}, such as {examples}."

    def notes(self) -> list[str]:
        """Describe the separate accounts."""
        return [account.sentence(topic) for topic, account in self._topics.items()]
