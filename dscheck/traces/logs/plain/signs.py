"""Tells from its text alone whether a log may need recognition. Most logs do not, and must not pay for it.

    node=a hold=true msg="lock acquired"      has dscheck's own field for a lock, so its words add nothing
    node=a lc=3 event=send                    has a word of messages, but not their field `kind`

These tests may wrongly say yes, since a sample of the records decides afterwards.
"""

from collections.abc import Iterator
from typing import NamedTuple

from dscheck.base.lazy_pattern import KeywordPattern, lazy_pattern
from dscheck.traces.logs.meaning.vocabulary import NAME_ROWS, Meaning, plain_name
from dscheck.traces.logs.syntax.fields import FIELDS
from dscheck.traces.logs.syntax.files.sources import Source
from dscheck.traces.logs.syntax.signals import ROLE_WORDS

FIRST_RECORDS = 200  # for a quick look
_QUICK_LOOK = 1 << 15  # characters


def _key(names: str, value: str = "") -> KeywordPattern:
    """Return the pattern for a pair in JSON or in logfmt. It begins with the key, which is far faster to search for."""
    keys = "|".join(rf"{name}(?<!\w{name})" for name in names.split())
    return KeywordPattern(names.split(), rf"""(?:{keys})(?:\.[\w-]*)?["']?\s*[=:]\s*["']?{value}""")


_HOLD = _key("hold", "(?:true|false)")
_ROLE = _key("role new_role raft_role state new_state raft_state", rf"[\w.<-]*?(?:{ROLE_WORDS})")
_CLOCK = _key("lc vc hlc vv dot")
_MESSAGE = _key("kind", "(?:send|recv)")
_MESSAGE_ID = _key("msg msg_id msgid message_id messageid")
_FOREIGN_KIND = _key("kind", r"(?!send\b|recv\b|internal|invoke|ok|fail|info)\w")
_NAMED_MESSAGE = _key("event event_type type action op", "(?:sen[dt]|recv|receive)")
_OWN_FIELDS = (_HOLD, _ROLE, _CLOCK, _MESSAGE, _key("kind", "invoke"), _key("action", "@"), _key("entry f"))
_NODE = lazy_pattern(r"""(?:node(?:_?id|_name)?|pod|host(?:name)?)["']?\s*[=:]""")
_CONTAINER = lazy_pattern(r"\S+ +\| ")
_COMPOUND_TERM = lazy_pattern(r"""(?:term|ballot|epoch|view)"?\s*[=:]\s*(?:[\[{]|"?\(|"?\w+[:./-]\w)""")  # `2:s2`
# For each topic, parts of its strong names and keys, and the field with which a line needs no recognition.
_WORDS = (
    (("acquir", "grant", "obtain", "taken", "got", "enter", "entry", "critical", "cs_", "_cs", "stole"), _HOLD),
    (("became", "becom", "elect", "promot", "leadership", "leader_l", "takeover", "is_leader", "isleader"), _ROLE),
    (("lamport", "logical", "clock", "clk", "vector", "lc_after", '"vc', " vc"), _CLOCK),
)


class Signs(NamedTuple):
    """What the start of a log shows. `text` is in lower case, and has the rows of a table as pairs."""

    text: str

    @property
    def has_own_fields(self) -> bool:
        """Whether the ordinary readers find something to check."""
        return any(field.search(self.text) for field in _OWN_FIELDS)

    @property
    def lacks_messages(self) -> bool:
        """Whether there are clocks, but their sends and receives, if any, have other names than dscheck's own."""
        return bool(_CLOCK.search(self.text)) and not _MESSAGE.search(self.text)

    @property
    def suggest_names(self) -> bool:
        """Whether some line may have a name, a clock, an id or a node that only recognition reads."""
        text = self.text
        for words, field in _WORDS:
            if found := [word for word in words if word in text]:
                lines = (line for line in text.split("\n") if not field.search(line))
                if any(word in line for line in lines for word in found):
                    return True
        if _MESSAGE.search(text):
            if _FOREIGN_KIND.search(text) or not _MESSAGE_ID.search(text):
                return True
        elif _NAMED_MESSAGE.search(text):
            return True
        return bool(_COMPOUND_TERM.search(text)) or not (_NODE.search(text) or _CONTAINER.match(text))

    def of_own_events(self) -> Signs:
        """Return the signs in those lines that have own fields."""
        if not self.has_own_fields:
            return Signs("")
        return Signs("\n".join(line for line in self.text.split("\n") if Signs(line).has_own_fields))

    def unchecked_beginnings(self) -> list[Meaning]:
        """Return the meanings for whose checks there is no field."""
        return [
            one for one, field in ((Meaning.ACQUIRE, _HOLD), (Meaning.LEADER, _ROLE)) if not field.search(self.text)
        ]


def signs_at_start(source: Source) -> Signs:
    """Return the signs in the first lines of a file."""
    text = source.head[:_QUICK_LOOK].lower()
    lines = text.split("\n")
    if "=" in lines[0] or "{" in lines[0]:
        return Signs(text)
    from dscheck.traces.logs.readers.csv_table import table_at_start

    table = table_at_start(source.head)
    if not (table.of_events or table.of_named_events):
        return Signs(text)
    keys = [field if field in FIELDS else f"{field}_" for field in table.fields]  # In a table, `state` is no role.
    rows = (zip(keys, line.split(table.separator), strict=False) for line in lines[table.above : FIRST_RECORDS])
    return Signs("\n".join("".join(f" {field}={cell}" for field, cell in row if cell) for row in rows))


def later_wordings(source: Source) -> Iterator[str]:
    """Yield the distinct lines of each block without their digits. That is far less text to search than the block."""
    if source.fits_in_head and len(source.head) <= _QUICK_LOOK and source.head.count("\n") < FIRST_RECORDS:
        return
    for block in source.line_blocks(limit_length=False):
        distinct = set(block.data.translate(None, b"0123456789").split(b"\n"))
        yield b"\n".join(distinct).lower().decode("latin-1")


def mentions_strong_name(text: str, meanings: list[Meaning]) -> bool:
    """Return whether some lines in lower case have a strong name with one of these meanings, with any separators."""
    letters = text.encode("latin-1").translate(None, b" _-")
    for name, verbs, subjects in NAME_ROWS:
        if name.meaning not in meanings or not name.is_strong:
            continue
        for verb in (one for one in map(_letters, verbs.split()) if one in letters):
            nouns = map(_letters, subjects.split() or [""])
            if any(verb + noun in letters or noun + verb in letters for noun in nouns):
                return True
    return False


def _letters(word: str) -> bytes:
    return plain_name(word).encode()
