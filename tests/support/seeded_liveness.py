"""Seed liveness and reachability bugs at random into the shipped specs, for a blind evaluation of the explanations.

    python -m tests.support.seeded_liveness SEED COUNT            prints the reports, without the mutations
    python -m tests.support.seeded_liveness SEED COUNT --reveal   prints only the mutations

Write down a diagnosis of each report before revealing. `seeded_liveness.toml` records the rounds so far.
"""

import json
import re
import sys
from random import Random

import dscheck
from dscheck.property_kinds import KINDS as PROPERTY_KINDS
from dscheck.property_kinds import Claim
from tests.support.seeded_specs import SPECS

COUNTS = SPECS.parent / "tests" / "specs" / "counts"
LIVENESS_KINDS = {name for name, kind in PROPERTY_KINDS.items() if kind.claim is Claim.LIVENESS}
KINDS = {"liveness": LIVENESS_KINDS, "reachability": {"reachable"}}
MAX_STATES = 20_000
MAX_ATTEMPTS = 200  # Per bug.
OPERATORS = [
    (r"(?<=  )send .*", "pass"),
    (r"(?<=  )(start|stop) \w+$", "pass"),
    (r"(?<=  )[\w.\[\]]+ [-+]?= .*", "pass"),
    (r"(strong )?fair (?=action)", ""),
    (r"to (others|all)\b", "to self"),
    (r" == ", " != "),
    (r" != ", " == "),
    (r" >= ", " > "),
    (r" <= ", " < "),
    (r" > ", " < "),
    (r" < ", " > "),
    (r" or ", " and "),
    (r"\bnot ", ""),
    (r"\btrue\b", "false"),
    (r"\bfalse\b", "true"),
    (r" \+ 1\b", " + 2"),
    (r" [-+] 1\b", ""),
    (r"(?<= on )[^:]+?(?= [A-Z][a-z]\w*[(: ])", r"\g<0> + 1"),
]


def small_checks(spec):
    """Return the checks of a spec that hold and have few states."""
    counts = json.loads((COUNTS / f"{spec}.json").read_text("utf-8"))
    return [name for name, row in counts.items() if row["outcome"] == "holds" and 0 < row.get("states", 0) < MAX_STATES]


def mutations(text):
    """Yield every mutation of a statement or header inside a process, as the old and the new line with its number."""
    in_process = False
    for number, line in enumerate(text.splitlines(), start=1):
        in_process = line.startswith("process ") or (in_process and not line[:1].isalpha())
        code = line.partition("#")[0].rstrip()
        if in_process and code.startswith(" ") and not re.match(r" +(\w+ )*(var|timer) ", code):
            for pattern, replacement in OPERATORS:
                for match in re.finditer(pattern, code):
                    yield number, code, code[: match.start()] + match.expand(replacement) + code[match.end() :]


def report_of(spec, check, number, wrong):
    """Check a spec with one line replaced. Return the kinds of the violated properties and the text report."""
    lines = (SPECS / f"{spec}.dsc").read_text("utf-8").splitlines()
    lines[number - 1] = wrong
    report = dscheck.check_text(
        "\n".join(lines) + "\n", checks=check, max_states=2 * MAX_STATES, workers=1, timeout=600
    )
    if not report.checks or report.checks[0].met is not False:
        return set(), ""
    (result,) = report.checks
    return {prop.kind for prop in result.properties if prop.outcome == "violated"}, str(report)


def draw(seed, count, skipped=()):
    """Yield bugs that violate a liveness or a reachability property, in turn, and no safety property.

    Each is in a different spec, and none is in a `skipped` one. Fewer than `count` are drawn if the specs run out.
    """
    random = Random(seed)
    texts = {path.stem: path.read_text("utf-8") for path in sorted(SPECS.glob("*.dsc"))}
    used = []
    for _ in range(MAX_ATTEMPTS * count):
        if len(used) == count:
            return
        kind = list(KINDS)[len(used) % 2]
        keywords = "reachable" if kind == "reachability" else "progress|eventually|always"
        spec = random.choice([name for name, text in texts.items() if re.search(f"^({keywords}) ", text, re.MULTILINE)])
        checks = small_checks(spec)
        candidates = list(mutations(texts[spec]))
        if spec in used or spec in skipped or not checks or not candidates:
            continue
        check = random.choice(checks)
        number, line, wrong = random.choice(candidates)
        violated, report = report_of(spec, check, number, wrong)
        if violated & KINDS[kind] and violated <= {"reachable", "tight", *LIVENESS_KINDS}:
            used.append(spec)
            yield {"spec": spec, "check": check, "number": number, "line": line, "wrong": wrong}, report


if __name__ == "__main__":
    for position, (bug, report) in enumerate(draw(int(sys.argv[1]), int(sys.argv[2])), start=1):
        print(json.dumps(bug) if "--reveal" in sys.argv else f"=== {position}: {bug['spec']}\n{report}\n", flush=True)
