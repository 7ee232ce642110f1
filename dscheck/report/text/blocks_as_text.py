"""Text rendering of schedule and timing block results: each claim with its value, explanation and diagrams."""

import re
from collections.abc import Iterator
from dataclasses import replace

from dscheck.base.wording import counted
from dscheck.report.text.columns import WIDTH, display_width, flow, pad, printable, sentence_lines
from dscheck.report.text.decimal_times import beside_fractions, with_decimals
from dscheck.report.text.spacetime_as_text import diagram_as_text
from dscheck.report.text.status import ANSWERED, KEY, LEFT, Line, TextOptions, duration, keyed, label, remarks
from dscheck.report.text.style import Role, Style
from dscheck.results.spacetime import Diagram, DiagramCut
from dscheck.results.verdict import BlockResult, ClaimResult, FileResult, Outcome

_MAX_CLAIM_WIDTH = 52
_MAX_TIME_LINES = 2
_ALWAYS, _NOT_ALWAYS = "always", "not always"
_VERDICTS = frozenset({"possible", "impossible", _ALWAYS, _NOT_ALWAYS})


def block_lines(file: FileResult, block: BlockResult, options: TextOptions) -> Iterator[Line]:
    """Yield the lines for each claim, followed by the block's notes and statistics."""
    if block.met is False or (block.met is None and not block.doubt):  # A doubt is listed below.
        reason = _with_decimals(block.reason)
        yield from ((None, line) for line in sentence_lines(reason, WIDTH - LEFT))
    column = min(_MAX_CLAIM_WIDTH, max((display_width(printable(claim.text)) for claim in block.claims), default=0))
    for claim in block.claims:
        yield from _claim(file, block, claim, column, full=options.shows_met)
    if block.diagram is not None and (options.shows_met or block.met is not True):
        for cut in block.diagram.cuts:
            yield from keyed("cut", sentence_lines(_cut_text(cut), WIDTH - LEFT - KEY))
    yield from _how_to_require(block)
    yield from remarks(file, block, options)
    yield "dim", ", ".join([*_counted(block), duration(block.seconds)])


def _cut_text(cut: DiagramCut) -> str:
    """Describe a cut, such as `later = [2, 0, 1] is consistent, with m1 in transit`."""
    subject = f"{cut.name} = {list(cut.vector)}"
    if cut.inconsistency:
        return f"{subject} is inconsistent: {cut.inconsistency}"
    return f"{subject} is consistent, with {', '.join(cut.in_transit) or 'no message'} in transit"


def _how_to_require(block: BlockResult) -> Iterator[Line]:
    """Say how a refuted `always` can fail the block, if the block has no `expect` and so passes in any case."""
    refuted = [claim.name for claim in block.claims if claim.value == _NOT_ALWAYS]
    if refuted and label(block) == ANSWERED:
        advice = f"an answer never fails the block. To require this one, add `expect {printable(refuted[0])}`"
        yield from keyed("note", sentence_lines(advice, WIDTH - LEFT - KEY))


def block_summary(block: BlockResult) -> list[str]:
    """Return the phrases of the short form: each answer, the number of claims that hold, and what was examined."""
    answers = [one for one in block.claims if _key_of(one)[0] == "answer" or (one.kind == "solve" and one.value)]
    phrases = [_value_text(claim) + (f" ({_with_decimals(claim.note)})" if claim.note else "") for claim in answers]
    if held := len(block.claims) - len(answers):
        phrases.append("1 claim holds" if held == 1 else f"{held:,} claims hold")
    return [*filter(None, phrases), *_counted(block)] or [str(block.kind)]


def _counted(block: BlockResult) -> Iterator[str]:
    """Format `{"events": 7}` as `7 events`."""
    for plural, number in block.counted.items():
        yield counted(number, plural.removesuffix("s"))


# --- Claims ---


