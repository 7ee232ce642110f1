"""Explorer links of format 1 into checks whose steps have other numbers in later formats."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

import dscheck
from dscheck.base.diagnostics import UserError
from dscheck.base.source import SourceFile
from dscheck.explorer.position import Position
from dscheck.model_checking.verdicts.next_command import link_in
from dscheck.results.links import parse_link

pytestmark = pytest.mark.second_tier

HERE = Path(__file__).parent
SAVED = json.loads((HERE / "released" / "renumbered_links.json").read_text("utf-8"))


def opened(saved, link):
    return Position(SourceFile.read(HERE.parents[1] / saved["spec"]), link)


def labels(position):
    for step in position.run.steps:
        rule = position.system.rules[step.rule]
        if rule.kind != "fade":
            yield " ".join([rule.name, *(repr(b.value) for b in step.bindings if b.shown or b.name == "self")])


@pytest.mark.parametrize("saved", SAVED, ids=lambda saved: Path(saved["spec"]).stem)
def test_a_link_of_format_1_shows_its_run_and_is_migrated_once(saved):
    position = opened(saved, parse_link(saved["run"]))
    assert list(labels(position)) == saved["steps"]
    assert position.address.steps != parse_link(saved["run"]).steps
    assert opened(saved, parse_link(str(position.address))).run == position.run


def test_a_link_without_a_checksum_has_format_1():
    link = replace(parse_link(SAVED[0]["run"]), spec="")
    assert list(labels(opened(SAVED[0], link))) == SAVED[0]["steps"]


@pytest.mark.parametrize("move", [(999, 0), (0, 999)])
def test_an_impossible_move_of_format_1_is_refused(move):
    with pytest.raises(UserError, match="step 1 of this run cannot be taken"):
        opened(SAVED[-1], replace(parse_link(SAVED[-1]["run"]), steps=(move,)))


def test_a_link_keeps_its_moves_if_the_formats_agree():
    link = parse_link((HERE / "released" / "run.txt").read_text("utf-8"))
    address = Position(SourceFile.read(HERE / "released" / "centralized_lock.dsc"), link).address
    assert address == replace(link, spec=f"{link.spec}-3")


def test_a_new_link_is_written_and_opened_without_a_migration(monkeypatch):
    monkeypatch.delattr("dscheck.explorer.link_migration.lower")
    path = HERE.parents[1] / "specs" / "lost_update.dsc"
    (run,) = dscheck.check(path, checks="unprotected").checks[0].counterexamples
    position = Position(SourceFile.read(path), parse_link(link_in(run.open_with)))
    assert len(position.run.steps) == run.length
