"""Tests domain sizes, name resolution, and the mapping of offsets across edits."""

import re
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from dscheck.base.source import SourceFile, Span
from dscheck.editors.lsp.document import Document, analyse_document
from dscheck.editors.lsp.hover import size_as_text
from dscheck.editors.lsp.names import name_at
from dscheck.language import syntax
from dscheck.language.block_options import NETWORK_OPTIONS
from dscheck.language.keywords import WORDS
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.intervals import domain_size
from dscheck.model_checking.model.domains import members

# Words that are keywords only as the value of a setting.
SETTING_VALUES = {"inf", "every", "unlimited", *(word for option in NETWORK_OPTIONS.values() for word in option.words)}

SMALL = st.one_of(
    st.just(domains.Bool()),
    st.builds(lambda low, size: domains.Int(low, low + size), st.integers(-3, 3), st.integers(0, 2)),
    st.builds(domains.Enum, st.sampled_from([("a",), ("a", "b"), ("a", "b", "c")])),
    st.builds(domains.Id, st.just("Node"), st.integers(1, 3)),
)
DOMAINS = st.recursive(
    SMALL,
    lambda inner: st.one_of(
        st.builds(domains.Optional, inner),
        st.builds(domains.Set, SMALL),
        st.builds(domains.Map, SMALL, SMALL),
        st.builds(domains.List, SMALL, st.integers(0, 3)),
        st.builds(lambda *items: domains.Tuple(items), inner, SMALL),
        st.builds(lambda a, b: domains.Record("R", (("a", a), ("b", b))), inner, SMALL),
    ),
    max_leaves=3,
)


@pytest.mark.second_tier
@settings(max_examples=200, deadline=None)
@given(DOMAINS)
def test_domain_size_matches_enumeration(domain):
    assert domain_size(domain) == sum(1 for _ in members(domain))


def test_unbounded_and_huge_domain_sizes():
    assert domain_size(domains.Set(domains.Stamp())) is None
    assert domain_size(domains.Map(domains.Id("Node", 2), domains.Vector("Node", 2))) is None
    assert domain_size(domains.List(domains.Bool(), None)) is None
    assert size_as_text(None) == "unbounded"
    assert size_as_text(1) == "1 value"
    assert size_as_text(1234) == "1,234 values"
    assert size_as_text(domain_size(domains.Set(domains.Int(0, 199)))) == "about 10^60 values"


TEXT = """\
protocol P

process A:
    var first: bool = false
    var second: bool = false

final: A.first and A.second
"""


@pytest.mark.second_tier
@settings(deadline=None)
@given(start=st.integers(0, len(TEXT)), length=st.integers(0, 12), new=st.text("ab (\n", max_size=8))
def test_offset_outside_an_edit_is_mapped(start, length, new):
    changed = TEXT[:start] + new + TEXT[start + length :]
    parsed = analyse_document(SourceFile("spec", TEXT)).parsed
    assert parsed is not None
    document = Document(SourceFile("spec", changed), (), parsed)
    for offset in range(len(changed) + 1):
        place = document.to_parsed(offset)
        if offset <= start or offset >= start + len(new):
            assert place is not None
        if place is not None:
            assert TEXT[:place] == changed[:offset] or TEXT[place:] == changed[offset:]
    kept = document.to_current(Span(0, start))
    assert kept == Span(0, start)


def test_comments_strings_and_numbers_contain_no_names():
    text = 'protocol P "first"\n\nprocess A:\n    var first: 0..3 = 3 # first\n\nfinal: A.first == 3\n'
    parsed = analyse_document(SourceFile("spec", text)).parsed
    assert parsed is not None
    assert name_at(parsed, text.index('first"')) is None
    assert name_at(parsed, text.index("# first") + 3) is None
    assert name_at(parsed, text.index("= 3") + 2) is None
    assert name_at(parsed, text.index("A.first") + 3).declared == Span(text.index("first:"), text.index(": 0"))


TIMERS = """protocol P
const WAIT = 5
process A[2]:
    timer watch[A]
    action begin(peer in A):
        start watch[peer] for WAIT
    action end(other in A):
        stop watch[other]
"""


@pytest.mark.parametrize("name", ["WAIT", "peer", "other", "watch"])
def test_names_in_start_and_stop_resolve_to_their_declarations(name):
    parsed = analyse_document(SourceFile("p.dsc", TIMERS)).parsed
    assert name_at(parsed, TIMERS.rindex(name)).declared.start == TIMERS.index(name)


@pytest.mark.slow
@pytest.mark.parametrize(
    "path", sorted((Path(__file__).parents[3] / "specs").glob("*.dsc")), ids=lambda path: path.stem
)
def test_every_name_of_an_example_is_declared_somewhere(path):
    unknown = []
    source = SourceFile.read(path)
    parsed = analyse_document(source).parsed
    assert parsed is not None
    seen = set()
    for node in walk(parsed.spec):
        if isinstance(node, syntax.Check | syntax.Member | syntax.Declaration):
            seen = set()  # resolve each name once per spec, for speed
        if isinstance(node, syntax.Linearizable) and isinstance(node.target, syntax.Name):
            seen.add(node.target.name)  # A built-in sequential object has no declaration.
        if isinstance(node, syntax.Refines):  # A mapping may use the enum values of the other spec.
            other = path.with_name(node.target.value).read_text("utf-8")
            seen |= set(re.findall(r"\w+", " ".join(re.findall(r"\w+(?: \| \w+)+", other))))
        if isinstance(node, syntax.Name) and node.name not in WORDS | SETTING_VALUES | seen:
            seen.add(node.name)
            named = name_at(parsed, node.span.start)
            if named is None or (named.declared is None and named.kind != "built-in"):
                line, column = source.position(node.span.start)
                unknown.append(f"{path.name}:{line}:{column} {node.name}")
            elif named.declared is not None:
                assert source.slice(named.declared) == node.name
    assert not unknown
