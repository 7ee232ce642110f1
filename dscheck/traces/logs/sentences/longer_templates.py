"""Writes the template that captures a skipped value, so that a report can propose it.

    P1 pool-0 acquired fork 7        `P{node}...acquired`  ==>  `P{node}...acquired fork {lock}`

Candidates are tried in the order of how little they change. The first is taken that captures the value in every line,
and still captures the rest as before.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import product

from dscheck.language.rules.template_patterns import DISCARD, SKIP
from dscheck.traces.logs.sentences.kept_lines import WORD, KeptLine, Token
from dscheck.traces.logs.sentences.words import BadWord, Word, word_of

_MAX_TRIED = 200  # lines on which a new template is tested, besides the last
_FEW_WORDS = 3  # A template that grows by more is the last resort.
_HOLE_IN_WORD = r"(?:\w[\w.@/#-]*)?\{_\}(?:[.@/#-]*\w+)*"  # `pool-{_}`


def with_capture(words: Sequence[Word], tokens: Mapping[KeptLine, Token], name: str) -> dict[str, str] | None:
    """Return the options `--word` in which some tokens are captured too, or None if no template can do that."""
    options = {}
    for word in words:
        own = [(line, token) for line, token in tokens.items() if line.word is word]
        text: str | None = word.text
        if own:
            tried = [*own[:_MAX_TRIED], own[-1]]
            text = next((one for one in _longer_templates(*own[0], name) if _captures(one, tried)), None)
        if text is None:
            return None
        options[text] = word.meaning.value
    return options


def _longer_templates(line: KeptLine, token: Token, name: str) -> Iterator[str]:
    """Yield the templates that may capture a token of a line, the least changed first."""
    text, hole = line.word.text, f"{{{name}{SKIP * (' ' in token.text)}}}"
    # the punctuation that touches the token, as in `[pool-0]`
    left = re.split(r"[\s\w\0]", line.free_text[: token.start])[-1]
    right = re.split(r"[\s\w\0]", line.free_text[token.end :])[0]

    # The hole replaces a `{_}`, a word with one, or the value itself.
    for place in (re.escape(DISCARD), _HOLE_IN_WORD, rf"(?<![\w{{]){re.escape(token.text)}\b"):
        for found in re.finditer(place, text):
            for part in dict.fromkeys((hole, f"{left}{hole}{right}")):
                yield text[: found.start()] + part + text[found.end() :]
    if line.match is None:
        return

    # The template grows at one end until it reaches the token.
    adjoining = []
    if token.start >= line.match.end():
        adjoining.append(f"{text}{_masked(line.text[line.match.end() : token.start])}{hole}{right.rstrip('.')}")
    elif token.end <= (start := _start_of_match(line)):
        adjoining.append(f"{left}{hole}{_masked(line.text[token.end : start])}{text}")
    yield from (one for one in adjoining if one.count(" ") - text.count(" ") <= _FEW_WORDS)
    yield from _with_skips(line, token, hole)
    yield from adjoining


def _with_skips(line: KeptLine, token: Token, hole: str) -> Iterator[str]:
    """Yield the templates that have the hole, with a few words around it, in a `...` or beyond a new one."""
    text = line.word.text
    before = line.text[: token.start].split(" ")
    after = line.text[token.end :].split(" ")
    gaps = [found.start() for found in re.finditer(r"\.\.\.(?!\})", text)]
    for words_before, words_after in sorted(product(range(4), range(3)), key=lambda counts: (sum(counts), counts[1])):
        part = f"{_masked(' '.join(before[-words_before - 1 :]))}{hole}{_masked(' '.join(after[: words_after + 1]))}"
        for at, (opening, closing) in product(gaps, product((SKIP, " "), (SKIP, " "))):
            yield f"{text[:at].rstrip()}{opening}{part}{closing}{text[at + len(SKIP) :].lstrip()}"
        if part != hole:
            yield from (f"{text}{SKIP}{part}", f"{part}{SKIP}{text}")
    yield from (f"{text[:at]}{hole}{SKIP}{text[at + len(SKIP) :]}" for at in gaps)


def _start_of_match(line: KeptLine) -> int:
    """Return where the first part of the template is. One with `...` matches from the start of the line."""
    assert line.match is not None
    first = line.word.template.words[:1]
    starts = [start for start, _ in line.match.regs[1:]] + [line.text.find(word) for word in first]
    return line.match.start() or line.text.rfind(" ", 0, min(starts, default=0)) + 1


def _masked(text: str) -> str:
    """Replace each word that has a digit by `{_}`, since it probably varies."""
    return WORD.sub(lambda word: DISCARD if any(map(str.isdigit, word[0])) else word[0], text)


def _captures(text: str, tokens: Sequence[tuple[KeptLine, Token]]) -> bool:
    """Return whether a template captures in each line what the present one does, and also the token."""
    try:
        template = word_of(text, tokens[0][0].word.meaning).template
    except BadWord:
        return False
    for line, token in tokens:
        match = template.exact.search(line.text)
        if not (match and line.match) or sorted(match.regs[1:]) != sorted((*line.match.regs[1:], token[1:])):
            return False
    return text.isprintable()
