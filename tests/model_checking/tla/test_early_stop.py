"""Versions of TLC after 2.15 stop before the search if any listed property ranges over an empty set."""

import pytest

from dscheck.model_checking.pipeline.tla import compare_check
from dscheck.model_checking.tla.tlc import SUCCESS, TAUTOLOGY, TEMPORAL_VIOLATION, Output
from tests.support.oracles.tlc import plan_of, unreduced

SPEC = """protocol Standby
const SPARES = 0 in 0..2
process Worker:
    var done: bool = false
    fair action finish when not done:
        done = true
process Spare[SPARES]:
    var ready: bool = false
eventually finishes: Worker.done
eventually warms for s in Spare: s.ready
final: true
"""


class EarlyStoppingTlc:
    def __init__(self, verdict_on_finishes):
        self.codes = {"warms": TAUTOLOGY, "finishes": verdict_on_finishes}

    def run(self, module, **_):
        listed = module.with_suffix(".cfg").read_text().split()
        code = next((code for name, code in self.codes.items() if name in listed), SUCCESS)
        return Output(f"@!@!@STARTMSG {code}:0 @!@!@\ntext\n@!@!@ENDMSG {code} @!@!@\n")


@pytest.mark.parametrize(("code", "status"), [(SUCCESS, "agrees"), (TEMPORAL_VIOLATION, "disagrees")])
def test_only_a_property_that_was_searched_is_confirmed(code, status, tmp_path):
    agreements = compare_check(EarlyStoppingTlc(code), *plan_of(SPEC), *unreduced(SPEC), tmp_path)
    statuses = {entry.subject: entry.status for entry in agreements}
    assert (statuses["finishes"], statuses["warms"]) == (status, "skipped")
