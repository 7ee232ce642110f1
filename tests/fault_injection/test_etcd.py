"""Three members of etcd under faults: its default reads are linearizable, and its serializable reads are not."""

import shutil
import sys

import pytest

from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.run_files import needs_linux, perform, require_namespaces, text_of, write_run_file

pytestmark = [
    pytest.mark.exempt(reason="needs real etcd servers"),
    needs_linux,
    pytest.mark.skipif(not shutil.which("etcd"), reason="needs etcd on the PATH"),
]

# Every URL that etcd listens on by default is replaced. The ports exist only in the run's private network.
PEERS = ",".join(f"{name}=http://127.0.0.1:2380{name}" for name in "123")
MEMBER = (
    "etcd --name $NAME --data-dir data --heartbeat-interval 50 --election-timeout 500"
    " --listen-client-urls http://127.0.0.1:2379$NAME --advertise-client-urls http://127.0.0.1:2379$NAME"
    " --listen-peer-urls http://127.0.0.1:2380$NAME --initial-advertise-peer-urls http://127.0.0.1:2380$NAME"
    f" --initial-cluster {PEERS}"
)
CLIENT = """\
import base64, http.client, itertools, json, os, random, sys, time

port, is_serializable = int(sys.argv[1]), sys.argv[2] == "serializable"
name = os.environ["NAME"]
history = os.open("../history.jsonl", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
KEY = base64.b64encode(b"x").decode()

def record(**event):
    os.write(history, (json.dumps({"node": f"{name}-{session}", "ts": time.monotonic_ns(), **event}) + "\\n").encode())

def call(path, **request):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=1)
    connection.request("POST", f"/v3/kv/{path}", json.dumps({"key": KEY, **request}))
    response = connection.getresponse()
    if response.status != 200:
        raise OSError(response.reason)
    return json.load(response)

session = 0
for number in itertools.count():
    time.sleep(0.02)
    value = f"{name}.{number}"
    is_write = name == "writer"
    if is_write:
        port = random.choice([23791, 23792, 23793])
    operation = {"f": "write", "value": value} if is_write else {"f": "read"}
    record(kind="invoke", **operation)
    try:
        if is_write:
            call("put", value=base64.b64encode(value.encode()).decode())
            record(kind="ok", **operation)
            print("a write succeeds")
        else:
            found = call("range", serializable=is_serializable).get("kvs")
            record(kind="ok", f="read", value=base64.b64decode(found[0]["value"]).decode() if found else None)
    except (OSError, http.client.HTTPException) as error:
        may_take_effect = is_write and not isinstance(error, ConnectionRefusedError)
        record(kind="info" if may_take_effect else "fail", **operation)
        session += may_take_effect
"""


@pytest.mark.parametrize(
    ("reads", "outcome"), [("linearizable", RunOutcome.ACCEPTED), ("serializable", RunOutcome.FAILED)]
)
def test_reads(tmp_path, reads, outcome):
    require_namespaces(for_partitions=True)
    (tmp_path / "client.py").write_text(CLIENT, "utf-8")
    members = {"writer": 1, "reader1": 1, "reader2": 2, "reader3": 3}
    file = write_run_file(
        tmp_path,
        verify="--model register --checks linearizability --order total --initial nil",
        trace="history.jsonl",
        ready="ready to serve client requests",
        progress="a write succeeds",
        nodes=dict.fromkeys("123", MEMBER),
        clients={name: f"{sys.executable} $HERE/client.py 2379{member} {reads}" for name, member in members.items()},
        ports={name: [int(f"2379{name}"), int(f"2380{name}")] for name in "123"},
        faults={"kinds": ["partition", "restart", "pause"], "count": 8, "gap": "1s", "length": "3s"},
    )
    series = perform(file, tmp_path / "runs", runs=2)
    run = series.runs[-1]
    assert series.outcome is outcome, text_of(run)
    if outcome is RunOutcome.FAILED:
        assert "REJECTED linearizability" in text_of(run)
