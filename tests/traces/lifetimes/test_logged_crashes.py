"""A crash ends roles and locks at the last line of its process, by fields, by a mapping and by `as`."""

import re
from contextlib import nullcontext
from random import Random

import pytest
from click.testing import CliRunner

import dscheck
from dscheck.cli.convert import convert
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, fast_path
from tests.support.fixtures.lifetime_events import FIELDS, RULES
from tests.support.fixtures.sweeps import further_range
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.rule_logs import verified_files

MAPPING = """
node = who
ts = @time
role = did
  wins -> leader
  yields -> follower
  * -> null
lock = did
  enters -> L
  leaves -> L
  * -> null
hold = did
  enters -> true
  leaves -> false
  * -> null
action = did
  dies -> crash
  returns -> recover
  * -> null
"""
TAKEOVER = "all.log: @1 node=a role=leader, @3 node=a action=crash, @5 node=b role=leader"
WORKERS = "all.log: @0 host=b role=follower, @1 host=a role=leader pid=7, @3 host=a role=leader pid=8, @5 host=a pid=7"


def outcomes(folder, steps: list[str], *, is_shared: bool = True, **options) -> list[str]:
    """Verify steps such as `a wins` by fields, by a mapping and by `as`."""

    def logs(line) -> str:
        files = {}
        for at, step in enumerate(steps):
            node, text = step.split(" ", 1)
            files.setdefault("all" if is_shared else node, []).append(f"@{2 * at} INFO {line(node, text)}")
        return " | ".join(f"{name}.log: {', '.join(lines)}" for name, lines in files.items())

    by_fields = logs(lambda node, text: f"{FIELDS.get(text, text)} node={node}")
    mapped = logs(lambda node, text: f"did={text} who={node}" if text in FIELDS else f"{text} who={node}")
    declared = logs(lambda node, text: f"{text} node={node}")
    return [
        verified_files(folder, by_fields, **options).outcome,
        verified_files(folder, mapped, mapping=MAPPING, assume=["unused-statement"], **options).outcome,
        verified_files(folder, declared, RULES, **options).outcome,
    ]


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("steps", "outcome"),
    [
        ("a wins, a dies, b wins", "accepted"),
        ("a wins, b wins, a works, a dies", "rejected"),
        ("a wins, a dies, a drains, b wins, a dies", "accepted"),
        ("a wins, a dies, a drains, b wins, a works", "unknown"),
        ("a wins, a dies, b wins, a returns, a works", "accepted"),
        ("a Starting server, a wins, a dies, a drains, b wins, a flushes, a Starting server", "unknown"),
        ("a loads, a Starting server, a wins, a dies, a drains, b wins, a loads, a Starting server", "accepted"),
        ("a loads, a Starting server, a wins, a dies, b wins, a loads, a replays, a Starting server", "accepted"),
        ("a wins, a dies, a drains, b wins, a flushes, a Starting server", "unknown"),
        ("a enters, a dies, b enters", "accepted"),
        ("a enters, a dies, a leaves, b enters, b dies, c enters", "accepted"),
        ("a enters, a dies, b enters, a leaves", "rejected"),
        ("a enters, a dies, a leaves, a leaves, b enters", "accepted"),
    ],
)
@pytest.mark.parametrize("order", [None, "total"])
def test_crash_counts_from_the_last_line_of_its_process(tmp_path, steps, outcome, order):
    assert outcomes(tmp_path, steps.split(", "), order=order) == [outcome] * 3


@pytest.mark.sampled(4)
@pytest.mark.second_tier
@pytest.mark.parametrize(
    "seed", [*range(10), *(pytest.param(seed, marks=pytest.mark.slow) for seed in further_range(10, 50))]
)
def test_random_crash_log_has_one_verdict_by_fields_mapping_and_declarations(tmp_path, seed):
    random = Random(seed)
    takes, gives_up = random.choice([("wins", "yields"), ("enters", "leaves")])
    steps = [f"a {takes}"]
    is_healthy = True
    for old, new in ("ab", "bc")[: random.randint(1, 2)]:
        extra = random.sample(["works", "drains", "dies", gives_up], random.randint(0, 2))
        handover = [f"{old} {text}" for text in ("dies", *extra)]
        random.shuffle(handover)
        at = random.choice([len(handover), random.randint(0, len(handover))])
        before, after = set(handover[:at]), set(handover[at:])
        is_healthy &= f"{old} {gives_up}" in before or (f"{old} dies" in before and after <= {f"{old} dies"})
        steps += [*handover[:at], f"{new} {takes}", *handover[at:]]
        if random.random() < 0.3:
            steps += ["c waits", f"{old} returns", f"{old} works"]
    with fast_path(AT_ONCE) if seed % 2 else nullcontext():
        found = outcomes(tmp_path, steps, is_shared=random.random() < 0.5)
    assert len(set(found)) == 1, ", ".join(steps)
    assert (found[0] == "accepted") == is_healthy, steps


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("steps", "outcome"),
    [
        ("b wins, a replays", "unknown"),
        ("a replays, b wins", "accepted"),
        ("b wins, a loads, a replays", "accepted"),
        ("b wins, a returns, a replays", "accepted"),
    ],
)
def test_unfamiliar_line_before_a_restart_is_doubted_if_it_matters(tmp_path, steps, outcome):
    run = f"a loads, a Starting server, a wins, a dies, {steps}, a Starting server".split(", ")
    assert outcomes(tmp_path, run) == [outcome] * 3


