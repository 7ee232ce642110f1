"""`dscheck docs`, and the places that lead to it."""

import re
import sys

import click
import pytest

from dscheck.cli.commands import run
from tests.support.fixtures.manual import MANUAL, ROOT

SKILL = ROOT / "dscheck" / ".agents" / "skills" / "dscheck" / "SKILL.md"


def listed_pages(capsys):
    assert run(["docs"]) == 0
    return re.findall(r"^  (\S+)", capsys.readouterr().out, re.MULTILINE)


def test_every_page_is_listed_once(capsys):
    names = listed_pages(capsys)
    assert len(names) == len(set(names))
    assert {page.stem for page in MANUAL} - set(names) == {"index"}


@pytest.mark.parametrize(
    ("name", "file"),
    [
        ("tutorial", "docs/start/tutorial.md"),
        ("docs/start/tutorial.md", "docs/start/tutorial.md"),
        ("real-time.md#units", "docs/specs/real-time.md"),
        ("Quick_Reference", "docs/start/quick-reference.md"),
        ("changelog", "CHANGELOG.md"),
        ("../bench/README.md#sweeps", "bench/README.md"),
        ("bench/README.md#largest-sizes", "bench/README.md"),
    ],
)
def test_page_is_found_by_name_or_link(name, file, capsys):
    assert run(["docs", name]) == 0
    assert capsys.readouterr().out == (ROOT / file).read_text("utf-8")


@pytest.mark.parametrize(
    ("name", "remedy"),
    [
        ("tutoral", "`tutorial`"),
        ("fairness", "`liveness`"),
        ("", "`dscheck docs`"),
        ("../LICENSE", "help"),
        ("../dscheck/language/errors/DS0101.md", "`dscheck explain DS0101`"),
    ],
)
def test_unknown_page_fails_with_a_remedy(name, remedy, capsys):
    assert run(["docs", name]) == 2
    assert remedy in capsys.readouterr().err


def test_terminal_gets_a_pager(monkeypatch, capsys):
    paged = []
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    monkeypatch.setattr(click, "echo_via_pager", paged.append)
    assert run(["docs", "faults"]) == 0
    assert paged == [(ROOT / "docs" / "specs" / "faults.md").read_text("utf-8")]
    assert not capsys.readouterr().out


def test_references_name_existing_pages(capsys):
    patterns = ("dscheck/**/*.py", "specs/**/*.dsc", "specs/*.md", "traces/**/*.md", "docs/**/*.md", "*.md")
    files = [SKILL, *(file for pattern in patterns for file in ROOT.glob(pattern))]
    named = {name for file in files for name in re.findall(r"dscheck docs ([a-z][a-z-]*)", file.read_text("utf-8"))}
    assert {"tutorial", "validate-logs"} <= named <= set(listed_pages(capsys))


def test_skill_has_the_front_matter_of_the_agent_skills_format():
    yaml = pytest.importorskip("yaml")
    before, front_matter, _ = SKILL.read_text("utf-8").split("---\n")
    fields = yaml.safe_load(front_matter)
    assert not before
    assert fields["name"] == SKILL.parent.name
    assert 0 < len(fields["description"]) <= 1024
