"""A field that is written as a label, in quotes or before an object is read as written, or doubted."""

import pytest

import dscheck

ROLES = ("node=a role=leader term=2", "node=c role=follower term=2")
CLOCKS = ('node=a lc=5 vc={"a":1}', 'node=a lc=6 vc={"a":2}')
DELIVERY = ("node=a kind=send msg_id=1 peer=b", "node=b kind=recv msg_id=1 peer=a")
WRITE = ("node=z key=z kind=invoke f=write value=7", "node=z kind=ok")
HISTORY = (*WRITE, "node=z key=z kind=invoke f=read", "node=z kind=ok value=7", "node=d kind=invoke f=read key=x")
COUNTER = """protocol Counter
process Node[1]:
    var x: 0..9 = 0
    action inc when x < 9:
        x = x + 1
invariant small: all(p.x < 3 for p in Node)
"""


@pytest.fixture
def outcome(tmp_path):
    def verify(lines, name="run.log", prefix="INFO ", **options):
        path = tmp_path / name
        path.write_text("".join(f"{prefix}{line}\n" for line in lines))
        return dscheck.verify(path, **options).traces[0].outcome

    return verify


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("before", "line", "expected"),
    [
        (ROLES, "node=b role=candidate new-role=leader term=2", "unknown"),
        (ROLES, "node=b role=candidate raft-state=leader term=2", "unknown"),
        (ROLES, "node=b is-leader=true term=2", "unknown"),
        (ROLES, "node=b state=LeaderState term=2", "unknown"),
        (ROLES, "is_leader: true node=b term=2", "unknown"),
        (ROLES, "is_leader: false node=b term=2", "accepted"),
        (ROLES, 'result: {"node":"b","role":"leader","term":2}', "rejected"),
        (CLOCKS, "lc: 3 node=a", "unknown"),
        (CLOCKS, 'vc: {"a":1} node=a', "unknown"),
        (CLOCKS, 'tick node=a vc: {"a":1}', "unknown"),
        (CLOCKS, "tick node=a vc = {'a': 1}", "unknown"),
        (CLOCKS, "node=a lc=7 vc: [1]", "unknown"),
        (CLOCKS, "node=a lc=7 svc: [1] vc: open", "accepted"),
        (CLOCKS, 'vc: {"node":"a","lc":7}', "accepted"),
        (DELIVERY, "node=b kind=recv peer=a msg_id: 1", "unknown"),
        (DELIVERY, "node=b kind=recv peer=a messageId = 1", "unknown"),
        (HISTORY, 'node=d kind=ok value: {"id":1}', "unknown"),
        (HISTORY, 'node=d kind=ok value= {"id":1}', "unknown"),
        (HISTORY, "node=d kind=ok result = {'id': 1}", "unknown"),
        (HISTORY, 'node=d kind=ok result: {"value":null}', "accepted"),
        (HISTORY, 'node=d kind=ok value=null stats: {"ms":1}', "accepted"),
    ],
)
def test_labelled_field(outcome, before, line, expected):
    assert outcome((*before, line)) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "lines",
    [
        ("node=n0 action=inc", "node=n0 action=inc", "node=n0 action = inc"),
        ("node=n0 action=inc", "node=n0 vars.x = 7"),
        ("node=n0 action=inc vars_before.x = 7",),
        ("node=n0 action=inc args.n = 7",),
        ('node=n0 action=inc vars.x = {"a":7}',),
        ("node=n0 lc=1 action=inc", "node=n0 lc=2 action = reset"),
    ],
)
def test_padded_part_of_a_step(outcome, tmp_path, lines):
    spec = tmp_path / "counter.dsc"
    spec.write_text(COUNTER)
    assert outcome(lines, spec=spec) == "unknown"


def test_quoted_text_keeps_its_spaces(outcome):
    write = ('node=c kind=invoke f=write key="node = a" value=5', "node=c kind=ok")
    assert (
        outcome((*write, 'node=d kind=invoke f=read key="node=a"', "node=d kind=ok value=5"), initial=0) == "rejected"
    )


@pytest.mark.second_tier
def test_mapped_pair_before_an_object_has_a_type(outcome):
    write = ('node=c kind=invoke f=write v=5 {"a":1}', "node=c kind=ok")
    lines = (*write, "node=d kind=invoke f=read", "node=d kind=ok v=5")
    assert outcome(lines, mapping="node = node\nkind = kind\nf = f\nvalue = v") == "accepted"


@pytest.mark.second_tier
def test_client_is_the_node_if_completions_omit_the_function(outcome):
    calls = ("client=c1 kind=invoke f=write value=1", "client=c2 kind=invoke f=read")
    assert outcome((*calls, "client=c1 kind=ok", "client=c2 kind=ok value=1"), prefix="app-1 | ") == "accepted"


@pytest.mark.second_tier
def test_file_name_announces_no_leader(outcome):
    assert outcome(ROLES, name="become_leader.log") == "accepted"


def test_directory_that_is_named_like_its_log(tmp_path):
    for name, role in {"raft.log": "leader", "raft/raft.log": "leader", "b/raft.log": "follower"}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(f"INFO role={role} term=2\n")
    assert [trace.outcome for trace in dscheck.verify(tmp_path, merge=True).traces] == ["rejected"]
