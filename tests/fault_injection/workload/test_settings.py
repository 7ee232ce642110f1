"""The operations of `[workload]` select the check, and a bad table is refused before anything starts."""

import re

import pytest

from dscheck.base.diagnostics import UserError
from dscheck.cli import commands
from dscheck.cli.run import parse_verify_options
from dscheck.fault_injection.judging.verifier import Verifier
from dscheck.fault_injection.output.observations import Observations
from dscheck.fault_injection.output.run_log import Line
from dscheck.fault_injection.run_file.reading import read_config
from tests.support.fixtures.run_files import IDLE
from tests.support.fixtures.workloads import COMMANDS, workload_config

LOG = {"read": "get ${PORT}", "append": "push $PORT $VALUE"}
CLASSES = """\
class Registers:
    def read(self, key): ...
    def write(self, key, value): ...
class Transactions(Registers):
    def transaction(self): ...
class Mixed(Registers):
    def add(self, key, value): ...
class Awaiting(Registers):
    async def read(self, key): ...
    def append(self, line): ...
class Appending:
    def read(self, key): ...
    def append(self, key, value): ...
class Lists(Appending):
    aborts = KeyError
    def transaction(self): ...
class Log:
    def read(self): ...
    def append(self, value): ...
class Keyless:
    def read(self): ...
    def add(self, value): ...
class Named(Registers):
    aborts = ("Conflict",)
class Broad(Registers):
    aborts = (KeyError, OSError)
"""


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "client.py").write_text(CLASSES, "utf-8")
    (tmp_path / "broken.py").write_text("import absent_library", "utf-8")
    return tmp_path


@pytest.mark.parametrize(
    ("keys", "options", "verify"),
    [
        ({}, (), "--model cas-register"),
        ({"workload": {"read": "get", "add": "add"}}, (), "--workload set"),
        ({"workload": {"client": "client.py:Transactions"}}, (), "--isolation serializable --durable"),
        ({"workload": {"client": "client.py:Lists"}}, ("--isolation=causal",), "--isolation=causal --durable"),
        ({"workload": {"client": "client.py:Awaiting"}}, (), "--model cas-register"),
        ({"workload": {"enqueue": "put", "dequeue": "get", "rate": 50}}, (), "--workload queue"),
        ({"workload": LOG}, (), "--workload set"),
        ({"workload": {"client": "client.py:Log"}}, (), "--workload set"),
        ({"verify": "--timeout 5"}, (), "--model cas-register --timeout 5"),
        ({"verify": "--checks=session-guarantees"}, (), "--checks=session-guarantees"),
        ({}, ("--checks", "session-guarantees"), "--checks session-guarantees"),
    ],
)
def test_check_follows_from_the_operations_unless_one_is_selected(folder, keys, options, verify):
    assert " ".join(workload_config(folder, options, **keys).verify) == verify


def test_log_may_name_its_writers_and_its_replicas(folder):
    workload = workload_config(folder, workload=LOG | {"writers": [2]}).workload
    assert ({workload.role_of_client(index)[0] for index in range(6)}, workload.reading_nodes) == ({"2"}, ("1", "2"))
    workload = workload_config(folder, workload=LOG | {"replicas": ["1"]}, ports={"1": [5001]}).workload
    assert workload.writing_nodes == workload.reading_nodes == ("1",)


def test_clients_use_the_first_port_of_each_node_that_has_one(folder):
    ports = {name: [5000 + int(name), 6000 + int(name)] for name in "1234"}
    workload = workload_config(folder, nodes=dict.fromkeys("12345", IDLE), ports=ports).workload
    assert (workload.ports, workload.clients) == ({"1": 5001, "2": 5002, "3": 5003, "4": 5004}, 8)


