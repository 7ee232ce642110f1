"""Forms that are common in the logs of replicas and clocks: grouped digits, signs, slots, and a file for each node."""

import pytest

import dscheck


def outcomes(folder, logs, rules=None, **options):
    for name, text in logs.items():
        (folder / name).write_text(text, encoding="utf-8")
    if rules:
        options["rules"] = folder / "rules.dsc"
        options["rules"].write_text(rules, encoding="utf-8")
    return [result.outcome for result in dscheck.verify([folder / name for name in logs], **options).traces]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("index", "value", "outcome"),
    [
        ("1,000", "x", "accepted"),
        ("1,000", "y", "rejected"),
        ("1_000", "y", "rejected"),
        ("1,00", "x", "unknown"),
        ("1.000", "x", "unknown"),
    ],
)
def test_declared_index_may_have_thousands_separators(tmp_path, index, value, outcome):
    rules = 'event block = "{node} imported #{i} hash {h}" as "entry={h} index={i}"'
    log = f"n1 imported #1000 hash x\nn2 imported #{index} hash {value}\n"
    assert outcomes(tmp_path, {"run.log": log}, rules) == [outcome]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("offset", "outcome"),
    [
        ("-7ms", "accepted"),
        ("+7ms", "accepted"),
        ("-1.5e-03s", "accepted"),
        ("-700ms", "rejected"),
        ("\N{MINUS SIGN}700ms", "rejected"),
        ("-0s700ms", "rejected"),
        ("+700ms", "accepted"),
        ("1s-7ms", "unknown"),
        ("-7", "unknown"),
    ],
)
def test_logged_duration_may_have_a_sign(tmp_path, offset, outcome):
    rules = 'event measured = "{node} offset {o}"\nrule near: forall m in measured: -20ms <= m.o'
    assert outcomes(tmp_path, {"run.log": f"h1 offset 4ms\nh2 offset {offset}\n"}, rules) == [outcome]


@pytest.mark.parametrize("locks", [False, True])
@pytest.mark.parametrize(
    ("arrival", "options", "outcome"),
    [
        ("00.980", {"skew": "25ms"}, "accepted"),
        ("00.600", {"skew": "25ms"}, "rejected"),
        ("00.600", {"skew": "25ms", "checks": ["clock-bounds"]}, "rejected"),
        ("03.000", {"skew": "25ms", "delay_max": "1s"}, "rejected"),
    ],
)
def test_skew_bounds_the_times_of_stated_messages(tmp_path, locks, arrival, options, outcome):
    log = f"2026-05-11 08:15:01.000 a sent m1 to b\n2026-05-11 08:15:{arrival} b received m1 from a\n"
    words = {"{node} sent {msg} to {to}": "send", "{node} received {msg} from {from}": "recv"}
    if locks:
        log += "".join(
            f"2026-05-11 08:15:0{second} {text}\n"
            for second, text in enumerate(("a takes it", "a drops it", "b takes it", "b drops it"), 5)
        )
        words |= {"{node} takes it": "acquire", "{node} drops it": "release"}
    assert outcomes(tmp_path, {"run.log": log}, words=words, **options) == [outcome]


@pytest.mark.parametrize(("last", "outcome"), [("y", "accepted"), ("z", "rejected")])
def test_parts_of_the_files_of_nodes_are_paired_for_rules(tmp_path, last, outcome):
    rules = """
event applied = "{node} applied {index} {value}"
rule same: forall a in applied: forall b in applied: a.index == b.index implies a.value == b.value
"""
    log = "".join(
        f"2026-02-03 {hour}:00:00 === start\n2026-02-03 {hour}:00:01 {{0}} applied 1 {value}\n"
        for hour, value in ((10, "x"), (11, "{1}"))
    )
    logs = {"a.log": log.format("a", "y"), "b.log": log.format("b", last)}
    assert outcomes(tmp_path, logs, rules, delimiter="=== start") == ["accepted", outcome]


@pytest.mark.parametrize(
    ("nodes", "more", "outcome"),
    [("ab", "ballot=1", "unknown"), ("a", "ballot=1", "rejected"), ("ab", "lc={}", "rejected")],
    ids=["slots", "one node", "beside a clock"],
)
def test_seq_that_several_lines_and_nodes_share_is_a_slot(tmp_path, nodes, more, outcome):
    lines = ("accepted seq=1", "executing seq=1", "accepted seq=2", "executing seq=2")
    log = "".join(f"2026-02-03 09:00:0{at} INFO {line} node=@ {more.format(at)}\n" for at, line in enumerate(lines, 1))
    assert outcomes(tmp_path, {f"{node}.log": log.replace("@", node) for node in nodes}) == [outcome]
