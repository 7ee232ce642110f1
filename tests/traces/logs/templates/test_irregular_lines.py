"""A line that a block cannot read as columns is left to the reader of single lines."""

import json

import pytest

import dscheck
from dscheck.base.source import SourceFile
from dscheck.traces.events.packed_events import packed
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, NEVER, fast_path
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.templates.reader import RuleReader
from dscheck.verification.binding.declared.fields import read_rule_file

TIME = "2025-03-14T10:00:01Z"
DONE = 'event done = "job {id} done"\n'
READS = DONE + "rule r: forall e in done: e.level != none and e.size != none and e.node != none\n"
ORDERS = DONE + "rule r: forall a, b in done: a -> b implies a.id < b.id\n"
LINES = 'rule r: forall e in lines: e.level != "ERROR" and e.message != none\n'


def text(message):
    return f"{TIME} INFO {message}"


def record(message, **fields):
    return json.dumps({"time": TIME, "level": "info", "msg": message} | fields)


def in_container(message):
    return f"web-1 | {text(message)}"


SIZED = record("job 7 done", size=1)
# The rules, the layout of the ordinary lines, and the lines among them that need more care.
CASES = {
    "lost lines": (READS, text, [text("logger dropped 3 lines")]),
    "repetition": (READS, text, [text("job 7 done"), text("last message repeated 2 times")]),
    "level in a pair": (READS, text, [f"{TIME} job {at} done level=error" for at in (7, 8, 9)]),
    "nested field": (READS, text, [text(f'job {at} done {{"extra": {{"size": {at}}}}}') for at in (7, 8, 9)]),
    "message between events": (ORDERS, text, [text(f"sent node=a kind=send msg_id={at}") for at in (1, 2)]),
    "day apart from the time": (READS, text, [f"2025-03-15 INFO 10:00:0{at} job 7 done" for at in (1, 2)]),
    "repeated member": (READS, record, [SIZED, SIZED.replace("}", ', "size": 2}')]),
    "level of a record": (LINES, record, [record("lost", level="error")]),
    "second container": (READS, text, [in_container(f"job {at} done web-{at} | role=leader") for at in (1, 2)]),
}


def reading(rules, path, thresholds):
    reader = RuleReader(rules)
    with fast_path(thresholds):
        (trace,) = reader.read([str(path)], None, ReadOptions())
    events = [(one.place.line, one.node, one.action, one.time, one.kind) for one in trace.events]
    names = [
        name for name in ("level", "message", "size") if name in {getattr(one, "name", "") for one in rules.terms()}
    ]
    return events, [list(packed(trace.events).field_values(name)) for name in names], reader.doubts, trace.unparsed


@pytest.mark.parametrize("case", CASES)
def test_line_in_a_block_is_read_as_if_alone(case, tmp_path):
    source, layout, unusual = CASES[case]
    rules = read_rule_file(SourceFile("rules.dsc", source))
    usual = [layout(f"job {at} done") for at in range(3)]
    path = tmp_path / "app.log"
    path.write_text("\n".join((*usual, *unusual, *usual, "")), "utf-8")
    assert reading(rules, path, AT_ONCE) == reading(rules, path, NEVER)


def test_message_without_a_template_still_orders_events(tmp_path):
    path = tmp_path / "app.log"
    path.write_text(f"{text('job 1 done node=a')}\n{text('sent node=a kind=send msg_id=1')}\n", "utf-8")
    (trace,) = RuleReader(read_rule_file(SourceFile("rules.dsc", ORDERS))).read([str(path)], None, ReadOptions())
    assert [event.kind for event in trace.events] == ["internal", "send"]


@pytest.mark.parametrize(("process", "code"), [(4102, 0), (4101, 3)], ids=["replacement", "killed process"])
def test_block_of_shapes_reads_a_process_id_in_brackets(process, code, tmp_path):
    def turns(own, node):
        return [(own, f"{node} takes the lock"), (own, f"{node} gives the lock")] * 5

    printed = [*turns(4101, "n1"), (4101, "n1 takes the lock"), (900, "killed n1"), *turns(5101, "n2")]
    printed += [*turns(4102, "n1"), *[(process, "n1 is busy")] * 3, *turns(5101, "n2")]
    path = tmp_path / "app.log"
    with path.open("w", encoding="utf-8") as file:
        for second, (own, message) in enumerate(printed):
            time = f"2025-03-14T10:00:{second:02}.250Z"
            line = f"{time} INFO app [{own}] {message}\n"
            print(json.dumps({"log": line, "stream": "stdout", "time": time}), file=file)
    rules = tmp_path / "rules.dsc"
    rules.write_text(
        'event takes = "{node} takes the lock" as "lock=jobs hold=true"\n'
        'event gives = "{node} gives the lock" as "lock=jobs hold=false"\n'
        'event down = "killed {node}" as "action=crash"\n',
        "utf-8",
    )
    for thresholds in (NEVER, AT_ONCE):
        with fast_path(thresholds):
            assert dscheck.verify(path, rules=rules).exit_code() == code
