"""A plan gives each line the parts that the general reader finds in it, whatever its free text is."""

import json
import random
import re

import pytest

from dscheck.traces.events.arrays import np
from dscheck.traces.logs.meaning.entry_parts import EntryParts
from dscheck.traces.logs.meaning.shape_plans import ShapePlans
from dscheck.traces.logs.meaning.shaped_blocks import ShapedBlock, about_other_lines
from dscheck.traces.logs.meaning.slot_trials import SLOT
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, fast_path
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.service_logs.log_lines import split_prefix
from dscheck.traces.logs.syntax.signals import reports_lost_lines
from dscheck.traces.native.library import native_library
from dscheck.traces.native.line_shapes import MAX_SLOTS, FreeText, SlotKind
from tests.support.fixtures.sweeps import further_seeds

# `~` stands for some words, and `^` for one.
PREAMBLES = [
    "2026-03-14T10:00:01.250Z INFO [n1] ",
    "2026-03-14 10:00:01,250 INFO ",
    "2026-03-14 10:00:01 [alice] ",
    "2026-03-14 10:00:01 - shop - WARNING - ",
    "2026-03-14 10:00:01.250  INFO 71 --- [^] a.b.Pay : ",
    "10:00:01 ",
    "10:00:01 INFO ",
    "Mar 14 10:00:01 ^ app[71]: ",
    "Mar 14 10:00:01 host ",
    "<14>1 2026-03-14T10:00:01Z host app 71 - - ",
    "I0314 10:00:01.250000 71 main.go:7] ",
    "[Sat Mar 14 10:00:01 2026] [^] ",
    "1773482401 ",
    "INFO:root:",
    "10.0.0.1 - ^ [14/Mar/2026:10:00:01 +0000] ",
    "2026-03-14 10:00:01.250  INFO 71 --- [    Test worker] ^    : ",
    "10:00:01.250 [    Test worker] INFO  ^ - ",
    "2026-03-14T10:00:01.250Z\tINFO\t^\t",
    "2026/03/14 10:00:01 worker ",
    "2026-03-14 10:00:01 INFO [a] ",
    "2026-03-14 10:00:01 INFO state: ",
    "[ web app] [~] ",
    "",
]
BODIES = [
    *("~", "~ (~) ~", "~ [^] ~", "~ '^' ~", '~ {"^": 1, "b": "^"}', "~: ~", "~ - ~", "~ | ~"),
    *("~ K=^", "~ K=^ ~ K=^", 'K=^ K="~" ~', "~ K=~", "~ {'K': '^', 'K': N}", "~ Job(K=^, K=~)"),
]
KEYS = "user node role term kind msg seq level pid action hold type tz date time host value lock stream"
WORDS = """
job done alice Alice worker ok send recv leader Leader follower crash true None null nil info error Error warn
ERROR INFO E W I - -- > | : 0 1 7 12 007 2026 1.0 1.50 -3 1e5 1773482401 3ms n1 7f3a9c01 a.b.C a.b.PayError app:
app[7]: 10:00:01 10:00 2026-03-14 2026-03-14T10:00:01Z 14/Mar/2026 Mar Sat pm UTC CET +0100 10.0.0.1:80 previous
old stdout é 世界 a\u00a0b done. done, it's Caused by: dropped lines became elected MainThread
acquired a::b Main$1 a/b.go:7 +0000 PM 🚀 упал
"""
PHRASES = [
    *("Sat Mar 14 10:00:01 UTC 2026", "14 Mar 2026 10:00:01 GMT", "Mar 14, 2026 10:00:01 AM"),
    *("2026-03-14 10:00:01 +0000 UTC", "完成，重试", "12 lines dropped", "message repeated 2 times"),
]


def random_layout(chance):
    text = chance.choice(PREAMBLES) + chance.choice(BODIES)
    members = ', "K": "^", "K": N, "K": "~"'
    layout = chance.choice(
        [
            *[text] * 4,
            f"web-1  | {text}",
            f"web | {text}",
            f"2026-03-14T10:00:01.250000000Z stdout F {text}",
            json.dumps({"log": f"{text}\n", "stream": "stdout", "time": "2026-03-14T10:00:01.25Z"}),
            f'{{"time": "2026-03-14T10:00:01Z", "msg": {json.dumps(chance.choice([text, *BODIES]))}{members}}}',
            f'{{"data": {{"K": "^", "K": N}}, "K": "^"{members}}}',
            'ts=2026-03-14T10:00:01Z level=^ msg="~" K=^ K=N',
        ]
    )
    for key in chance.sample(KEYS.split(), layout.count("K")):
        layout = layout.replace("K", key, 1)
    return layout.replace(" N", " `").replace("=N", "=`")


