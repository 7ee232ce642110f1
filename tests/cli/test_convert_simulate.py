"""`dscheck verify` can read the output of `dscheck simulate` and `dscheck convert`."""

import json
import random
import re
from pathlib import Path

import pytest

from dscheck.traces.logs.readers import read_traces

pytestmark = pytest.mark.second_tier

SPECS = Path(__file__).parents[2] / "specs"


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return tmp_path


def records(path):
    return [json.loads(line) for line in Path(path).read_text("utf-8").splitlines()]


# A few of each kind: queues and bags, faults, timers, data.
@pytest.mark.parametrize(
    ("spec", "check"),
    [
        ("centralized_lock", "twice"),
        ("centralized_lock", "client_down"),
        ("lamport_mutex", "lossy"),
        ("lamport_mutex", "three"),
        ("causal_broadcast", "two"),
        ("peterson", "two"),
        ("ring_election", None),
        ("two_phase_commit", None),
        ("version_vectors", None),
    ],
)
def test_simulated_runs_are_accepted(spec, check, folder, dscheck):
    chosen = [] if check is None else ["--check", check]
    code, out, err = dscheck(
        "simulate", SPECS / f"{spec}.dsc", "--runs", 2, "--steps", 12, "--seed", 4, "-o", "runs.jsonl", *chosen
    )
    assert (code, out) == (0, "")
    assert err.splitlines()[-1].startswith("2 runs with ")
    assert err.endswith("; written to runs.jsonl\n")
    code, out, _ = dscheck("verify", "runs.jsonl")
    assert code == 0 or "REJECTED  conformance  invariant" in out, out
    assert len(re.findall(r"(?m)^(accepted|REJECTED) .*conformance", out)) == 2


@pytest.mark.parametrize("seed", range(3))
def test_a_run_without_one_of_its_steps_is_rejected(seed, folder, dscheck):
    dscheck("simulate", SPECS / "centralized_lock.dsc", "--seed", seed, "-o", "run.jsonl")
    lines = Path("run.jsonl").read_text("utf-8").splitlines(keepends=True)
    inner = [at for at, line in enumerate(lines) if '"mode":"inside"' in line]
    del lines[random.Random(seed).choice(inner)]
    Path("run.jsonl").write_text("".join(lines), "utf-8")
    code, out, _ = dscheck("verify", "run.jsonl")
    assert code == 1
    assert "REJECTED  causality  gap" in out
    gappy = [json.loads(line) for line in lines]
    gappy[0]["gaps"] = True
    Path("run.jsonl").write_text("".join(json.dumps(record) + "\n" for record in gappy), "utf-8")
    assert dscheck("verify", "run.jsonl", "--checks", "causality")[0] == 0


def test_the_same_seed_gives_the_same_runs(folder, dscheck):
    spec = SPECS / "peterson.dsc"
    first = dscheck("simulate", spec, "--seed", 5, "--steps", 20)[1]
    assert first == dscheck("simulate", spec, "--seed", 5, "--steps", 20)[1]
    assert first != dscheck("simulate", spec, "--seed", 6, "--steps", 20)[1]


def test_the_header_names_the_spec_and_check(folder, dscheck):
    Path("specs").mkdir()
    Path("specs/lock.dsc").write_text((SPECS / "centralized_lock.dsc").read_text("utf-8"), "utf-8")
    Path("runs").mkdir()
    command = ("simulate", "specs/lock.dsc", "--check", "two", "--set", "N=3", "-o", "runs/a.jsonl")
    assert dscheck(*command)[0] == 0
    header, *events = records("runs/a.jsonl")
    assert (header["spec"], header["check"], header["set"]) == ("../specs/lock.dsc", "two", {"N": "3"})
    assert all("src" not in event for event in events)
    assert {"Server", "Client[2]"} < set(header["nodes"])
    assert dscheck("verify", "runs/a.jsonl")[0] == 0


