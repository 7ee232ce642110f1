"""Lines behind the prefixes of a container runtime have the same events in blocks as one by one."""

import json
import random
from datetime import timedelta

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.rules.lowering import read_rules
from dscheck.traces.logs.meaning.entries import EntryReader
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, NEVER, fast_path
from dscheck.traces.logs.syntax.service_logs.collection_times import time_of_writing, without_delay
from dscheck.traces.logs.syntax.service_logs.log_lines import TIME
from tests.support.generators.exported_lines import COUNT, LAYOUTS, RULES, START, generated, seen

pytestmark = pytest.mark.second_tier

COLLECTED = "{at:%Y-%m-%dT%H:%M:%S.%f}007Z"
PREFIXES = {
    "compose": "web-{pod}  | ",
    "compose with times": f"web-{{pod}}  | {COLLECTED} ",
    "kubectl": f"[pod/web-{{pod}}/app] {COLLECTED} ",
    "cri": f"{COLLECTED} stdout F ",
}
ODD_PREFIXES = [
    lambda prefix, text: prefix.replace(" F ", " P ") + text,
    lambda prefix, text: f"{prefix}{text} web-9 | [pod/web-9/app] role=leader",
    lambda _, text: text,
    lambda _, text: f"web-1  | {text}",
    lambda _, text: f"web-1  | 2025-05-07T01:00:00.000000007Z {text}",
    lambda _, text: json.dumps({"log": f"{text}\n{text}\n", "stream": "stdout", "time": "2025-05-07T01:00:00Z"}),
]
QUICK = [("compose", "json"), ("kubectl", "local"), ("cri", "undated")]


@pytest.mark.parametrize(
    ("prefix", "layout"),
    [
        pytest.param(prefix, layout, marks=pytest.mark.second_tier if (prefix, layout) in QUICK else pytest.mark.slow)
        for prefix in PREFIXES
        for layout in LAYOUTS
        if layout != "attributes"  # JSON without a time is not read in blocks.
    ],
)
def test_blocks_have_the_events_of_the_general_reader(prefix, layout, tmp_path, monkeypatch):
    lines = []
    for number, (at, _, message) in enumerate(generated(random.Random(prefix + layout), layout)):
        start = PREFIXES[prefix].format(pod=number // 5 % 2, at=at)
        join = ODD_PREFIXES[number // 24 % len(ODD_PREFIXES)] if number % 24 == 22 else str.__add__
        lines += [join(start, text) for text in message.splitlines()]
    path = tmp_path / "all.log"
    path.write_text("\n".join((*lines, "")), "utf-8")
    parsed = []
    entry = EntryReader.entry
    monkeypatch.setattr(EntryReader, "entry", lambda self, line: parsed.append(line) or entry(self, line))
    for name, text in RULES.items():
        rules = read_rules(SourceFile("rules.dsc", text))
        with fast_path(NEVER):
            expected = seen(path, rules, "log")
        parsed.clear()
        with fast_path(AT_ONCE):
            found = seen(path, rules, "log")
        for own, other in zip(found, expected, strict=True):
            assert own == other, name
        if name == "lines" and (prefix, layout) in QUICK:
            assert sum(line[0] > 0 for line in parsed) < 0.75 * COUNT


def test_times_compared_as_text_are_corrected_like_parsed_ones():
    chance = random.Random(1)
    for _ in range(1000):
        at = START + timedelta(microseconds=chance.randrange(4000) * chance.choice([1, 1000, 10**6]))
        delay = timedelta(microseconds=chance.choice([-700, 0, 1, 999, 10**6, 3600 * 10**6]))
        collected = f"{at + delay:%Y-%m-%dT%H:%M:%S.%f}{chance.choice(['000', '417'])}Z"
        fraction = f"{chance.choice('.,')}{at:%f}000"[: chance.choice([0, 2, 4, 7, 8, 10])]
        written = f"{at:%Y-%m-%d}{chance.choice('T ')}{at:%H:%M:%S}{fraction}{chance.choice(['', 'Z', '+01:00'])}"
        assert time_of_writing(collected, written) == without_delay({TIME: collected}, written)[TIME]