def random_line(chance, layout):
    vocabulary = re.split("[ \n]", WORDS.strip()) + PHRASES

    def words(count):
        return " ".join(chance.choice(vocabulary if chance.random() < 0.3 else vocabulary[:3]) for _ in range(count))

    holes = {
        "~": lambda: words(chance.randint(1, 5)),
        "^": lambda: words(1),
        "`": lambda: str(chance.choice([0, 7, 1.5])),
    }
    return "".join(holes[one]() if one in holes else one for one in layout)


def planned_lines(lines):
    block = LineBlock("".join(f"{line}\n" for line in lines).encode(), 1, len(lines))
    with fast_path(AT_ONCE):
        plans = ShapePlans(EntryParts())
    plans.min_lines = 4
    return block, plans.of(block)


def compare(lines):
    """Return how many lines have a plan."""
    parse = EntryParts()
    block, planned = planned_lines(lines)
    about_others = set(about_other_lines(block, lines))
    for shape, plan in planned:
        columns = {name: plan.copied(name, shape) for name in plan.parts}
        for row, index in enumerate(shape.indices.tolist()):
            found = parse(lines[index].encode())
            if found is None:
                text = split_prefix(lines[index])[1].lower()
                is_harmless = "dropped" in text and not reports_lost_lines(text)
                assert index in about_others or is_harmless, lines[index]
            else:
                assert repr({name: column[row] for name, column in columns.items()}) == repr(found[1]), lines[index]
    return sum(len(shape.indices) for shape, _ in planned)


@pytest.mark.parametrize("seeds", [range(6), *further_seeds(6, 100)])
def test_plans_agree_with_the_general_reader(seeds):
    planned = 0
    for seed in seeds:
        chance = random.Random(seed)
        layout = random_layout(chance)
        planned += compare([random_line(chance, layout) for _ in range(200)])
    assert planned > 20 * len(seeds)


def in_docker(text):
    return json.dumps({"log": f"{text}\n", "stream": "stdout", "time": "2026-03-14T10:00:01.25Z"})


def in_json(members):
    return f'{{"time": "2026-03-14T10:00:01Z", "level": "info", {members}}}'


# A layout, its usual text, and a text that the general reader does not merely copy.
DECIDING = {
    "fraction as a sequence number": ("10:00:01 INFO [n1] job done seq=~", "4", "4.5"),
    "duration under the key of a time": ("[n1] a b c ERROR 2026-03-14 10:00:01 done time=~", "now", "3ms"),
    "level in brackets": ("10:00:01 [ web app] [~] job done", "shop", "error"),
    "logger after a thread with a space": (
        "10:00:01  INFO 71 --- [    Test worker] ~    : job done",
        "shop",
        "a.b.Pay",
    ),
    "zone in a field": ('time="2026-03-14 10:00:01" level=info msg=done tz=~', "home", "CET"),
    "kind of an event": (in_json('"msg": "done", "kind": "~"'), "Deployment", "send"),
    "message id with a space": (in_json('"kind": "send", "msg": "~"'), "sending vote", "ping 12"),
    "one word before a level": ("[n1] 10:00:01 (x) ~ [error] done", "job is done", "shop"),
    "former value": ("10:00:01 INFO [n1] term=2 ~ term=2", "same as", "as previous"),
    "level after a word": ("10:00:01 [n1] ~", "job is done", "shop ERROR failed"),
    "process of RFC 5424": ("10:00:01 INFO [n1] ~ [meta] done", "job is done", "host app 71 id"),
    "afternoon": ("INFO [n1] 10:00:01 ~", "job done", "pm done"),
    "first word as a logger": ("10:00:01 INFO [alice] ~", "job done", "alice left"),
    "first letter as a logger": ("10:00:01 INFO [a] ~", "job done", "acquired it"),
    "object after a colon": ('10:00:01 INFO [n1] (x) ~{"id": 7}', "job done - bye", "job has payload:"),
    "process before dashes": ("10:00:01 INFO [n1] ~", "job done - bye", "app 71 - - done"),
    "compact date beside a port": ("[n1] a b c ~", "job done at db:8080", "job ERROR 20260314T100001 db:8080"),
    "time after a level": ("[n1] a b c ~", "job done at 10:00", "job ERROR 2026-03-14 10:00:01 failed"),
    "time after the preamble": ("[n1] INFO ~ ts=3", "job done at 10:00", "Mar 14 10:00:01 done"),
    "date of Java": ("10:00:01 INFO [n1] granted until=~", "now and then", "Sat Mar 14 10:00:01 UTC 2026"),
    "date of Go": ("10:00:01 INFO [n1] granted until=2026-03-14 10:00:01 ~", "x7 x8", "+0000 UTC"),
    "lost lines": ("10:00:01 INFO [n1] ~", "job done", "just dropped 12 lines"),
    "lost lines after an escape": (in_docker("10:00:01\tWARN\tmain.go:7\t12 ~"), "rows written", "log lines dropped"),
    "repeated line": ("Mar 14 10:00:01 host app[71]: ~", "job done", "last message repeated 2 times"),
    "cause of an exception": ("Caused ~", "in: part", "by: timeout"),
    "chained exception": ("The above ~", "job is done", "exception was the direct cause"),
}


