"""What a reader leaves out either prevents acceptance or appears among the assumptions."""

import json

import pytest
from click.testing import CliRunner

import dscheck
from dscheck.cli.convert import convert

HEADER = "(?<host>\\w+) (?<clock>\\{.*\\})\\n(?<event>.*)\n^=== (?<trace>.*) ===$\n"
CONSISTENT = 'a {"a":1}\nsend\nb {"a":1,"b":1}\nrecv\n'
CYCLE = 'n-1 {"n-1":1,"n-2":1}\nx\nn-2 {"n-1":1,"n-2":1}\ny\n'


@pytest.fixture
def path(tmp_path):
    return tmp_path / "run.log"


@pytest.fixture
def verified(path):
    def verify(text, **options):
        path.write_text(text)
        return dscheck.verify(path, **options).traces[0]

    return verify


def assumptions(result):
    assert result.outcome == "accepted"
    return " ".join(result.assumptions)


def converted(path, form):
    output = path.with_name("converted")
    assert CliRunner().invoke(convert, [str(path), "--to", form, "-o", str(output)]).exit_code == 0
    return output


@pytest.mark.parametrize(
    "text",
    [
        f"{HEADER}=== one ===\n{CONSISTENT}=== two ===\n{CYCLE}",
        f"{HEADER}=== one ===\nin another layout\n=== two ===\n{CONSISTENT}",
        f"{HEADER}{CYCLE}=== one ===\n{CONSISTENT}",
        CONSISTENT + 'b {"a":9,"b":2\nrecv\n',
        CONSISTENT + 'a {"a":2}\nb {"a":9,"b":2}\nrecv\n',
    ],
    ids=["last execution", "first execution", "untitled execution", "damaged clock", "clock as text"],
)
def test_shiviz_events_that_were_not_read_prevent_acceptance(verified, text):
    assert verified(text).outcome == "unknown"
    assert "run.log:" in assumptions(verified(text, skip_unmatched=True))


def test_shiviz_log_may_have_chatter_and_a_truncated_last_line(verified):
    text = f'{HEADER}starting\n=== one ===\n{CONSISTENT}got: {{"status": 200}}\nb {{"b":2'
    assert "Skipped 3 lines" in assumptions(verified(text))


def test_shiviz_rules_and_groups_without_effect_are_named(verified):
    assert "did you mean `event`" in assumptions(verified(CONSISTENT, mapping="format = shiviz\nrole = evnt\n"))
    pattern = r"(?<host>\w+) (?<clock>\{.*\})\n(?<event>(?<rol>.*))"
    assert "did you mean `role`" in assumptions(verified(CONSISTENT, pattern=pattern))


def test_shiviz_rules_for_a_kind_apply_to_the_kind_in_a_group(verified):
    mapping = (
        "pattern = (?<host>\\w+) (?<clock>\\{.*\\}) (?<kind>\\w+) (?<event>\\w+)\nsend.msg = event\nrecv.msg = event\n"
    )
    assert verified('a {"a":1} send m\nb {"b":1} recv m\n', mapping=mapping).outcome == "rejected"


def test_itf_states_of_a_converted_trace_are_said_to_be_unread(verified, path):
    verified(CONSISTENT)
    assert "variables of the states are not read" in assumptions(dscheck.verify(converted(path, "itf")).traces[0])


def test_jepsen_index_without_time_is_said_to_be_unread(verified):
    operations = [("invoke", "write"), ("ok", "write"), ("invoke", "read"), ("ok", "read")]
    text = "".join(f"{{:process 0 :type :{kind} :f :{f} :value 1 :index 7}}\n" for kind, f in operations)
    assert "Fields not read: `index`" in assumptions(verified(text))


@pytest.mark.parametrize("form", ["native", "itf"])
def test_guessed_reading_stays_unknown_after_conversion(verified, path, form):
    assert verified("INFO node=a role=leader term=1\nINFO node=b term=1 boss=1\n").outcome == "unknown"
    assert dscheck.verify(converted(path, form)).outcome == "unknown"


@pytest.mark.parametrize("outer", ["event", "fields"])
def test_complete_mapping_names_unread_nested_keys(verified, outer):
    members = [{"role": "leader", "who": {"id": "a"}}, {"role": "follower", "who": {"id": "b", "boss": 1}, "won": 1}]
    text = "".join(json.dumps({outer: member, "extra": 1}) + "\n" for member in members)
    result = verified(text, mapping=f'node = "n" + {outer}.who.id\nrole = {outer}."role"\n')
    assert f"Fields not read: `extra`, `{outer}.who.boss`, `{outer}.won`." in assumptions(result)


def test_pattern_without_a_time_says_that_other_text_is_not_examined(verified):
    operations = ["invoke write", "ok write", "invoke read", "ok read"]
    text = "".join(f"10:00:0{second} a {operation} 1\n" for second, operation in enumerate(operations))
    groups = r" (?<node>\w+) (?<kind>\w+) (?<f>\w+) (?<value>\d)"
    assert "outside its groups" in assumptions(verified(text, pattern=rf"\S+{groups}"))
    assert "outside its groups" not in assumptions(verified(text, pattern=rf"(?<ts>\S+){groups}"))


@pytest.mark.parametrize(("zone", "is_assumed"), [("", True), ("Z", False)])
def test_delay_of_a_line_without_a_zone_is_a_stated_assumption(verified, zone, is_assumed):
    sections = enumerate([("a", "true"), ("a", "false"), ("b", "true"), ("b", "false")])
    text = "".join(
        f"2025-03-14T10:00:0{second}.100000000Z 2025-03-14T10:00:0{second}.1{zone} node={node} lock=j hold={hold}\n"
        for second, (node, hold) in sections
    )
    assert ("within 14 minutes" in assumptions(verified(text))) == is_assumed


def test_rows_above_the_header_of_a_table_prevent_acceptance(verified):
    table = "node,role,term\nx,leader,1\ny,follower,1\n"
    assert verified(f"a,leader,1\n{table}").outcome == "unknown"
    assert "Skipped 1 line" in assumptions(verified(f"sep=,\nElections,,\n,,\n{table}"))


def test_complete_mapping_names_the_unread_columns_of_a_table(verified):
    table = "Who,State,Round,Won\na,leader,1,\nb,follower,1,yes\n"
    assert "Fields not read: `Won`." in assumptions(verified(table, mapping="node = Who\nrole = State\nterm = Round\n"))
