"""Redis Sentinel fails over in a partition. It calls back the addresses that it sees, so they must be faithful."""

import shutil

import pytest

from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.run_files import log_of, needs_linux, one_run, require_namespaces

pytestmark = [
    pytest.mark.exempt(reason="needs real Redis servers"),
    needs_linux,
    pytest.mark.skipif(not shutil.which("redis-server"), reason="needs redis-server on the PATH"),
]

# Redis listens on all interfaces unless it is told otherwise. The ports exist only in the run's private network.
SERVER = "redis-server --bind 127.0.0.1 --save '' --repl-diskless-sync-delay 0 --port"
SENTINEL = """\
cat > sentinel.conf <<END
bind 127.0.0.1
port 2638${NAME#s}
sentinel monitor store 127.0.0.1 6381 2
sentinel down-after-milliseconds store 2000
sentinel failover-timeout store 3000
END
until redis-cli -p 6381 info replication | grep -q state=online; do sleep 0.2; done
exec redis-server sentinel.conf --sentinel
"""
RULES = 'event switched = "+switch-master"\nrule fails_over: count(e in switched) > 0\n'
# It says when every sentinel knows the replica and both other sentinels.
WATCHER = """\
for port in 26381 26382 26383; do
    until redis-cli -p $port info sentinel | grep -q slaves=1,sentinels=3; do sleep 0.2; done
done
while true; do echo works; sleep 0.2; done
"""


def test_sentinel_fails_over_in_a_partition(tmp_path):
    require_namespaces(for_partitions=True)
    nodes = {"primary": f"{SERVER} 6381", "replica": f"{SERVER} 6382 --replicaof 127.0.0.1 6381"}
    run = one_run(
        tmp_path,
        RULES,
        ready="Running mode",
        progress="works",
        nodes=nodes | dict.fromkeys(("s1", "s2", "s3"), SENTINEL),
        clients={"watcher": WATCHER},
        faults={"kinds": ["partition"], "victims": ["primary"], "length": "40s", "after": []},
    )
    assert run.verdict.outcome is RunOutcome.ACCEPTED, run.verdict
    lines = log_of(run)
    begin, end = (lines.index(f"[dscheck] partition of primary {word}") for word in ("begins", "ends"))
    assert any("+switch-master store 127.0.0.1 6381 127.0.0.1 6382" in line for line in lines[begin:end])
    assert run.faults[0].effect > 0
