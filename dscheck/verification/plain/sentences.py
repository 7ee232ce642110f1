"""Suggests a rule file for sentences with a value in them, such as `Acquired lock 'db-migrate'`.

`--word` gives a meaning to one whole sentence, so it would miss the same sentence about another lock.
"""

from collections.abc import Mapping

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.meaning.vocabulary import Meaning

_VALUE = lazy_pattern(r"""(?<!\S)(?:(?P<quoted>'[^']*'|"[^"]*")|[\w./:-]*\d[\w./:-]*(?<![.:]))""")
_SYNTAX_OF_TEMPLATES = lazy_pattern(r"""[{}"\\$]|\.\.\.""")
_DECLARATIONS = {Meaning.ACQUIRE: ("acquires", "true"), Meaning.RELEASE: ("releases", "false")}


def has_value(name: str) -> bool:
    """Return whether the name of an event is a sentence with a quoted string or a number."""
    return " " in name and _VALUE.search(name) is not None


def declarations(words: Mapping[str, str], nodes: list[str]) -> list[str]:
    """Return the lines of a rule file for an acquire and a release that each name a lock, or else no lines.

    Args:
        nodes: the keys that name the node. A rule file finds a part of the line, such as the logger, by itself.
    """
    captures = [f"{{{key}}}" for key in nodes if not key.startswith("@")]
    node = f"node={'/'.join(captures)} " if captures else ""
    lines = []
    for sentence, meaning in words.items():
        values = list(_VALUE.finditer(sentence))
        if meaning not in _DECLARATIONS or len(values) != 1:
            return []
        before, after = sentence[: values[0].start()], sentence[values[0].end() :]
        if _SYNTAX_OF_TEMPLATES.search(before + after):
            return []
        capture = "'{lock}'" if values[0]["quoted"] else "{lock}"
        name, hold = _DECLARATIONS[Meaning(meaning)]
        lines.append(f'event {name} = "{before}{capture}{after}" as "{node}lock={{lock}} hold={hold}"')
    return lines