def test_postponed_crash_is_an_assumption(tmp_path):
    report = verified_files(tmp_path, TAKEOVER.replace("@5", "@4 node=a drains, @5"))
    assert any("all.log:3" in text for text in report.traces[0].assumptions)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "options",
    [
        {"pattern": r"(?<ts>\S+) node=(?<node>\w) (?:role=(?<role>\w+)|action=(?<action>\w+))", "skip_unmatched": True},
        {"mapping": "keep = @text\n  *=* -> true\n  * -> false"},
        {"mapping": "node = @text\n  node=a* -> a\n  node=b* -> b"},
        {"mapping": "carry = node"},
    ],
    ids=["pattern", "keep", "translated node", "carry"],
)
def test_crash_excuses_nothing_if_later_lines_are_hidden(tmp_path, options):
    assert verified_files(tmp_path, f"{TAKEOVER}, @7 a works", **options).outcome == "rejected"


def test_pattern_of_a_mapping_hides_later_lines_too(tmp_path):
    pattern = r"(?<ts>\S+) node=(?<node>\w) (?:role=(?<role>\w+)|action=(?<action>\w+))"
    mapping = f"pattern = {pattern}\nunmatched = skip"
    assert verified_files(tmp_path, f"{TAKEOVER}, @7 a works", mapping=mapping).outcome == "rejected"


@pytest.mark.parametrize(
    ("line", "outcome"),
    tiered(
        [
            default("a commits", "unknown"),
            ("[a] commits", "unknown"),
            ("Node a commits", "unknown"),
            ("b commits", "accepted"),
            ("a is down node=b", "accepted"),
            ("a is down node=c", "accepted"),
            ("waiting for node a", "accepted"),
        ]
    ),
)
def test_later_line_may_name_its_node_without_the_field(tmp_path, line, outcome):
    assert verified_files(tmp_path, f"{TAKEOVER}, @7 INFO {line}").outcome == outcome


def test_crash_excuses_nothing_if_nodes_share_a_source(tmp_path):
    shared = "all.log: @1 INFO n1: role=leader, @2 INFO n1: action=crash, @3 INFO n2: role=leader, @4 INFO n1: works"
    assert verified_files(tmp_path, f"{shared} | n3.log: @1 INFO n3: role=follower", merge=True).outcome == "rejected"


@pytest.mark.parametrize(("last", "outcome"), [("a", "unknown"), ("b", "accepted")])
def test_crash_may_be_in_the_message_of_a_record(tmp_path, last, outcome):
    log = re.sub(r"(@\d) ([^,]+)", r'{"time":"\1","msg":"\2"}', f"{TAKEOVER}, @7 works node={last}")
    assert verified_files(tmp_path, log).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("writer", ["host={}", "client={}", "[raft.{}]"])
@pytest.mark.parametrize(("last", "outcome"), [("n1", "unknown"), ("n2", "accepted")])
def test_later_line_is_found_by_any_source_of_the_node(tmp_path, writer, last, outcome):
    lines = [("n1", FIELDS["enters"]), ("n1", FIELDS["dies"]), ("n2", FIELDS["enters"]), (last, "done=1")]
    log = ", ".join(f"@{at} INFO {writer.format(node)} {text}" for at, (node, text) in enumerate(lines))
    assert verified_files(tmp_path, f"all.log: {log}").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("last", "outcome"), [("@4", "accepted"), ("@7", "unknown")])
def test_supervisor_may_report_a_crash(tmp_path, last, outcome):
    logs = f"a.log: @1 role=leader, {last} works | b.log: @5 role=leader | chaos.log: @3 node=a action=crash, @9 done"
    assert verified_files(tmp_path, logs, merge=True).outcome == outcome


def test_lines_of_the_next_run_do_not_outlive_a_crash(tmp_path):
    log = f"{TAKEOVER}, === RUN, @7 node=a works"
    assert verified_files(tmp_path, log, delimiter="^=== RUN").outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("log", "is_refused"),
    [
        (TAKEOVER, False),
        (f"{TAKEOVER}, @7 node=a works", True),
        (TAKEOVER.replace("@3", "@2 node=a role=follower, @3"), False),
        (WORKERS, True),
    ],
)
def test_conversion_keeps_the_verdict_or_is_refused(tmp_path, log, is_refused):
    outcome = verified_files(tmp_path, log).outcome
    converted = tmp_path / "converted.jsonl"
    result = CliRunner().invoke(convert, [str(tmp_path / "all.log"), "-o", str(converted)])
    if is_refused:
        assert f"is {outcome}" in str(result.exception)
    else:
        assert dscheck.verify(converted).outcome == outcome


def test_concurrent_processes_of_a_host_may_be_rivals(tmp_path):
    claims = (f"@{at} host=a role=leader pid={pid}" for at, pid in enumerate([7, 8, 7, 8], 1))
    report = verified_files(tmp_path, f"all.log: @0 host=b role=follower pid=5, {', '.join(claims)}")
    assert report.outcome == "unknown"
    assert "taken for one node" in str(report)
