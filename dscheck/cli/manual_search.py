"""The search of `dscheck docs WORDS`: ranks the sections of the installed manual by how well they match a query.

A reader rarely guesses our phrase: "network partition" is explained under "Partitions", whose text mentions the network
elsewhere. So each word counts by itself, and a rare word counts more than a common one. The weights of words and of
their repetitions are those of BM25 (Robertson and Zaragoza, The Probabilistic Relevance Framework, 2009).

Many sections mention a concept, but one explains it. That one has the term in its heading or in *italics*, or other
pages link the term to it, as the glossary does. So these places earn a bonus.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Sequence
from math import log
from typing import NamedTuple

from dscheck.cli import manual

# What a word earns where it occurs. Mentions in the text earn less than 1, so a heading comes first.
_IN_HEADING = 2.0
_IN_TERM = 1.0
_IN_PAGE_TITLE = 0.5
_IN_PHRASE = 1.0  # The words are adjacent and in order.
_LOOKUP_PAGE_WEIGHT = 0.5
_SATURATION = 1.2  # k1 of BM25
_LENGTH_WEIGHT = 0.5  # b of BM25

# These list names, or are about other tools. They mention most terms without explaining them.
_LOOKUP_PAGES = frozenset({"api-reference", "commands", "error-codes", "catalogue", "comparison"})
_LINK_TARGET = re.compile(r"\]\([^)\s]+\)")
_LINK = re.compile(r"\[(?P<text>[^\[\]]+)\]\((?:[\w./-]*/)?(?:(?P<page>[\w-]+)\.md)?(?:#(?P<anchor>[\w-]+))?\)")
_ITALICS = re.compile(r"(?<![*\w])\*(\w[^*`\n]*)\*(?![*\w])")
_WORD = re.compile(r"[^\W_]+")
_ENDING = re.compile(r"(?<=\w{3})(ies|ing|ed|es|(?<!s)s|e|y)$")
_FILLERS = frozenset({"a", "an", "and", "do", "how", "i", "in", "is", "my", "of", "the", "to", "what", "with"})


class Results(NamedTuple):
    """The sections that have any word of a query, best first, and the words that none has."""

    sections: list[manual.Section]
    absent_words: list[str]


class _Entry(NamedTuple):
    """A section as the search sees it. Each word is reduced to its *stem*, without an ending such as "s" or "ing".

    Attributes:
        terms: Its phrases in italics, and the texts of the links to it.
        text: All its words, including the heading and the `terms`, but no subsection.
    """

    section: manual.Section
    page_title: list[str]
    heading: list[str]
    terms: list[list[str]]
    text: list[str]


def search(query: str) -> Results:
    """Search the pages of the manual. Case and endings are ignored, so `partition` finds "Partitions"."""
    entries = _entries()
    if query.startswith("-"):  # An option means something else without its dashes.
        entries = [entry for entry in entries if query.split(maxsplit=1)[0] in entry.section.own_text]
    words = _WORD.findall(query.lower())
    words = [word for word in words if word not in _FILLERS] or words
    phrase = _stems(query)
    stems = Counter(stem for entry in entries for stem in entry.text)
    by_word = {word: _scores(entries, _completed(_stem(word), stems), phrase) for word in words}
    totals: defaultdict[int, float] = defaultdict(float)
    matched: Counter[int] = Counter()
    for scores in by_word.values():
        matched.update(scores.keys())
        for position, score in scores.items():
            totals[position] += score
    # A section that lacks some of the words loses in proportion.
    ranked = sorted(totals, key=lambda position: (-totals[position] * matched[position], position))
    absent = [word for word, scores in by_word.items() if not scores]
    return Results([entries[position].section for position in ranked], absent)


def _entries() -> list[_Entry]:
    folder = manual.manual_folder()
    # The changelog and the benchmarks, which are outside the folder, explain nothing.
    pages = [page for page in manual.pages() if ".." not in page.path.relative_to(folder).parts]
    sections = [section for page in pages for section in manual.sections(page)]
    links: defaultdict[tuple[str, str], set[str]] = defaultdict(set)
    for section in sections:
        for link in _LINK.finditer(section.own_text):
            links[link["page"] or section.page.name, link["anchor"] or ""].add(link["text"])
    entries = []
    for section in sections:
        page = section.page
        # A link without an anchor leads to the first section of its page.
        linked = links[page.name, section.anchor] | links.pop((page.name, ""), set())
        terms = [_stems(term) for term in (*linked, *_ITALICS.findall(section.own_text))]
        text = _stems(" ".join((_LINK_TARGET.sub("", section.own_text), *sorted(linked))))
        entries.append(_Entry(section, _stems(page.title), _stems(section.heading), terms, text))
    return entries


def _stem(word: str) -> str:
    return _ENDING.sub("", word)


def _completed(stem: str, known: Counter[str]) -> str:
    """Return the stem if the manual has it, or else its commonest completion, so that half a word finds the whole."""
    if stem in known:
        return stem
    return next((other for other, _ in known.most_common() if other.startswith(stem)), stem)


def _stems(text: str) -> list[str]:
    return [_stem(word) for word in _WORD.findall(text.lower())]


def _scores(entries: Sequence[_Entry], stem: str, phrase: Sequence[str]) -> dict[int, float]:
    """Return what one word of a query earns in each entry that has it, by the entry's position."""
    counts = {position: count for position, entry in enumerate(entries) if (count := entry.text.count(stem))}
    if not counts:
        return {}
    rarity = log(1 + (len(entries) - len(counts) + 0.5) / (len(counts) + 0.5))
    mean_length = sum(len(entry.text) for entry in entries) / len(entries)
    scores = {}
    for position, count in counts.items():
        entry = entries[position]
        length = 1 - _LENGTH_WEIGHT + _LENGTH_WEIGHT * len(entry.text) / mean_length
        score = count / (count + _SATURATION * length)
        if stem in entry.heading:
            score += _IN_HEADING * _fit(entry.heading, phrase)
        score += _IN_TERM * max((_fit(term, phrase) for term in entry.terms if stem in term), default=0)
        if stem in entry.page_title:
            score += _IN_PAGE_TITLE
        if len(phrase) > 1 and f" {' '.join(phrase)} " in f" {' '.join(entry.text)} ":
            score += _IN_PHRASE
        if entry.section.page.name in _LOOKUP_PAGES:
            score *= _LOOKUP_PAGE_WEIGHT
        scores[position] = rarity * score
    return scores


def _fit(title: Sequence[str], phrase: Sequence[str]) -> float:
    """Return 1 if a heading or term has only words of the query, and less, down to a half, the more others it has."""
    return (1 + sum(word in phrase for word in title) / len(title)) / 2
