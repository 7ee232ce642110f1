"""The file of `-o` shows the result of the latest check, whether or not there is something to draw."""

import re

import pytest

from dscheck.base.diagnostics import UserError
from dscheck.cli.commands import run

SPEC = """protocol Gate
const OPEN = false
process Guest:
    var waited: bool = false
    var inside: bool = false
    action wait when not waited: waited = true
    action enter when OPEN and waited: inside = true
invariant outside: not Guest.inside
invariant patient: Guest.inside implies Guest.waited
final: true
check known_bug: OPEN = true, only = {outside} expect violates outside
check vacuous: only = {patient} expect holds
check no_bug: OPEN = true, only = {patient} expect violates patient
check new_bug: OPEN = true, only = {outside} expect holds
check fine: OPEN = true, only = {patient} expect holds
"""


@pytest.fixture
def written(tmp_path):
    """Return a function that runs some checks with `-o`, and returns the exit code and the text of that file."""
    (tmp_path / "gate.dsc").write_text(SPEC, "utf-8")

    def written(name, *checks, options=()):
        selected = [word for check in checks for word in ("--check", check)]
        code = run(
            ["check", str(tmp_path / "gate.dsc"), *selected, "--workers=1", *options, "-o", str(tmp_path / name)]
        )
        return code, (tmp_path / name).read_text("utf-8") if (tmp_path / name).exists() else None

    return written


@pytest.mark.second_tier
def test_page_lists_every_check_from_the_worst_on(written):
    _, page = written("page.html")
    verdicts = re.findall(r"<summary><b class=\S+>([A-Z ]+)</b> <b>(\w+)", page)
    assert [name for _, name in verdicts] == ["no_bug", "new_bug", "vacuous", "known_bug", "fine"]
    assert [word for word, _ in verdicts] == ["NOT MET", "NOT MET", "UNKNOWN", "MET", "MET"]
    assert [title.startswith("Expected") for title in re.findall(r'"picture-\d">\n<h1>(.*)</h1>', page)] == [
        False,
        True,
    ]
    assert "doubt" in page


@pytest.mark.parametrize("name", ["page.html", "run.svg", "run.mmd"])
def test_earlier_failure_is_no_longer_shown(written, name):
    assert "outside" in written(name, "new_bug")[1]
    code, text = written(name, "fine")
    assert (code, text is None) == (0, name != "page.html")
    assert "outside is violated" not in (text or "")


@pytest.mark.second_tier
@pytest.mark.parametrize("form", ["scenario", "itf", "dot"])
def test_own_export_is_replaced_and_never_deleted(written, form):
    first = written("export.dsc", "new_bug", options=["--format", form])
    assert written("export.dsc", "new_bug", options=["--format", form]) == first
    assert written("export.dsc", "fine", options=["--format", form])[1]


@pytest.mark.second_tier
@pytest.mark.parametrize("options", [["--check", "renamed"], ["--watch", "--checkpoint", "saved"]])
def test_error_in_an_option_leaves_no_earlier_page(written, options):
    written("page.html", "fine")
    assert written("page.html", options=options) == (2, None)


@pytest.mark.second_tier
def test_new_page_outlasts_a_later_error(written, monkeypatch):
    def fail(name):
        raise UserError(f"cannot open {name}", "open it yourself")

    written("page.html", "fine")
    monkeypatch.setattr("dscheck.cli.browser.open_file", fail)
    code, page = written("page.html", "new_bug", options=["--open"])
    assert (code, "new_bug</b>" in page) == (2, True)


@pytest.mark.second_tier
def test_page_that_is_given_as_an_input_is_kept(written, tmp_path):
    _, page = written("page.html", "fine")
    path = tmp_path / "page.html"
    assert run(["verify", str(path), "--word", "{node} takes {term}=acquire", "-o", str(path)]) == 2
    assert path.read_text("utf-8") == page


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("design.mmd", "sequenceDiagram\n  Alice->>Bob: hello\n"),
        ("index.html", "<!DOCTYPE html>\n<html>\n<title>How we use dscheck</title>\n"),
    ],
)
def test_handwritten_file_is_never_deleted(written, tmp_path, name, text):
    (tmp_path / name).write_text(text, "utf-8")
    assert written(name, "renamed") == (2, text)