@pytest.mark.parametrize(("clients", "roles"), [(2, "w1 w2"), (3, "w1 w2 r1"), (5, "w1 r1 w2 r2 w1")])
def test_few_clients_are_spread_over_the_nodes_as_writers(folder, clients, roles):
    workload = workload_config(folder, workload=COMMANDS | {"clients": clients}).workload
    found = map(workload.role_of_client, range(clients))
    assert " ".join(("r" if is_reader else "w") + node for node, is_reader in found) == roles


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("keys", "problem"),
    [
        ({"workload": {}}, "no `read`"),
        ({"workload": {"read": "get"}}, "neither"),
        ({"workload": {"read": "get", "add": "add", "cas": "swap"}}, "both `cas` and `add`"),
        ({"workload": COMMANDS | {"wirte": "put"}}, "`wirte`"),
        ({"workload": COMMANDS | {"read": 1}}, "`read` in"),
        ({"workload": COMMANDS | {"transaction": "begin"}}, "needs a class"),
        ({"workload": COMMANDS | {"clients": 0}}, "`clients`"),
        ({"workload": COMMANDS | {"timeout": 1}}, "`timeout`"),
        ({"workload": COMMANDS | {"rest": "1s"}}, "whole file"),
        ({"workload": COMMANDS | {"client": "client.py:Registers"}}, "combined"),
        ({"workload": {"client": "client.py"}}, "a class"),
        ({"workload": {"client": "client.py:Register"}}, "lacks"),
        ({"workload": {"client": "absent.py:Store"}}, "absent.py"),
        ({"workload": {"client": "broken.py:Store"}}, "absent_library"),
        ({"workload": {"client": "client.py:Mixed"}}, "both `add` and `write`"),
        ({"workload": {"client": "client.py:Appending"}}, "no `transaction`"),
        ({"workload": {"client": "client.py:Named"}}, "'Conflict'"),
        ({"workload": {"client": "client.py:Broad"}}, "OSError"),
        ({"workload": {"client": "client.py:Keyless"}}, "takes no key"),
        ({"workload": {"append": "push"}}, "no `read`"),
        ({"workload": LOG | {"read": "get 5001"}}, "same node"),
        ({"workload": LOG, "ports": {"1": [80], "2": [80]}, "hosts": {"1": "a", "2": "b"}}, "same node"),
        ({"workload": LOG, "ports": {"1": [5001]}}, "no port of node 2"),
        ({"workload": LOG | {"writers": ["3"]}}, "`3`"),
        ({"workload": LOG | {"replicas": []}}, "empty"),
        ({"workload": LOG, "verify": "--checks replicated-log"}, "selects a check"),
        ({"workload": COMMANDS | {"writers": ["1"]}}, "only for a replicated log"),
        ({"workload": {"enqueue": "put"}}, "no `dequeue`"),
        ({"workload": {"dequeue": "get"}}, "no `enqueue`"),
        ({"workload": COMMANDS | {"dequeue": "get"}}, "both `dequeue` and `write`"),
        ({"workload": COMMANDS | {"rate": 0}}, "`rate`"),
        ({"workload": COMMANDS | {"rate": "10/s"}}, "`rate`"),
        ({"verify": "--durable"}, "no transactions"),
        ({"ports": None}, "`ports`"),
        ({"ports": {"1": 5001}}, "`1` in"),
        ({"clients": {"ann": IDLE}}, "`clients`"),
        ({"progress": "works"}, "`progress`"),
        ({"trace": "history.jsonl"}, "`trace`"),
        ({"services": {"workload": IDLE}}, "`workload` in .services"),
    ],
)
def test_bad_workload_is_refused_with_a_remedy(folder, keys, problem):
    with pytest.raises(UserError, match=problem) as error:
        workload_config(folder, **keys)
    assert error.value.help


def test_only_the_driver_shows_progress_and_it_names_the_victim(folder):
    seen = Observations(workload_config(folder, faults={"victims": ["2"]}), lambda _: None)
    seen.add(Line(1, "1", "update acknowledged"))
    assert seen.progress_count == 0
    for node, printer in (("1", "workload"), ("2", "2")):
        text = seen.triggers.draw(0)
        seen.add(Line(2, "workload", f"update acknowledged by {node}"))
        assert seen.triggers.printer(text, ["2"]) == printer
    assert seen.progress_count == 2


@pytest.mark.parametrize("name", ["store", "etcd", "redis", "postgresql"])
def test_example_is_copied_whole_and_has_at_most_20_lines_of_settings(tmp_path, monkeypatch, name):
    monkeypatch.chdir(tmp_path)
    assert commands.run(["examples", f"{name}_run"]) == 0
    folder = tmp_path / f"{name}_run"
    assert read_config(str(folder / f"{name}.run.toml"), (), Verifier(parse_verify_options)).workload
    for file in folder.glob("*.toml"):
        text = file.read_text("utf-8")
        assert len(re.findall(r"(?m)^[^#\n]", text)) <= 20
        assert set(re.findall(r"\w+\.(?:py|sh)\b", text)) <= {path.name for path in folder.iterdir()}
