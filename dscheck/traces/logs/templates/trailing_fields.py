"""Finds the fields of a line that a `{name...}` at the end of a template has captured too.

With `ran {job...}`, these lines seem to be about two jobs, so a rule that no job runs twice would pass:

    ran send mail took=3ms
    ran send mail took=5ms

Cutting the fields off would be as wrong, since `applies SET x=1` and `applies SET x=2` would then agree. So the user
must say which is meant.
"""

import re
from collections.abc import Collection

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.language.rules.templates import Template

_PAIR = r"""(?<=[\s,;|(\[{&])(?P<key>[\w.@/-]++)=(?!=)"""  # `took=3ms`
_OBJECT = r"""(?<=\s)\{\s*+["']?[\w.@-]++["']?:"""  # `{"took": 3}`, as zap and winston append it
_REST_OF_RECORD = r"""\A[^{\[]*?",\s*+"[\w.@-]++":"""  # `send mail", "took": 3}`, in JSON without a message
_FIELD = lazy_pattern(f"{_PAIR}|{_OBJECT}|{_REST_OF_RECORD}")


def read_phrase(template: Template, fields: Collection[str]) -> str | None:
    """Return the `last_phrase` of a template if anything reads it. `fields` are those that the rules read."""
    name = template.last_phrase
    is_read = name in fields or name in template.holes or name in ("node", "ts")
    return name if is_read and name != "_" else None


def trailing_field(phrase: str) -> re.Match[str] | None:
    """Return the beginning of the first field after the first word of a captured phrase, or None."""
    return _FIELD.search(phrase)


def trailing_field_remedy(name: str, field: re.Match[str]) -> str:
    """Say how to end the phrase `name` before a field, or how to keep that."""
    phrase = f"{{{name}...}}"
    example = ""
    if field["key"]:
        example = f", as in `{phrase}{field.string[field.start() - 1]}{field['key']}={{_}}`"
    return f"Write what follows the value{example}. If the fields are part of it, end the template with `{phrase}$`."
