"""`as_node` resolves the number that varies between the nodes, and a verdict that rests on a guess is unknown."""

import pytest

import dscheck

EVENTS = 'event fenced = "fenced node {victim}"\nevent wrote = "{node} wrote"\n'
SILENT = "rule r: forall f in fenced: not exists w in wrote: as_node(f.victim) == w.node and f -> w\n"
KNOWN = "rule r: forall f in fenced: exists w in wrote: as_node(f.victim) == w.node\n"


def outcome(folder, rule, before, victims, after):
    lines = [f"{node} wrote" for node in before.split()]
    lines += [f"fenced node {victim}" for victim in victims.split()]
    lines += [f"{node} wrote" for node in after.split()]
    (folder / "run.log").write_text("\n".join(lines) + "\n", "utf-8")
    (folder / "rules.dsc").write_text(EVENTS + rule, "utf-8")
    report = dscheck.verify(folder / "run.log", rules=folder / "rules.dsc", order="total")
    assert not report.errors, str(report)
    return report.outcome


@pytest.mark.parametrize(
    ("before", "victims", "after", "expected"),
    [
        ("db02", "1", "db01", "rejected"),
        ("db01", "1", "db02", "accepted"),
        ("db2", "01", "db1", "rejected"),
        ("k8s-db-2", "1", "k8s-db-1", "rejected"),
        ("k8s-db-2", "8", "k8s-db-1", "accepted"),
        ("2", "db01", "1", "rejected"),
        ("", "1", "k8s-db-1", "unknown"),
        ("client1", "1", "db1", "unknown"),
        ("client1 client2", "1", "k8s-db-1", "unknown"),
        ("client1 db1", "1", "db2", "accepted"),
        ("dc2-db2", "1", "dc1-db1", "unknown"),
        ("db2", "db1.local", "db1", "unknown"),
        ("node2", "n1", "node1", "unknown"),
        ("db2", "cache1", "db1", "accepted"),
        ("db2", "10.0.0.7", "db1", "unknown"),
        ("db2", "41234", "db1", "unknown"),
        ("beta", "1", "alpha", "unknown"),
        ("beta", "gamma", "alpha", "accepted"),
        ("2", "none", "1", "accepted"),
        ("2", "node3", "1", "accepted"),
        ("a b c d e f", "1 2", "g", "unknown"),
    ],
)
def test_write_of_a_fenced_node_never_passes(tmp_path, before, victims, after, expected):
    assert outcome(tmp_path, SILENT, before, victims, after) == expected


@pytest.mark.parametrize(
    ("nodes", "victim", "expected"),
    [("db01 db02", "2", "accepted"), ("db01 db02", "3", "rejected"), ("db1 client1", "1", "unknown")],
)
def test_rejection_does_not_rest_on_an_unclear_value(tmp_path, nodes, victim, expected):
    assert outcome(tmp_path, KNOWN, nodes, victim, "") == expected


def test_comparison_with_another_string_does_not_switch_as_node_off(tmp_path):
    rule = SILENT.replace("not exists", 'f.victim == "nobody" or not exists')
    assert outcome(tmp_path, rule, "db2", "1", "db1") == "rejected"


def test_two_declared_fields_are_resolved_without_a_node(tmp_path):
    rule = 'event also = "{author} wrote"\n'
    rule += "rule r: forall f in fenced: not exists w in also: as_node(f.victim) == as_node(w.author) and f -> w\n"
    assert outcome(tmp_path, rule, "db2", "1", "db1") == "rejected"
