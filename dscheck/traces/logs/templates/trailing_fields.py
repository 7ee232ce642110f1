"""Detects that the last value of a message template has also captured a log line's trailing `key=value` fields.

A user's rule file recognizes lines by *templates*. In these, `{job...}` is a *phrase*, which captures any number of
words. At the end of a template, it takes the whole rest of the line. So with `ran {job...}`, these lines seem to be
about two jobs, and a rule that no job runs twice would pass:

    ran send mail took=3ms
    ran send mail took=5ms

Cutting the fields off would be as wrong, since `applies SET x=1` and `applies SET x=2` would then agree. So the user
must say which is meant, and `trailing_field_remedy` tells them how.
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
    """Return the name of the phrase that ends a template, if its value is used, and otherwise None.

    `fields` are the names that the rules read. The template's part after `as` may use it too, and so does dscheck if it
    is named `node` or `ts`.
    """
    name = template.last_phrase
    is_read = name in fields or name in template.holes or name in ("node", "ts")
    return name if is_read and name != "_" else None


def trailing_field(phrase: str) -> re.Match[str] | None:
    """Return the beginning of the first field after the first word of a captured phrase, or None."""
    return _FIELD.search(phrase)


def trailing_field_remedy(name: str, field: re.Match[str]) -> str:
    """Tell the user how to end the phrase `name` before the `field`, or how to declare that it includes the field."""
    phrase = f"{{{name}...}}"
    example = ""
    if field["key"]:
        example = f", as in `{phrase}{field.string[field.start() - 1]}{field['key']}={{_}}`"
    return f"Write what follows the value{example}. If the fields are part of it, end the template with `{phrase}$`."