@pytest.mark.parametrize("name", DECIDING)
def test_text_that_decides_the_reading_is_not_copied(name):
    layout, usual, deciding = DECIDING[name]
    assert compare([layout.replace("~", usual)] * 4 + [layout.replace("~", deciding)] * 4) >= 4


CUTS = {
    "7 INFO [n1] job 7 is done user=bob n=1.5": "7 INFO [n1] <PROSE> user=<WORD> n=<NUMBER>",
    "job done key =a": "<PROSE> key =<WORD>",
    "key =a": "key =<WORD>",
    '{"a b": "x", "n": 7, "m": 1e5, "t": true}': '{"a b": "<WORD>", "n": <NUMBER>, "m": 1e5, "t": true}',
    "a=null b=007 c=1773482401 d=x.": "a=null b=<WORD> c=1773482401 d=<WORD>.",
    "None left": "None <PROSE>",
    "job done app[7]": "<PROSE> <WORD>[<NUMBER>]",
    "job done\u00a0x": "<PROSE>\u00a0x",
    "job done\u2028x": "<PROSE>\u2028x",
    r"job done (\n7) (#012) (10:00)": r"<PROSE> (\n7) (#012) (10:00)",
    "job done - bye": "<PROSE_WITH_MARKS>",
    "job done: bye": "<PROSE_WITH_MARKS>",
    "job done db:8080": "<PROSE_WITH_PORT>",
    "job done 10:00": "<PROSE_WITH_TIME>",
    "at=Mar 14 10:00:01 UTC job done": "at=Mar 14 10:00:01 UTC <PROSE>",
    "n=1 " * (MAX_SLOTS + 1): "n=<NUMBER> " * MAX_SLOTS + "n=1 ",
    "long " * 500: "long " * 500,
}


@pytest.mark.parametrize("line", CUTS, ids=lambda line: line[:30])
def test_only_free_text_is_cut(line):
    text = np.frombuffer(f"{line}\n".encode(), np.uint8)
    cut = FreeText(native_library(), text, np.array([0, len(text)]), np.arange(1), bytes(MAX_SLOTS)).cut.tobytes()
    assert SLOT.sub(lambda slot: f"<{SlotKind(slot[0][0]).name}>".encode(), cut).decode() == f"{CUTS[line]}\n"


def test_each_reader_sees_one_line_of_each_plan():
    lines = planned_lines(["10:00:01 INFO [n1] job done"] * 4 + ["10:00:01 INFO [n1] job done user=bob"] * 4)
    shown = []
    for reader, stop in (("first", 4), ("first", 8), ("first", 8), ("second", 8)):
        block = ShapedBlock(*lines, prefers_preamble=False)
        block.irregular.clear()
        block.show_examples(range(1, stop), reader)
        shown.append(block.irregular)
    assert shown == [{1}, {4}, set(), {1, 4}]


@pytest.mark.parametrize(("rare", "irregular"), [("10:00:01 WARN other", {4}), ("    and more", {3, 4})])
def test_line_without_a_plan_needs_the_one_before_only_if_it_may_continue_it(rare, irregular):
    usual = ["10:00:01 INFO [n1] job done"] * 4
    block = ShapedBlock(*planned_lines([*usual, rare, *usual]), prefers_preamble=False)
    assert block.irregular == {*irregular, 8}
