"""A line that differs from a template in a larger unit is a near match."""

import json

import pytest

import dscheck
from dscheck.language.rules.quantities import unit_filter
from dscheck.language.rules.templates import template_of
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, NEVER, fast_path

IN_SECONDS = 'event slow = "took {t}s"\n'


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("template", "line", "more", "outcome"),
    [
        ("took {t}ms", "took 1.2s", "", "unknown"),
        ("took {t}ms", "took 0.7s", "", "unknown"),
        ("took {t}ms", "took 1m0.5s", "", "unknown"),
        ("took {t} milliseconds", "took 2 seconds", "", "unknown"),
        ("read {t}ms, wrote {u}ms", "read 1.2s, wrote 3.4s", "", "unknown"),
        ("took={t}ms", "took=1.2s", "", "unknown"),
        ("took={t}ms", "took=0s", "", "accepted"),
        ("took {t}ms to commit", "took 2s to load and to commit", "", "accepted"),
        ("{t}ms latency", "every 10s we report latency", "", "accepted"),
        ("{t}ms latency", "1.2s latency", "", "unknown"),
        ("waited {t}ms of 5s", "waited 20s of 60s", "", "accepted"),
        ("times {t}ms {u}ms end", "times 2s 3ms end", "", "unknown"),
        ("GET({t}ms) id={u}", "GET(1.2s) id=4", "", "unknown"),
        ("waited {t}ms of 5s", "waited 1m 2s of 5s", "", "unknown"),
        ("times {u}ms {t}ms", "times 870µs 2s", "", "unknown"),
        ("heap {t}MB", "heap 1.1GB", "", "unknown"),
        ("took {t}ms", "query took 1.2s", 'optional event query = "query"\n', "unknown"),
        ("took {t}ms", "took 0s", "", "accepted"),
        ("took {t}ms", "took 0.0s", "", "accepted"),
        ("took {t}ms", "took 870µs", "", "accepted"),
        ("took {t}ms", "took 3 steps", "", "accepted"),
        ("took {t}ms", "overtook 2s", "", "accepted"),
        ("took {t}ms", "took 1.2s", IN_SECONDS, "accepted"),
        ("took {t}ms", "took 1.2s", 'event whole = "took {d}"\nrule w: forall e in whole: e.d < 500ms', "rejected"),
    ],
)
def test_only_an_unread_larger_unit_is_unknown(template, line, more, outcome, tmp_path):
    usual = [template.format(t=20, u=30)] * 3
    (tmp_path / "db.log").write_text("".join(f"10:00:01 INFO {text}\n" for text in (*usual, line, *usual)), "utf-8")
    (tmp_path / "rules.dsc").write_text(f'event q = "{template}"\nrule fast: forall e in q: e.t < 500\n{more}', "utf-8")
    for thresholds in (NEVER, AT_ONCE):
        with fast_path(thresholds):
            assert dscheck.verify(tmp_path / "db.log", rules=tmp_path / "rules.dsc").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("text", ["{t}ms", "{t} ms", "{t}ns", "{t}µs", "{t}h", "{n}MB {t}ms"])
def test_unit_filter_passes_every_line_that_concerns_a_template(text):
    template = template_of("e", text, 1)
    passes = unit_filter(template.units)
    for line in ("3ms", "3 ms", "1.2s", "1m3s", "2 minutes.", "4µs", "7ns", "5.s", "1h", "2GB 1s", "items"):
        if template.exact.search(line) or template.loose.match(line) or template.has_larger_unit(line):
            assert passes(line)
            assert passes(json.dumps(line))
    assert not passes("read 31 rows in 13 segments")