def _claim(file: FileResult, block: BlockResult, claim: ClaimResult, column: int, *, full: bool) -> Iterator[Line]:
    """Yield a claim's source text with its result beside it and its explanation below."""
    key, role = _key_of(claim)
    room = WIDTH - LEFT - KEY
    note = "" if claim.note == block.reason else _with_decimals(claim.note)
    result_text = "; ".join(filter(None, (_value_text(claim), note)))
    location = f"{printable(file.path)}:{claim.line}" if claim.met is not True and claim.line else ""
    text = sentence_lines(claim.text, room) or [""]
    more = list[str]()
    width = max(column, display_width(text[0]))
    if result_text and len(text) == 1 and width + 2 + display_width(result_text) <= room:
        text = [pad(text[0], width) + "  " + result_text]
    elif result_text:
        more = sentence_lines(result_text, room - 2)
    if location:
        gap = room - display_width(text[-1]) - display_width(location)
        if gap >= 2:
            text[-1] += " " * gap + location
        else:
            more.append(location)
    lines = [*text, *(f"  {line}" for line in more)]
    if claim.kind == "query" and claim.diagrams and not (full or claim.met is not True):
        lines += [f"  {line}" for line in _times(claim.diagrams[0], room - 2)]
    yield from keyed(key, lines, role)
    for _, line in keyed("", _reasons(file, claim)):
        yield None, line


def _key_of(claim: ClaimResult) -> tuple[str, Role | None]:
    if claim.met is None or claim.outcome is Outcome.UNKNOWN:
        return "unknown", "unsure"
    if not claim.met:
        return "violated", "bad"
    return ("answer" if claim.kind in {"query", "ask"} else "holds"), None


def _value_text(claim: ClaimResult) -> str:
    """Format a claim's value, with its name if it has one: `worst = 614/99 ≈ 6.202`, `L(c) = 3` or `late: possible`."""
    value = printable(claim.value)
    if not value:
        return ""
    name = claim.name
    if claim.kind == "ask":
        name = re.sub(r"\?\s*==|==\s*\?", "", claim.text.removeprefix("expect")).strip()
    is_verdict = value in _VERDICTS or re.search("[<>=]|^for ", value)  # `x = 1 <= y` would mislead.
    value = beside_fractions(value)
    return f"{printable(name)}{':' if is_verdict else ' ='} {value}" if name else value


def _with_decimals(sentence: str) -> str:
    """Add decimals to the fractions of a sentence, except in its quotations of the source."""
    parts = printable(sentence).split("`")
    parts[::2] = map(beside_fractions, parts[::2])
    return "`".join(parts)


def _times(diagram: Diagram, room: int) -> list[str]:
    """Format the event times on at most two lines: `at ask 0, got 16, back 20`."""
    items = [printable(f"{event.name} {event.time}") for event in with_decimals(diagram).events if event.time]
    if not items:
        return []
    lines = flow(items, room - 3)
    if len(lines) > _MAX_TIME_LINES:
        lines = [*lines[:_MAX_TIME_LINES], "… (-v draws them all)"]
    return [("at " if number == 0 else "   ") + line for number, line in enumerate(lines)]


def _reasons(file: FileResult, claim: ClaimResult) -> list[str]:
    """List the lines of the unsatisfiable core with their source locations."""
    if not claim.reasons:
        return []
    if claim.kind == "given":
        lines = ["  these contradict each other"]
    else:
        lines = ["  follows from" if claim.value == _ALWAYS else "  excluded by"]
    locations = [f"{printable(file.path)}:{reason.line}" for reason in claim.reasons]
    room = WIDTH - LEFT - KEY - 6 - max(map(display_width, locations))
    texts = [sentence_lines(reason.text, room) or [""] for reason in claim.reasons]
    column = min(_MAX_CLAIM_WIDTH, max(display_width(text[-1]) for text in texts))
    for text, location in zip(texts, locations, strict=True):
        lines += [f"    {line}" for line in text[:-1]]
        lines.append(f"    {pad(text[-1], column)}  {location}")
    return lines


# --- Diagrams ---


def block_diagrams(block: BlockResult, options: TextOptions, style: Style) -> Iterator[str]:
    """Yield the diagrams of the block and its claims. Those that are met are drawn only on request."""
    drawn: list[Diagram] = []
    if block.diagram is not None and (options.shows_met or block.met is not True):
        drawn.append(block.diagram)
    for claim in block.claims:
        if options.shows_met or claim.met is not True:
            drawn += claim.diagrams
    for number, diagram in enumerate(drawn):
        if diagram not in drawn[:number]:
            yield diagram_as_text(replace(diagram, title=_with_decimals(diagram.title)), style=style)