def test_duplicates_are_allowed_where_the_network_makes_them(folder, dscheck):
    spec = SPECS / "centralized_lock.dsc"
    command = ("simulate", spec, "--set", "network.duplicate=1", "--check", "unfair", "-o", "a.jsonl", "--steps", 9)
    for seed in range(6):
        dscheck(*command, "--seed", seed)
        assert records("a.jsonl")[0]["delivery"] == ["duplicates"]
        assert "delivery  received twice" not in dscheck("verify", "a.jsonl")[1]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["gone.dsc"], "cannot read gone.dsc: no such file or directory"),
        (["wrong.dsc"], "wrong.dsc:2"),
        ([SPECS / "peterson.dsc", "--check", "nope"], "there is no check named nope"),
        ([SPECS / "peterson.dsc", "--runs", 0], "0 is not in the range"),
        ([SPECS / "cristian.dsc"], "the spec has no process"),
        ([SPECS / "peterson.dsc", "-o", "nowhere/x"], "cannot write to nowhere/x"),
    ],
)
def test_simulation_errors(arguments, message, folder, dscheck):
    Path("wrong.dsc").write_text("protocol P\nprocess process:\n", "utf-8")
    code, out, err = dscheck("simulate", *arguments)
    assert (code, out) == (2, "")
    assert message in err


# --- convert -------------------------------------------------------------------------------------


@pytest.mark.parametrize("form", ["native", "shiviz", "itf"])
def test_simulated_run_is_independent_of_format_and_folder(form, folder, dscheck):
    Path("specs").mkdir()
    Path("other").mkdir()
    Path("specs/lock.dsc").write_bytes((SPECS / "centralized_lock.dsc").read_bytes())
    dscheck("simulate", "specs/lock.dsc", "--steps", "9", "-o", "specs/run.jsonl")
    assert dscheck("convert", "specs/run.jsonl", "--to", form, "-o", "other/run")[0] == 0
    (before,), (after,) = read_traces(["specs/run.jsonl"]), read_traces(["other/run"])
    assert after.format == form
    assert after.events == before.events
    assert (before.header.spec, after.header.spec) == ("lock.dsc", "../specs/lock.dsc")
    code, out, _ = dscheck("verify", "other/run")
    assert code == 0
    assert "accepted  conformance" in out


def test_convert_keeps_source_locations(folder, dscheck):
    Path("x.log").write_text("junk\n10 a starts\n20 b stops\n", "utf-8")
    command = ("convert", "x.log", "--to", "native", "--pattern", r"^(?<ts>\d+) (?<node>\w+) (?<action>.*)")
    code, _, err = dscheck(*command)
    assert code == 2
    assert "x.log:1: the regular expression does not match" in err
    code, out, err = dscheck(*command, "--skip-unmatched")
    assert (code, err) == (0, "note: Skipped 1 line without an event, first x.log:1.\n")
    assert [json.loads(line).get("src") for line in out.splitlines()][1:] == [["x.log", 2], ["x.log", 3]]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["a.jsonl"], "--to"),
        (["--to", "native"], "no trace given"),
        (["--to", "xml", "a.jsonl"], "'xml'"),
        (["--to", "native", "gone"], "gone: cannot be read: No such file or directory"),
        (["--to", "shiviz", "a.jsonl"], "a.jsonl:1: event 1 of a has no vector clock"),
        (["--to", "native", "a.jsonl", "b.jsonl"], "b.jsonl:1: `seq` holds -1"),
        (["--to", "itf", "a.jsonl", "a.jsonl"], "ITF holds one execution, not 2"),
    ],
)
def test_conversion_errors(arguments, message, folder, dscheck):
    Path("a.jsonl").write_text('{"node": "a", "ts": 1}\n{"node": "b", "ts": 1}\n', "utf-8")
    Path("b.jsonl").write_text('{"node": "a", "seq": -1}\n', "utf-8")
    code, out, err = dscheck("convert", *arguments)
    assert (code, out) == (2, "")
    assert message in err


