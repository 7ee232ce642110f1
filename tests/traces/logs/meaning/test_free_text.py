"""A plan gives each line the parts that the general reader finds in it, whatever its free text is."""

import json
import random
import re

import pytest

from dscheck.traces.logs.meaning.entry_blocks import ABOUT_OTHER_LINES, EntryBlock, PlannedLines
from dscheck.traces.logs.meaning.entry_parts import EntryParts
from dscheck.traces.logs.meaning.shape_plans import ShapePlans
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, fast_path
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.service_logs.log_lines import split_prefix
from dscheck.traces.logs.syntax.shapes import word_counts
from dscheck.traces.logs.syntax.signals import reports_lost_lines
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
    "2026-03-14 10:00:01.250  INFO 71 --- [Test worker] ^    : ",
    "10:00:01.250 [Test worker] INFO  ^ - ",
    "2026-03-14T10:00:01.250Z\tINFO\t^\t",
    "2026/03/14 10:00:01 worker ",
    "2026-03-14 10:00:01 INFO [a] ",
    "2026-03-14 10:00:01 INFO state: ",
    "[web app] [~] ",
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
acquired a::b Main$1 a/b.go:7 +0000 PM 完成，重试 🚀 упал
"""  # noqa: RUF001 - Chinese has its own comma.
PHRASES = [
    *("Sat Mar 14 10:00:01 UTC 2026", "14 Mar 2026 10:00:01 GMT", "Mar 14, 2026 10:00:01 AM"),
    *("2026-03-14 10:00:01 +0000 UTC", "12 lines dropped", "message repeated 2 times"),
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


def compare(lines):
    """Return how many lines have a plan."""
    parse = EntryParts()
    block = LineBlock("".join(f"{line}\n" for line in lines).encode(), 1, len(lines))
    with fast_path(AT_ONCE):
        plans = ShapePlans(parse)
    plans.min_lines = 4
    planned = plans.of(block)
    counts = word_counts(block.data, ABOUT_OTHER_LINES)
    for shape, plan in planned:
        columns = {name: plan.copied(name, shape) for name in plan.parts}
        about_others = set(EntryBlock(PlannedLines(block, [(shape, plan)], counts, False)).about_other_lines())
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
