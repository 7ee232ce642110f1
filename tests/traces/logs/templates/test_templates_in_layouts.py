"""Generated messages become the same events in every layout of a log, with and without the prefilter."""

import json
import random
from collections.abc import Callable
from pathlib import Path

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.rules.lowering import read_rules
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, NEVER, fast_path
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.templates.reader import RuleReader
from tests.support.fixtures.sweeps import further_seeds

pytestmark = pytest.mark.second_tier

TIME = "2025-04-02T08:00:01.123456789Z"
WORDS = [
    "Task",
    "OK",
    "x",
    "null",
    "None",
    "s3_put",
    "re-sent",
    "a/b",
    "<in>",
    "é",
    "Größe",
    "完成",
    "404",
    "->",
    "it's",
]
VALUES = ["7", "8f2c", "a.b", "pay[7]", "/tmp/x", "é", "u@x.org", "-1.5", "a:b"]
LAYOUTS: dict[str, Callable[[str], str]] = {
    "bare": lambda text: text,
    "logging": lambda text: f"INFO:shop.api:{text}",
    "dated": lambda text: f"2025-04-02 08:00:01,123 - shop - INFO - {text}",
    "coloured": lambda text: f"\x1b[32m{TIME}\x1b[0m | INFO | \x1b[1m{text}\x1b[0m",
    "compose": lambda text: f"web-1  | {TIME} {text}",
    "syslog": lambda text: f"Apr  2 08:00:01 db1 shop[12]: {text}",
    "cri": lambda text: f"{TIME} stdout F {text}",
    "json": lambda text: json.dumps({"time": TIME, "message": text}),
    "json with tabs": lambda text: json.dumps({"msg": text.replace(" ", "\t")}, ensure_ascii=False),
    "json of Go and PHP": lambda text: json.dumps({"msg": text}).replace("/", r"\/").replace("<", r"\u003c"),
    "logfmt": lambda text: f"time={TIME} level=info msg={json.dumps(text, ensure_ascii=False)}",
    "dict": lambda text: repr({"event": text, "level": "info"}),
    "docker": lambda text: json.dumps({"log": json.dumps({"msg": text}) + "\n", "stream": "stdout", "time": TIME}),
}


@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 40)], ids=len)
@pytest.mark.parametrize("layout", LAYOUTS)
def test_every_matching_line_is_an_event(layout: str, seeds: range, tmp_path: Path) -> None:
    for seed in seeds:
        chance = random.Random(f"{layout} {seed}")
        words = chance.sample(WORDS, chance.randint(1, 3))
        words.insert(chance.randint(0, len(words)), "{id}")
        template = " ".join(words)
        values = [chance.choice(VALUES) if chance.random() < 0.4 else None for _ in range(20)]
        messages = [template.format(id=value) if value else f"polled {at} times" for at, value in enumerate(values)]
        (tmp_path / "app.log").write_text("".join(f"{LAYOUTS[layout](text)}\n" for text in messages), "utf-8")
        rules = read_rules(SourceFile("rules.dsc", f'event done = "{template}"\n'))
        for thresholds in (NEVER, AT_ONCE):
            with fast_path(thresholds):
                (trace,) = RuleReader(rules).read([str(tmp_path / "app.log")], None, ReadOptions())
            found = {event.place.line: event.other["id"] for event in trace.events}
            assert found == {line: value for line, value in enumerate(values, 1) if value}, (seed, template)