def test_one_node_needs_no_messages_for_its_clocks(folder, dscheck):
    Path("a.jsonl").write_text('{"node": "a", "ts": 1}\n' * 2, "utf-8")
    assert dscheck("convert", "--to", "shiviz", "a.jsonl", "-o", "a.log")[0] == 0
    (trace,) = read_traces(["a.log"])
    assert [event.vector for event in trace.events] == [None, None]
    assert "2}" in Path("a.log").read_text("utf-8")


def test_shiviz_clocks_are_derived_from_messages(folder, dscheck):
    sent = '{"node": "a", "kind": "send", "msg": "m"}\n'
    Path("a.jsonl").write_text(sent + '{"node": "b", "kind": "recv", "msg": "m"}\n', "utf-8")
    code, out, err = dscheck("convert", "--to", "shiviz", "a.jsonl")
    assert (code, err) == (0, "")
    lines = [line.split("\t")[:2] for line in out.splitlines()[2:]]
    assert lines == [["a", '{"a": 1}'], ["send m"], ["b", '{"a": 1, "b": 1}'], ["recv m"]]
    Path("a.log").write_text(out, "utf-8")
    assert read_traces(["a.log"])[0].events == read_traces(["a.jsonl"])[0].events
    Path("a.jsonl").write_text('{"node": "b", "kind": "recv", "msg": "m"}\n' + sent.replace('"a"', '"b"'), "utf-8")
    code, out, err = dscheck("convert", "--to", "shiviz", "a.jsonl")
    assert (code, out) == (2, "")
    assert "vector clocks cannot be computed: its messages form a cycle" in err


def test_convert_refuses_files_in_which_the_operations_of_a_process_overlap(folder, dscheck):
    for name, times in (("a.jsonl", (1, 9)), ("b.jsonl", (3, 4))):
        pairs = zip(("invoke", "ok"), times, strict=True)
        events = ({"node": "a", "kind": kind, "f": "write", "value": 1, "ts": time} for kind, time in pairs)
        Path(name).write_text("".join(json.dumps(event) + "\n" for event in events))
    code, _, err = dscheck("convert", "a.jsonl", "b.jsonl", "--merge", "--to", "native")
    assert (code, "files of a cannot be ordered" in err) == (2, True)


def test_convert_refuses_a_history_whose_unread_times_contradict_its_lines(folder, dscheck):
    lines = [(3, "a", "invoke"), (4, "a", "ok"), (1, "b", "invoke"), (2, "b", "ok")]
    Path("x.log").write_text("".join("INFO[000{}] node={} kind={} f=write value=1\n".format(*line) for line in lines))
    code, _, err = dscheck("convert", "x.log", "--to", "native")
    assert (code, "looks like a time" in err) == (2, True)
    assert dscheck("convert", "x.log", "--to", "native", "--order", "total")[0] == 0


def put(seq, kind="invoke", **fields):
    return {"node": "a", "seq": seq, "f": "put", "kind": kind, "dot": ["a", seq] if seq < 3 else None, **fields}


@pytest.mark.parametrize(
    ("failed", "files"),
    [
        (2, {"x.log": [put(2, src=["g", 1]), put(1, src=["f", 1]), put(3, "fail", src=["f", 2])]}),
        (2, {"x.2.log": [put(2)], "x.1.log": [put(1), put(3, "fail")], "x.log": [{"node": "c", "seq": 1}]}),
        (1, {"x.log.1": [put(1)], "x.log": [put(3, "fail")], "y.log": [put(2), put(4, "ok")]}),
    ],
)
def test_the_same_write_fails_before_and_after_conversion(folder, dscheck, failed, files):
    files = {**files, "z.log": [{"node": "b", "f": "get", "siblings": [["a", failed]]}]}
    for name, records in files.items():
        Path(name).write_text("".join(json.dumps(one) + "\n" for one in records), "utf-8")
    assert dscheck("convert", *files, "--merge", "--to", "native", "-o", "whole.jsonl")[0] == 0
    for inputs in (files, ["whole.jsonl"]):
        assert dscheck("verify", *inputs, "--merge", "--checks", "causality")[0] == 1
