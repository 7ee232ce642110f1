"""The names in `vars` and `args` that a spec lacks. Nothing compares their values, so they prevent an acceptance."""

import re
from collections.abc import Collection, Iterable
from typing import Any

from dscheck.base.wording import hint, listed
from dscheck.conformance.explaining.spec_text import short_name
from dscheck.conformance.name_matching import all_argument_names
from dscheck.language.rules.templates import Template
from dscheck.model_checking.model.system import System
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Place
from dscheck.traces.statements import Statement

_MAX_LISTED = 8


class UnknownNames:
    """Collects the names of a trace that its spec lacks.

    Attributes:
        found: a statement that nothing satisfies, by the name, such as `vars.val`, and by what lacks it.
    """

    def __init__(self) -> None:
        self.found: dict[tuple[str, str], Statement] = {}

    def add(self, field: str, name: str, value: Any, owner: str, known: Collection[str]) -> None:
        """Note a name, unless its value is empty, like a cell of a table that is meant for other rows.

        Args:
            field: `vars` or `args`.
            owner: what the name is not, such as `a variable of Backup`.
            known: the names that the spec has there.
        """
        key = (f"{field}.{name}", owner)
        if value is None or (isinstance(value, str) and not value) or key in self.found:
            return
        advice = hint(name, known, f"the spec has {listed(known, _MAX_LISTED) or 'none'}.")
        problem = f"`{field}.{name}` is not {owner}, so nothing compares it."
        self.found[key] = Statement(problem, f"Correct or remove `{field}.{name}`: {advice}")


def require_declared_names(
    system: System, declarations: Iterable[Template], path: str, ignored: Collection[str]
) -> None:
    """Raise `TraceError` if a rule file declares a variable or an argument whose name occurs nowhere in a spec."""
    variables = sorted({short_name(one) for one in system.variables})
    declared = sorted({short_name(one) for one in system.variables if one.role in ("variable", "shared")})
    arguments = sorted(all_argument_names(system))
    skipped = {name.rpartition(" ")[2] for name in ignored}  # `recv Ack`
    for template in declarations:
        values = {field.key: field.parts[0] for field in template.fields if not field.holes}
        is_operation = any(field.key == "f" for field in template.fields)
        if template.option or is_operation or not skipped.isdisjoint((values.get("action"), values.get("message"))):
            continue
        for field in template.fields:
            outer, _, name = field.key.partition(".")
            words = re.split(r"\.|::", name)  # `n1.table.seq`, or `bank::balance`
            if outer in ("vars", "vars_before") and name and not set(words).intersection(variables):
                noun, known = "variable", declared
            elif outer == "args" and name and not words[0].isdecimal() and not {name, words[0]}.intersection(arguments):
                noun, known = "argument or message field", [one for one in arguments if one.isidentifier()]
            else:
                continue
            problem = f"`{template.event}` declares `{field.key}`, but {system.protocol} has no {noun} `{name}`"
            advice = hint(name, known, f"it has {listed(known, _MAX_LISTED) or 'none'}")
            raise TraceError(Place(path, template.line), problem, advice)
