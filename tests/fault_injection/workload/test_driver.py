"""The driver goes through all its phases with a store in memory, and saves why it has ended."""

from dataclasses import replace
from threading import Lock

import pytest

import dscheck
from dscheck.fault_injection.config.workload import ACKNOWLEDGED
from dscheck.fault_injection.workload import driver
from dscheck.fault_injection.workload.messages import (
    JOB_FILE,
    START_FILE,
    STATE_FILE,
    STOP_FILE,
    DriverJob,
    Phase,
    load,
    save,
)
from dscheck.fault_injection.workload.replies import FIRST_VALUE, trial_key
from tests.support.fixtures.workloads import REGISTERS, SET, MemoryStore

WRITES = replace(REGISTERS, operations=("read", "write"))


class Store(MemoryStore):
    """Is down before the trial, and stops the clients after the first update that follows it."""

    def __init__(self, folder, fault, **outputs):
        super().__init__(**outputs)
        self._folder = folder
        self._fault = fault
        self._lock = Lock()

    def _stop(self):
        with self._lock:  # The final reads come from several threads.
            save(self._folder / STOP_FILE, frozenset())

    def apply(self, request):
        if request.key == trial_key(0):
            return "down"
        name = super().apply(request)
        if self._fault == "refuses" and not request.key.startswith("try"):
            if not request.value:
                self._stop()
            return "down" if request.value else name
        if request.value and not request.key.startswith("try"):
            self._stop()
            if self._fault == "loses":
                del self.data[request.key]
            self.is_down = self._fault == "dies"
        return name


@pytest.fixture
def perform(tmp_path, monkeypatch, fake_time):
    monkeypatch.setattr(driver, "_SAVE_SECONDS", 0.001)

    def perform(settings, fault=None, **outputs):
        store = Store(tmp_path, fault, **outputs)
        monkeypatch.setattr(driver.Driver, "_connect", lambda *_: store)
        save(tmp_path / JOB_FILE, DriverJob(replace(settings, clients=1), tmp_path / "history.jsonl", 1, 0, 10))
        (tmp_path / START_FILE).touch()
        driver.Driver(tmp_path).perform()
        return load(tmp_path / STATE_FILE).phase

    return perform


@pytest.mark.parametrize(("settings", "check"), [(WRITES, {"model": "register"}), (SET, {"workload": "set"})])
def test_final_reads_find_a_loss(perform, tmp_path, capfd, settings, check):
    assert perform(settings, "loses") is Phase.DONE
    assert ACKNOWLEDGED in capfd.readouterr().out
    assert dscheck.verify(tmp_path / "history.jsonl", **check).outcome == "rejected"


def test_only_an_acknowledged_update_is_progress(perform, capfd):
    assert perform(WRITES, "refuses") is Phase.DONE
    assert ACKNOWLEDGED not in capfd.readouterr().out


@pytest.mark.usefixtures("capfd")
def test_dead_store_is_unreadable(perform):
    assert perform(WRITES, "dies") is Phase.UNREADABLE


def test_store_whose_errors_look_like_successes_is_refused(perform):
    assert perform(WRITES, down=(0, "OK")) is Phase.REFUSED


def test_workload_that_runs_out_of_values_is_refused(perform, monkeypatch):
    monkeypatch.setattr(driver, "LAST_VALUE", FIRST_VALUE + 6)  # The trial takes seven.
    assert perform(WRITES) is Phase.REFUSED
