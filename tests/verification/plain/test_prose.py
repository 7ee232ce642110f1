"""What dscheck suggests for a log of sentences leads to the right verdict."""

import shlex
from pathlib import Path

import pytest

from dscheck.cli.verify import parse_options
from dscheck.verification.runner.verification import verify

HEALTHY = [(1, "Acquired"), (1, "Released"), (2, "Acquired"), (2, "Released")]
FAULTY = [(1, "Acquired"), (2, "Acquired"), (1, "Released"), (2, "Released")]
TWINS = pytest.mark.parametrize(
    ("steps", "outcome"), [(HEALTHY, "accepted"), (FAULTY, "rejected")], ids=["healthy", "faulty"]
)


@pytest.fixture(autouse=True)
def _in_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(*parts):
    """Write the steps of each part in its wording, a second apart."""
    texts = [wording.format(node=f"worker-{node}", verb=verb) for wording, steps in parts for node, verb in steps]
    lines = (f"2027-01-03 10:00:{second:02},120 INFO {text}\n" for second, text in enumerate(texts))
    Path("app.log").write_text("".join(lines), "utf-8")


def verified(*options):
    return verify(["app.log"], parse_options(["app.log", *options]))


def followed(report):
    """Save the suggested rule file, if there is one, and run the suggested command."""
    lines = report.errors[0].help if report.errors else f"{report.traces[0].suggestion}\n{report.traces[0].command}"
    *advice, command = lines.split("\n")
    arguments = shlex.split(command)[3:]
    if "--rules" in arguments:
        declarations = "".join(f"{line}\n" for line in advice if line.startswith("event "))
        Path(arguments[arguments.index("--rules") + 1]).write_text(declarations, "utf-8")
    return verified(*arguments)


@TWINS
@pytest.mark.parametrize(
    "wording",
    [
        "[{node}] {verb} lock 'db-migrate'",
        '[{node}] {verb} lock "db-migrate"',
        "{node}: {verb} lock job-7.",
        "[{node}] {verb} lock jobs",
        "[{node}] {verb} lock",
        "{verb} lock 'db-migrate' worker={node}",
        "{verb} lock 'db-migrate' cook={node}",
    ],
)
def test_the_suggestion_gives_the_verdict(wording, steps, outcome):
    write((wording, steps))
    assert followed(verified()).outcome == outcome


@TWINS
def test_the_suggestion_covers_a_second_lock(steps, outcome):
    write(("[{node}] {verb} lock 'first'", HEALTHY), ("[{node}] {verb} lock 'second'", steps))
    assert followed(verified()).outcome == outcome


@TWINS
def test_stated_sentences_get_their_node_from_the_logger(steps, outcome):
    write(("[{node}] {verb} lock 'x'", steps))
    report = verified("--word", "Acquired lock 'x'=acquire", "--word", "Released lock 'x'=release")
    assert followed(report).outcome == outcome


@pytest.mark.parametrize("wording", ["{verb} lock 'db-migrate'", "{verb} lock jobs"])
def test_no_command_is_suggested_without_a_node(wording):
    write((wording, FAULTY))
    report = verified()
    assert report.exit_code() == 2
    assert not any("dscheck verify" in error.help for error in report.errors)


@pytest.mark.parametrize(
    ("wording", "alternative"),
    [("[{node}] {verb} lock jobs", "Released lock jobs"), ("node={node} {verb} lock jobs", "--rules")],
)
def test_an_unknown_word_is_refused_with_an_alternative(wording, alternative):
    write((wording, HEALTHY))
    (error,) = verified("--word", "Taken=acquire").errors
    assert alternative in error.help
