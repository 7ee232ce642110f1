"""Tests that every error code has a page, and that only the page's wrong examples produce the code."""

import re

import pytest

from tests.support.fixtures.error_pages import PACKAGE, codes_of, examples

PAGES = sorted((PACKAGE / "language" / "errors").glob("DS0[1-47]*.md"))
# Nothing reports these codes, but `dscheck explain` answers for every code that a saved report can hold.
RETIRED = {"DS0313"}


@pytest.mark.second_tier
def test_wrong_examples_give_exactly_their_code() -> None:
    for page in PAGES:
        wrong = examples(page, "wrong")
        assert bool(wrong) == (page.stem not in RETIRED), page.stem
        for text in wrong:
            assert codes_of(text) == [page.stem]


@pytest.mark.second_tier
def test_correct_examples_give_no_diagnostics() -> None:
    for page in PAGES:
        right = examples(page, "right")
        assert right, page.stem
        # Syntax examples are fragments, so their warnings are ignored.
        for text in right:
            assert codes_of(text, warnings=not page.stem.startswith("DS01")) == [], page.stem


def test_each_page_has_a_title_and_a_reason() -> None:
    for page in PAGES:
        lines = page.read_text(encoding="utf-8").splitlines()
        assert lines[0].startswith(f"# {page.stem} · ")
        assert lines[0] == lines[0].rstrip(".")
        reason = "\n".join(lines[1:]).split("```")[0].strip()
        assert len(reason) > 40, page.stem


@pytest.mark.second_tier
def test_pages_and_codes_are_the_same() -> None:
    used = {
        code
        for file in PACKAGE.rglob("*.py")
        for code in re.findall(r"\"(DS0[1-47]\d\d)\"", file.read_text(encoding="utf-8"))
    }
    assert not used & RETIRED
    assert {page.stem for page in PAGES} == used | RETIRED
