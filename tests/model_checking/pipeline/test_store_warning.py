"""Tests the warning that a store turns reductions off."""

from pathlib import Path

import pytest

from dscheck.base.options import CheckOptions, Limits, NativeOptions
from dscheck.model_checking import pipeline
from dscheck.model_checking.engines.reductions.applicability import store_warning
from tests.support.oracles.unreduced_search import systems

PLAIN = "protocol Plain\nprocess P:\n    timer t\n    on start:\n        start t\n    on timeout t:\n        pass\n"
TIMED = PLAIN.replace("timer t", "timer t = 5")
COMPACT = NativeOptions(store="compact", workers=1)


@pytest.mark.parametrize(
    ("spec", "options", "quoted"),
    [
        (TIMED, CheckOptions(native=COMPACT), {"--store compact", "hull", "inclusion"}),
        (TIMED, CheckOptions(native=NativeOptions(cluster="local:1"), reduce="hull"), {"--cluster", "hull"}),
        (TIMED, CheckOptions(native=COMPACT, reduce="none"), set()),
        (TIMED, CheckOptions(), set()),
        (PLAIN, CheckOptions(native=COMPACT), set()),
    ],
)
def test_the_warning_names_only_the_reductions_that_are_lost(spec, options, quoted):
    assert set(store_warning(*systems(spec), options).split("`")[1::2]) == quoted


@pytest.mark.second_tier
def test_the_warning_is_sent_once_before_the_search():
    reports = []
    options = CheckOptions(checks=("two",), native=COMPACT, limits=Limits(max_states=10))
    pipeline.check_paths([Path(__file__).parents[3] / "specs" / "lamport_mutex.dsc"], options, observer=reports.append)
    assert "`ranks`" in reports[0].warning
    assert not any(report.warning for report in reports[1:])
