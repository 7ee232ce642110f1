"""Steps, fields and dates that are written almost as expected are read, doubted or noted."""

import pytest

import dscheck

CLOCKS = ("INFO node=a lc=5", "INFO node=a lc=6")
CRI = "2025-01-14T10:00:03.123456789Z stdout"
COUNTER = """protocol Counter
process Node[1]:
    var x: 0..9 = 0
    action inc when x < 9:
        x = x + 1
invariant small: all(p.x < 3 for p in Node)
"""
OTHER_KEY = [
    f"INFO node=z key=z kind={rest}"
    for rest in ("invoke f=write value=7", "ok f=write", "invoke f=read", "ok f=read value=7")
]


@pytest.fixture
def verified(tmp_path):
    def verify(*lines, **options):
        path = tmp_path / "run.log"
        path.write_bytes("\n".join((*lines, "")).encode())
        return dscheck.verify(path, **options).traces[0]

    return verify


def write_and_read(written, read, write_key="key=x", read_key="key=x", end=""):
    return (
        *OTHER_KEY,
        f"INFO node=c kind=invoke f=write {write_key} {written}{end}",
        f"INFO node=c kind=ok f=write {write_key}",
        f"INFO node=d kind=invoke f=read {read_key}",
        f"INFO node=d kind=ok f=read {read_key} {read}",
    )


@pytest.mark.second_tier
@pytest.mark.parametrize("mapping", [None, "node = node\nlc = lc\naction = action"])
@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("INFO:root:{'node': 'a', 'lc': 3, 'mode': <Mode.A: 1>}", "unknown"),
        ("INFO:root:{'action': 'x', 'node': 'a', 'mode': <Mode.A: 1>}", "unknown"),
        ('INFO {"action":"x","node":"a"} (main.py:3)', "unknown"),
        ("INFO|node=a|lc=3", "unknown"),
        (f"{CRI} P node=a act\n{CRI} F ion=x", "accepted"),
        ("\0".join("INFO node=a action=x"), "unknown"),
        ("INFO:root:{'config': Config()}", "accepted"),
        ("INFO node=a lc=7 vars.x=1", "accepted"),
        ('INFO msg="next action=x, calc=3"', "accepted"),
    ],
)
def test_step_that_does_not_parse(verified, line, expected, mapping):
    assert verified(*CLOCKS, line, mapping=mapping, assume=["unused-statement"]).outcome == expected


def test_whole_operation_that_does_not_parse(verified):
    lines = ("INFO node=a f=write value=1 call=1 return=2", "INFO node=a f=read result=1 call=3 return=4")
    assert verified(*lines, "INFO {'node':'a','f':'read','result':V(2),'call':5,'return':6}").outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (write_and_read('value=v:{"id":1}', 'value=v:{"id":2}'), "rejected"),
        (write_and_read("value=5", "value=5", end=' {"a":1}'), "accepted"),
        (write_and_read("value=[5,1.5]", "value=[5,1.5]", end=' {"a":1}'), "accepted"),
        (write_and_read("value=1.1", "value=1.10", end=' {"a":1}'), "unknown"),
        (write_and_read("value=5", "value=nil", "key=  1", "key=1"), "unknown"),
        (write_and_read("value=5", "value=nil", "put:key=x"), "unknown"),
        (write_and_read("value=5", "value=5", "key = x", "key = y"), "unknown"),
        (write_and_read("value: 5", "value: 6"), "unknown"),
        (write_and_read("value=5", "value=5", 'msg="no key: x"', "key= n=1"), "accepted"),
        (write_and_read("value=5", "value=5", "key=x value: 5"), "accepted"),
    ],
)
def test_fields_of_operations(verified, lines, expected):
    assert verified(*lines).outcome == expected


def test_pattern_that_matches_two_clocks(verified):
    assert verified("T a 5", "T a 6 T a 3", pattern=r"(?<node>[a-z]) (?<lc>\d)").outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "rest",
    [
        ' INFO node=b kind=recv msg_id=1 peer=a {"a":1}',
        "\nINFO node=b kind=deliver msg_id=1 peer=a",
        "\nINFO node=a kind=send msg_id=2 peer=  c\nINFO node=b kind=recv msg_id=2",
    ],
)
def test_second_delivery(verified, rest):
    lines = ("INFO node=a kind=send msg_id=1 peer=b", f"INFO node=b kind=recv msg_id=1 peer=a{rest}")
    assert verified(*lines).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize("prefix", ["db-{} | ", "[pod/db-{}/db] "])
def test_line_of_two_containers(verified, prefix):
    one, two = prefix.format(1), prefix.format(2)
    assert verified(f"{one}role=leader term=2", f"{one}starting{two}role=leader term=2").outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("INFO node=n0 action=inc vars.x=  7", "unknown"),
        ("INFO node=n0 action=inc vars.x = 7", "unknown"),
        ("INFO node=n0 action=inc set:vars.x=7", "unknown"),
        ("INFO node=n0 action=inc INFO node=n0 action=inc", "unknown"),
        ("INFO node=n0 action=inc\nlast message repeated 2 times", "unknown"),
        ("INFO|node=n0|action=inc|x=7", "unknown"),
        ("INFO node=n0 action=  inc x=7", "unknown"),
        ("INFO node=n0 action=inc vars.x= n=1", "accepted"),
        ("INFO idle action= n=1", "accepted"),
    ],
)
def test_step_of_a_spec(verified, tmp_path, line, expected):
    spec = tmp_path / "counter.dsc"
    spec.write_text(COUNTER)
    assert verified("INFO node=n0 action=inc vars.x=1", line, spec=spec).outcome == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("mapping", "lines"),
    [
        ("node = n\nvc = c", ['n=a c={"a":1}', 'n=a c={"a":2}', "INFO {'n':'a','c':{'a':1},'m':M()}"]),
        (
            "node = n\nf = o\nvalue = v\nresult = r\ncall = s\nreturn = e",
            ["n=a o=write v=1 s=1 e=2", "n=a o=read r=1 s=3 e=4", "INFO {'n':'a','o':'read','r':M(),'s':5,'e':6}"],
        ),
        ("key = k", [line.replace("key=", "k=") for line in write_and_read("value=5", "value=nil", "k=  1", "k=1")]),
    ],
)
def test_broken_fields_of_a_mapping(verified, mapping, lines):
    assert verified(*lines, mapping=mapping).outcome == "unknown"
