"""A run counts no file twice, omits none silently, and is checked against the spec that its mapping names."""

import gzip
import subprocess
import sys
from pathlib import Path

import pytest

import dscheck
from dscheck.testing.pytest_support.expected_trace import WrongSidecar, expected_of

SPEC = """protocol Shop
process Shop:
    var n: 0..3 = 0
    action add when n < 3:
        n = n + 1
    action ship when n >= 2:
        n = 0
"""
ADD = "time=2025-03-14T10:00:01Z node=shop action=add\n"
SHIP = "time=2025-03-14T10:00:02Z node=shop action=ship\n"


@pytest.fixture(autouse=True)
def in_own_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    write({"shop.dsc": SPEC})


def write(files: dict[str, str]) -> None:
    for name, text in files.items():
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).write_text(text)


@pytest.mark.second_tier
@pytest.mark.parametrize("again", ["logs/a.log", "./logs//a.log"])
def test_a_file_that_is_listed_twice_is_merged_once(again: str) -> None:
    write({"logs/a.log": ADD, "logs/b.log": SHIP})
    assert dscheck.verify([again, "logs"], "shop.dsc", merge=True).outcome == "rejected"
    assert len(dscheck.read_trace([again, "logs"], merge=True).events) == 2
    assert len(dscheck.verify([again, "logs"]).traces) == 3


@pytest.mark.second_tier
@pytest.mark.parametrize(("link", "target"), [("a.log", "a-20250314T10.log"), ("0.log", "a.log"), ("all", ".")])
def test_a_run_with_two_names_of_one_file_is_not_accepted(link: str, target: str) -> None:
    file = "a.log" if target == "." else target
    write({f"logs/{file}": ADD, "b.log": SHIP})
    Path("logs", link).symlink_to(target)
    files = [f"logs/{file}", f"logs/all/{file}" if target == "." else f"logs/{link}", "b.log"]
    assert dscheck.verify(files, "shop.dsc", merge=True).outcome == "unknown"
    trace = dscheck.read_trace(files, merge=True)
    assert trace.unparsed[0].startswith(f"{files[1]} repeats {files[0]}")


def test_hard_links_and_links_to_an_unlisted_file_are_names_of_one_file() -> None:
    write({"blob": ADD, "b.log": SHIP})
    Path("a.log").symlink_to("blob")
    Path("chain.log").symlink_to("a.log")
    Path("hard.log").hardlink_to("blob")
    for other in ("chain.log", "hard.log"):
        assert dscheck.verify(["a.log", other, "b.log"], "shop.dsc", merge=True).outcome == "unknown"


@pytest.mark.second_tier
def test_a_link_beside_its_file_is_a_separate_run() -> None:
    write({"logs/a.log": ADD + ADD + SHIP})
    Path("logs/current").symlink_to("a.log")
    report = dscheck.verify("logs", "shop.dsc")
    assert (report.exit_code(), len(report.traces)) == (0, 2)


@pytest.mark.second_tier
def test_links_to_one_stored_copy_are_different_logs() -> None:
    write({"blob": "role=leader term=1\n"})
    for name in ("a.log", "b.log"):
        Path(name).symlink_to("blob")
    assert dscheck.verify(["a.log", "b.log"]).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("logs", [["logs/a.log"], ["logs/a.log.1", "logs/a.log"]])
def test_a_spec_beside_the_log_does_not_replace_that_of_the_mapping(logs: list[str]) -> None:
    write({"logs/shop.dsc": SPEC.replace(">= 2", ">= 0"), "shop.map": "header.spec = shop.dsc\n"})
    write(dict.fromkeys(logs, SHIP))
    assert dscheck.verify(logs, mapping=Path("shop.map")).outcome == "rejected"
    assert dscheck.verify(dscheck.read_trace(logs), mapping=Path("shop.map")).outcome == "rejected"


@pytest.mark.second_tier
def test_a_pattern_of_a_sidecar_omits_nothing_silently() -> None:
    sidecar = Path("run.trace.toml")
    write({"n1.log": ADD, "n2/app.log": SHIP, "n3/other.log": SHIP, sidecar.name: 'trace = "n*"'})
    assert expected_of(sidecar, sidecar).notes() == ["`trace` also matches directories, which are not read: n2, n3."]
    Path("n3/app.log").symlink_to("gone")
    for pattern, error in (("n*/app.log", "there is no file n3/app.log"), ("n**/x.log", r"n\*\*/x.log")):
        sidecar.write_text(f'trace = "{pattern}"')
        with pytest.raises(WrongSidecar, match=error):
            expected_of(sidecar, sidecar)


