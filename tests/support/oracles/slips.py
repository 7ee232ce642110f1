"""Decides what becomes of a slip in a spec. It must be refused, get a warning, or compile for a known reason.

For a longer run: `python -m tests.support.oracles.slips 1000 [SPEC…]`. Further specs join the shipped ones.
"""

import re
import sys
from collections import Counter, defaultdict
from pathlib import Path
from random import Random

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from tests.support.generators.slips import slips_of

SHIPPED = sorted((Path(__file__).parents[3] / "specs").glob("*.dsc"))
REFUSED, WARNED, UNEXPLAINED = "refused", "warned", "unexplained"
SAME_MEANING = "Python's spelling has the same meaning"
WELL_TYPED = "the whole collection has a valid type in the place of its entry"
SWITCH = "a constant 0 or 1 is a switch"
TRUTH = "a number, collection or optional that depends on the state is a condition, as in Python"
OTHER_NAME = "the misspelling is another declared name"


def outcome_of(path, text, slip):
    """Return one of the outcomes above."""
    original = read_spec(SourceFile(str(path), text))
    try:
        changed = read_spec(SourceFile(str(path), slip.applied_to(text)))
    except SpecError:
        return REFUSED
    if Counter(one.code for one in changed.warnings) - Counter(one.code for one in original.warnings):
        return WARNED
    match slip.kind:
        case "capital":
            return SAME_MEANING if changed.spec == original.spec else UNEXPLAINED
        case "name" | "target":
            return OTHER_NAME if re.search(rf"(?m)^[^#\n]*\b{slip.replacement}\b", text) else UNEXPLAINED
        case "index":
            is_of_booleans = re.search(rf"var {re.escape(slip.replacement.split('.')[-1])}: [^=]*bool\] =", text)
            return UNEXPLAINED if is_of_booleans and _conditions(changed) > _conditions(original) else WELL_TYPED
        case "comparison":
            return _reason_for_condition(text, slip)
    return UNEXPLAINED


def _conditions(checked):
    return len(checked.tables.converted)


def _reason_for_condition(text, slip):
    declared = re.search(rf"(?m)^const {re.escape(slip.replacement)} = (\w+)", text)
    value = declared[1] if declared else slip.replacement
    if value in ("0", "1", "true", "false"):
        return SWITCH
    line = text[text.rfind("\n", 0, slip.span.start) + 1 : slip.span.start]
    is_argument = re.search(r"\w\([^()]*$", line)  # The callee tests a parameter, which other calls may vary.
    return UNEXPLAINED if (declared or value.isdigit()) and not is_argument else TRUTH


def outcomes(paths, total, seed=0):
    """Count the outcomes of about `total` slips, equally many of each kind, after asserting that all are explained."""
    random = Random(seed)
    by_kind = defaultdict(list)
    for path in paths:
        text = path.read_text(encoding="utf-8")
        for slip in slips_of(text, random):
            by_kind[slip.kind].append((path, text, slip))
    share = -(-total // len(by_kind))
    chosen = [case for cases in by_kind.values() for case in random.sample(cases, min(share, len(cases)))]
    found = [outcome_of(*case) for case in chosen]
    unexplained = [
        f"{path.name}:{text.count(chr(10), 0, slip.span.start) + 1}: {slip}"
        for (path, text, slip), outcome in zip(chosen, found, strict=True)
        if outcome == UNEXPLAINED
    ]
    assert not unexplained, "\n".join(unexplained)
    return Counter(found)


if __name__ == "__main__":
    for name, number in outcomes([*SHIPPED, *map(Path, sys.argv[2:])], int(sys.argv[1])).most_common():
        print(number, name)
