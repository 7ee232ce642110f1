"""Reads a field of an event, such as `role` or `hold`, while a run of `dscheck run` goes on."""

from collections.abc import Mapping

from dscheck.language.rules.templates import Template


def value_of(key: str, template: Template, captures: Mapping[str, str]) -> str | None:
    """Return the value that a line declares after `as`, or else captures. It is None if the template has neither."""
    for field in template.fields:
        if field.key == key and captures.keys() >= set(field.holes):
            return field.filled(captures)
    return captures.get(key)