@pytest.mark.second_tier
@pytest.mark.parametrize("copied", ["a.log", "b.log.1", "b.1.log"])
@pytest.mark.parametrize("step", [1, -1])
def test_a_run_with_a_compressed_copy_is_not_accepted(copied: str, step: int) -> None:
    write({copied: ADD, "b.log": SHIP})
    files = [copied, f"{copied}.gz"][::step]
    Path(f"{copied}.gz").write_bytes(gzip.compress(ADD.encode()))
    (result,) = dscheck.verify([*files, "b.log"], "shop.dsc", merge=True).traces
    assert result.outcome != "accepted"
    assert any(" repeats " in finding.reason for finding in result.findings)
    Path(f"{copied}.gz").write_bytes(gzip.compress(ADD.replace("01Z", "00Z").encode()))
    assert len(dscheck.read_trace([*files, "b.log"], merge=True).events) == 3
    Path(f"{copied}.gz").write_bytes(gzip.compress(ADD.encode())[:-4])
    assert dscheck.verify([*files, "b.log"], merge=True).errors


def exit_code(*arguments: str, standard_input: str) -> int:
    with Path(standard_input).open() as file:
        command = [sys.executable, "-m", "dscheck", "verify", "--spec", "shop.dsc", *arguments]
        return subprocess.run(command, stdin=file, capture_output=True, check=False).returncode


@pytest.mark.second_tier
@pytest.mark.skipif(sys.platform != "linux", reason="/dev/stdin is a symbolic link on Linux")
@pytest.mark.parametrize("again", ["a.log", "/dev/stdin"])
def test_a_file_on_standard_input_is_not_accepted_twice(again: str) -> None:
    write({"a.log": ADD, "b.log": SHIP})
    assert exit_code("-", again, "b.log", "--merge", standard_input="a.log") == 3


@pytest.mark.second_tier
def test_a_file_of_a_directory_is_never_standard_input() -> None:
    write({"-": SHIP, ".input": ADD})
    assert exit_code(".", standard_input=".input") == 1


def test_a_spec_beside_the_log_does_not_replace_a_missing_one() -> None:
    write({"logs/other.dsc": SPEC, "shop.map": "header.spec = other.dsc\n", "logs/a.log": ADD})
    assert dscheck.verify("logs/a.log", mapping=Path("shop.map")).errors


@pytest.mark.second_tier
def test_the_spec_of_a_mapping_is_found_through_a_linked_directory() -> None:
    write({"real/shop.dsc": SPEC, "real/maps/shop.map": "header.spec = ../shop.dsc\n", "a.log": SHIP})
    write({"shop.dsc": SPEC.replace(">= 2", ">= 0")})
    Path("maps").symlink_to("real/maps")
    assert dscheck.verify("a.log", mapping=Path("maps/shop.map")).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("pattern", ["n*/app.log", "n*/*.log", "**/app.log", "*/logs/*.log"])
def test_a_pattern_of_a_sidecar_names_a_directory_that_it_cannot_search(
    pattern: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    sidecar = Path("run.trace.toml")
    write({"n1/app.log": ADD, "n1/logs/a.log": ADD, "n2/other": "", sidecar.name: f'trace = "{pattern}"'})
    assert not expected_of(sidecar, sidecar).notes()
    monkeypatch.setattr("os.access", lambda path, _: Path(path).name != "n2")  # Permissions do not stop root.
    assert expected_of(sidecar, sidecar).notes() == ["`trace` also matches directories, which are not read: n2."]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "files", [["logs/a.log", "all/a.log.gz"], ["now.log", "logs/a.log.gz"], ["logs/a.log", "z.gz"]]
)
def test_a_compressed_copy_is_found_through_links(files: list[str]) -> None:
    write({"logs/a.log": ADD, "b.log": SHIP})
    Path("logs/a.log.gz").write_bytes(gzip.compress(ADD.encode()))
    for link, target in {"all": "logs", "now.log": "logs/a.log", "z.gz": "logs/a.log.gz"}.items():
        Path(link).symlink_to(target)
    assert dscheck.verify([*files, "b.log"], "shop.dsc", merge=True).outcome == "unknown"


def test_a_list_with_several_executions_is_not_confirmed_by_counting_a_file_twice() -> None:
    execution = '{"format": "dscheck-trace/1"}\n{"node": "shop", "action": "audit", "ts": "2025-03-14T10:00:03Z"}\n'
    write({"shop.dsc": f"{SPEC}    action audit when n != 1:\n        n = n\n", "a.log": ADD, "b.jsonl": execution * 2})
    Path("now.log").symlink_to("a.log")
    with pytest.raises(AssertionError, match=r"now\.log repeats a\.log"):
        dscheck.assert_conforms(["a.log", "now.log", "b.jsonl"], "shop.dsc")


