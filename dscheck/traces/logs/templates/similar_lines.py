"""Searches a long log for the lines that share a word with the templates that match nothing, in one scan for all."""

import re
from collections.abc import Iterable

from dscheck.language.rules.templates import HOLE
from dscheck.traces.logs.go_tests.output import GoOutput
from dscheck.traces.logs.syntax.files.sources import open_source
from dscheck.traces.logs.syntax.shapes import VARYING
from dscheck.traces.logs.templates.extraction import MAX_EXAMPLES

_MAX_WORDS = 3  # of a template, to look for similar lines by
_MAX_SEARCHED = 500_000  # lines of a file
_VARYING_BYTES = bytes(VARYING)


def similar_lines(file: str, templates: Iterable[str]) -> dict[str, list[str]]:
    """Return for each template a line of each shape that has one of its longest words."""
    patterns = {template: _words_of(template) for template in templates}
    found: dict[str, dict[bytes, bytes]] = {template: {} for template in patterns}
    for block in GoOutput(()).printed(open_source(file).line_blocks()):
        if block.first_line > _MAX_SEARCHED:
            break
        shapes = block.data.translate(None, _VARYING_BYTES).split(b"\n")
        examples = dict(zip(shapes, block.data.split(b"\n"), strict=True))
        for template, pattern in patterns.items():
            own = found[template]
            for shape, line in examples.items():
                if len(own) >= 2 * MAX_EXAMPLES:
                    break
                if shape not in own and pattern.search(line):
                    own[shape] = line
    return {template: [line.decode() for line in own.values()] for template, own in found.items()}


def _words_of(template: str) -> re.Pattern[bytes]:
    words = sorted(re.findall(r"[A-Za-z]+", HOLE.sub(" ", template)), key=len)[-_MAX_WORDS:]
    return re.compile("|".join(words).encode())
