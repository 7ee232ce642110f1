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


@pytest.mark.second_tier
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


@pytest.mark.second_tier
def test_shiviz_log_may_have_chatter_and_a_truncated_last_line(verified):
    text = f'{HEADER}starting\n=== one ===\n{CONSISTENT}got: {{"status": 200}}\nb {{"b":2'
    assert verified(text).outcome == "accepted"


@pytest.mark.second_tier
def test_shiviz_rules_and_groups_without_effect_are_named(verified):
    misspelt = verified(CONSISTENT, mapping="format = shiviz\nrole = evnt\n")
    assert misspelt.outcome == "unknown"
    assert "mean `event`" in str(misspelt)
    pattern = r"(?<host>\w+) (?<clock>\{.*\})\n(?<event>(?<rol>.*))"
    assert "did you mean `role`" in assumptions(verified(CONSISTENT, pattern=pattern))


@pytest.mark.second_tier
def test_shiviz_rules_for_a_kind_apply_to_the_kind_in_a_group(verified):
    mapping = (
        "pattern = (?<host>\\w+) (?<clock>\\{.*\\}) (?<kind>\\w+) (?<event>\\w+)\nsend.msg = event\nrecv.msg = event\n"
    )
    assert verified('a {"a":1} send m\nb {"b":1} recv m\n', mapping=mapping).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("form", ["native", "itf"])
def test_guessed_reading_stays_unknown_after_conversion(verified, path, form):
    assert verified("INFO node=a role=leader term=1\nINFO node=b term=1 boss=1\n").outcome == "unknown"
    assert dscheck.verify(converted(path, form)).outcome == "unknown"


@pytest.mark.second_tier
def test_rows_above_the_header_of_a_table_prevent_acceptance(verified):
    table = "node,role,term\nx,leader,1\ny,follower,1\n"
    assert verified(f"a,leader,1\n{table}").outcome == "unknown"
    assert verified(f"sep=,\nElections,,\n,,\n{table}").outcome == "accepted"


def json_lines(*records):
    return "".join(json.dumps(record) + "\n" for record in records)


HOSTS = "a,h1,leader,2\nb,h1,leader,2\nc,h2,follower,2\n"
ELECTION = "node=a role=leader term=2\nnode=b role=follower term=2\n"
SECTION = "{} node=a lock=j hold=true\n{} node=a lock=j hold=false\n{} node=b lock=j hold=true"
HISTORY = [(0, "invoke", "write"), (0, "ok", "write"), (1, "invoke", "read"), (1, "ok", "read")]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "options"),
    [
        (f"node,host,role,term\n{HOSTS}", {}),
        (HOSTS, {"pattern": r"(?<node>\w+),(?<host>\w+),(?<role>\w+),(?<term>\d)"}),
        ("node,ts,lock,hold,timestamp\na,10,j,true,100\na,30,j,false,101\nb,20,j,true,102\nb,40,j,false,103\n", {}),
    ],
    ids=["host column", "host group", "timestamp column"],
)
def test_alias_does_not_replace_the_field_itself(verified, text, options):
    assert verified(text, **options).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "mapping"),
    [
        ("node=a raft.mode=leader term=2\nnode=b raft.mode=boss raft.mode=follower term=2\n", "role = raft.mode\n"),
        ('[{"node":"a","role":"leader","term":1},{"node":"b","role":"leader","term":1,"role":"follower"}]', None),
        ('[{"myid":"a","role":"leader","term":1},{"myid":"b","role":"leader","term":1,"role":"follower"}]', None),
        (ELECTION + '{"level":"INFO","fields":{"node":"b","role":"leader","term":2,"role":"follower"}}\n', None),
        (SECTION.format("time=10:00:01.1", "time=10:00:05.1", "time=10:00:02.1") + " until time=10:00:09.1\n", None),
    ],
    ids=["dotted key", "native array", "logged array", "nested object", "time"],
)
def test_field_with_two_values_prevents_acceptance(verified, text, mapping):
    result = verified(text, mapping=mapping)
    assert result.outcome == "unknown"
    assert "two values" in result.findings[-1].reason


@pytest.mark.second_tier
def test_key_of_two_types_links_files_and_survives_conversion(tmp_path):
    table, records, output = (tmp_path / name for name in ("a.csv", "b.jsonl", "both.jsonl"))
    rows = list(enumerate(HISTORY))
    table.write_text("node,kind,f,key,value,ts\n" + "".join(f"{p},{k},{f},1,5,{t}\n" for t, (p, k, f) in rows))
    records.write_text(
        json_lines(*({"node": p + 2, "kind": k, "f": f, "key": "1", "value": 6, "ts": t} for t, (p, k, f) in rows))
    )
    assert dscheck.verify([table, records]).outcome == "unknown"
    arguments = [str(table), str(records), "--merge", "--to", "native", "-o", str(output)]
    assert CliRunner().invoke(convert, arguments).exit_code == 0
    assert dscheck.verify(output).outcome == "unknown"
