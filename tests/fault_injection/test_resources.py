"""A kind of fault with a resource of its own is one row and one class. The processes and the time are simulated."""

from contextlib import contextmanager
from dataclasses import replace
from unittest.mock import Mock

from dscheck.fault_injection.fault import Kind
from dscheck.fault_injection.faults.kinds import BUILT_IN, resources_of
from dscheck.fault_injection.messages import Job
from dscheck.fault_injection.processes.resource import Resource
from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.run_files import config_of, needs_linux
from tests.support.fixtures.simulated_clusters import Simulation


class Quotas(Resource):
    full = 0

    @contextmanager
    def launching(self, name, launch):
        launch.command = f"has a quota; {launch.command}"
        yield

    def review(self, verdict, faults):
        return replace(verdict, warnings=(f"{self.full} of {len(faults)}",))


def fill(cluster, hit):
    cluster.resource(Quotas).full += 1
    return hit.announce(cluster, "begins")


@needs_linux
def test_new_row_is_read_planned_injected_and_reviewed(tmp_path, monkeypatch):
    monkeypatch.setitem(BUILT_IN, "full", Kind("full", fill, lambda *_: None, resource=Quotas))
    config = config_of(tmp_path, nodes={"1": "ready; every 0.1 works"}, faults={"kinds": ["full", "pause"], "count": 2})
    (resource,) = resources_of(config.faults)
    verdict, _ = Simulation(config, tmp_path, monkeypatch).perform(resource(Job(config, 1, tmp_path), Mock()))
    assert (verdict.outcome, verdict.warnings) == (RunOutcome.ACCEPTED, ("1 of 1",))
    assert "[1] has a quota" in (tmp_path / "run.log").read_text()
