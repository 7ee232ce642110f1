"""A system that lacks a part of the network faults is refused. Its answers are fakes, so no network is changed."""

from contextlib import nullcontext
from subprocess import CompletedProcess
from unittest.mock import Mock

import pytest

from dscheck.fault_injection.messages import RunEnded
from dscheck.run_results.runs import ProblemKind
from tests.support.fixtures.run_files import needs_linux

pytestmark = needs_linux

WORKING = {
    "enter_new_network": Mock(),
    "_configure": Mock(),
    "lending_network_rights": nullcontext,
    "shutil": Mock(**{"which.return_value": "ip"}),
    "subprocess": Mock(**{"run.return_value": CompletedProcess([], 0)}),
    "finds_sockets": lambda: True,
}
DEFECTS = {
    "none": {},
    "no namespace": {"enter_new_network": Mock(side_effect=PermissionError)},
    "no settings": {"_configure": Mock(side_effect=PermissionError)},
    "no ip": {"shutil": Mock(**{"which.return_value": None})},
    "no veth": {"subprocess": Mock(**{"run.return_value": CompletedProcess([], 2, stderr="unknown device type")})},
    "no sockets listed": {"finds_sockets": lambda: False},
    "no table of sockets": {"finds_sockets": Mock(side_effect=OSError)},
}


@pytest.mark.parametrize("defect", DEFECTS.values(), ids=DEFECTS)
def test_place_needs_each_part(monkeypatch, defect):
    from dscheck.fault_injection.network import namespaces

    for name, fake in (WORKING | defect).items():
        monkeypatch.setattr(namespaces, name, fake)

    def prepare():
        namespaces.enter_new_place(range(40000, 41000))
        namespaces.require_socket_tables()

    with pytest.raises(RunEnded) if defect else nullcontext() as end:
        prepare()
    assert not defect or end.value.verdict.problem_kind is ProblemKind.UNSUPPORTED


def test_read_only_settings_name_the_option_of_the_container(monkeypatch):
    from dscheck.fault_injection.network import namespaces

    for name, fake in (WORKING | DEFECTS["no settings"]).items():
        monkeypatch.setattr(namespaces, name, fake)
    with pytest.raises(RunEnded) as end:
        namespaces.enter_new_place(range(40000, 41000))
    assert "--security-opt systempaths=unconfined" in " ".join(end.value.verdict.notes)


@pytest.mark.parametrize(("code", "output", "is_refused"), [(0, "", False), (0, '["no", ""]', True), (1, "", True)])
def test_failed_probe_is_an_obstacle(monkeypatch, code, output, is_refused):
    from dscheck.fault_injection.network import support

    monkeypatch.setattr(support, "subprocess", Mock(**{"run.return_value": CompletedProcess([], code, output, "")}))
    assert bool(support.network_obstacle.__wrapped__(for_faults=True)) is is_refused