def test_a_link_does_not_hide_that_separate_files_conflict() -> None:
    add, audit = (line.replace("\n", " role=leader term=1\n") for line in (ADD, SHIP.replace("ship", "audit")))
    write({"shop.dsc": f"{SPEC}    action audit when n != 1:\n        n = n\n", "a.log": add, "b.log": audit})
    Path("now.log").symlink_to("a.log")
    assert dscheck.verify(["a.log", "now.log", "b.log"], "shop.dsc", checks=["conformance"]).outcome == "unknown"
    assert dscheck.verify(["a.log", "now.log"], "shop.dsc", checks=["conformance"]).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "files", [["all/a.log", "logs/a.log.gz"], ["link.log", "logs/a.log.gz"], ["link.gz", "logs/a.log"]]
)
def test_a_link_does_not_hide_a_compressed_copy(files: list[str]) -> None:
    add, ship = ('{"node": "shop", "kind": "internal", "action": "' + name + '"}\n' for name in ("add", "ship"))
    write({"logs/a.log": add, "b.log": ship})
    Path("logs/a.log.gz").write_bytes(gzip.compress(add.encode()))
    for link, target in {"all": "logs", "link.log": "logs/a.log", "link.gz": "logs/a.log.gz"}.items():
        Path(link).symlink_to(target)
    assert dscheck.verify([*files, "b.log"], "shop.dsc", merge=True).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.skipif(sys.platform != "linux", reason="standard input must have the identity of its file")
def test_a_compressed_copy_on_standard_input_is_not_accepted() -> None:
    write({"a.log": ADD, "b.log": SHIP})
    Path("a.log.gz").write_bytes(gzip.compress(ADD.encode()))
    assert exit_code("-", "a.log", "b.log", "--merge", standard_input="a.log.gz") == 3


@pytest.mark.second_tier
@pytest.mark.parametrize(("compressed", "copy"), [("", "a.log.gz"), ("a.log a.log.gz", "a.log.gz"), ("a.log.gz", "z")])
def test_a_copy_is_found_whatever_is_compressed_or_hard_linked(compressed: str, copy: str) -> None:
    write({"a.log": ADD, "a.log.gz": ADD, "b.log": SHIP})
    for name in compressed.split():
        Path(name).write_bytes(gzip.compress(ADD.encode()))
    Path("z").hardlink_to("a.log.gz")
    assert dscheck.read_trace(["a.log", copy, "b.log"], merge=True).unparsed[0].startswith(f"{copy} repeats a.log")


def write_executions() -> None:
    """Write two executions that each add once, and a log that needs two additions."""
    add, ship = ('{"node": "shop", "kind": "internal", "action": "' + name + '"}\n' for name in ("add", "ship"))
    write({"a.log": add, "two.log": ('{"format": "dscheck-trace/1"}\n' + add) * 2, "b.log": ship})


@pytest.mark.second_tier
@pytest.mark.parametrize("other", ["link.log", "two.log.gz"])
def test_a_later_execution_is_not_accepted_beside_itself_under_another_name(other: str) -> None:
    write_executions()
    Path("link.log").symlink_to("two.log")
    Path("two.log.gz").write_bytes(gzip.compress(Path("two.log").read_bytes()))
    traces = [dscheck.read_traces(file)[1] for file in ("two.log", other)]
    assert dscheck.verify([*traces, "b.log"], "shop.dsc", merge=True).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("files", "chosen"), [(["a.log", "a.log"], (0, 1)), (["two.log"], (1, 1)), (["two.log"], (0, 1))]
)
def test_a_repeated_execution_counts_as_further_events(files: list[str], chosen: tuple[int, int]) -> None:
    write_executions()
    traces = dscheck.read_traces(files)
    (result,) = dscheck.verify([*(traces[at] for at in chosen), "b.log"], "shop.dsc", merge=True).traces
    assert result.outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize("newest", ["node.1.log", "node.2.log", "node.3.log", "node.old.log"])
def test_a_log_whose_own_name_resembles_a_rotation_follows_its_rotations(newest: str) -> None:
    write({f"{newest}.1": '{"node": "a", "lc": 7}\n', newest: '{"node": "a", "lc": 5}\n'})
    files = [newest, f"{newest}.1"]
    for report in (dscheck.verify(files), dscheck.verify(list(map(dscheck.read_trace, files)))):
        assert report.outcome == "rejected"
        assert report.traces[0].notes[0].endswith(f"oldest first: {newest}.1, {newest}.")


@pytest.mark.second_tier
def test_the_number_in_the_name_of_a_log_is_not_that_of_a_rotation() -> None:
    lines = [f'{{"node": "a", "ts": "2025-03-14T10:00:0{second}Z"}}\n' for second in range(3)]
    files = dict(zip(["node.2.log.1", "node.2.log.3", "node.2.log"], lines, strict=True))
    write(files)
    trace = dscheck.read_trace(files)
    assert trace.files == tuple(files)
    assert "file number 2 is missing" in trace.notes[0]


@pytest.mark.second_tier
def test_a_numbered_log_follows_a_rotation_that_is_numbered_before_the_extension() -> None:
    line = '{{"node": "a", "lc": {0}, "ts": "2025-03-14T10:00:0{0}Z"}}\n'
    write({"node.2.1.log": line.format(7), "node.2.log": line.format(5)})
    assert dscheck.verify(["node.2.log", "node.2.1.log"]).outcome == "rejected"


@pytest.mark.second_tier
def test_a_merge_with_an_unreadable_file_does_not_advise_merging() -> None:
    write({"a.log": ADD})
    report = dscheck.verify(["a.log", "missing.log"], "shop.dsc", merge=True)
    assert (report.exit_code(), report.apart) == (2, "")
