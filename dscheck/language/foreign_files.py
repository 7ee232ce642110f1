"""Tells specs from the `*.dsc` files of other tools, such as BuildXL, Celestia, Debian, Denizen and EDK II.

A list of other tools would never be complete. So a file is another tool's if it has text, and none of that looks
like a spec or a rule file. A damaged spec keeps some of its declarations, and is therefore reported, not skipped.
"""

import re

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.base.wording import closest
from dscheck.language.grammar.layout import skip_blank
from dscheck.language.parser import is_another_tools

# Words such as `const`, `enum` and `message` also begin declarations of other languages.
_OWN_DECLARATION = lazy_pattern(
    r"""^[^\w\n]*protocol[ \t]+\w+[ \t]*(?:["#]|$)
    | ^(?:process|invariant|step|reachable|progress|bound|chance|mean|rule|check|scenario|schedules?|timing)
      [ \t]+\w+[ \t]*(?:[\[:]|expect\b|for\b)
    | ^shared[ \t]+var\b
    | ^(?:optional[ \t]+)?event[ \t]+\w+[ \t]*=""",
    re.MULTILINE | re.VERBOSE,
)
_FIRST_WORD = lazy_pattern(r"\w+(?=[ \t]|$)", re.MULTILINE)


def is_foreign(head: str) -> bool:
    """Return whether a `*.dsc` file with this beginning belongs to another tool."""
    text = head.replace("\0", "")  # A spec in UTF-16 without a byte-order mark is reported too.
    start = skip_blank(text, 0)
    if start == len(text) or is_another_tools(text):
        return start < len(text)
    word = _FIRST_WORD.match(text, start)
    if word and ("protocol".startswith(word[0]) or closest(word[0].lower(), ["protocol"], 0.75)):
        return False
    return not _OWN_DECLARATION.search(text)
