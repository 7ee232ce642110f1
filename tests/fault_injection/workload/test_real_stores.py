"""Real servers: each unsafe setting is found, and each safe one is accepted.

The run files are the shipped ones and those in `servers`. Every run has a private network, in which the servers listen
on 127.0.0.1.
"""

import re
from datetime import datetime
from importlib.util import find_spec
from pathlib import Path

import pytest

import dscheck
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.real_servers import (
    copy_of_run_files,
    needs_etcd,
    needs_postgresql,
    needs_redis,
    run_as_ordinary_user,
)
from tests.support.fixtures.run_files import needs_linux, require_namespaces, write_run_file

pytestmark = [pytest.mark.exempt(reason="needs the servers of real stores"), needs_linux]

needs_psycopg = pytest.mark.skipif(not find_spec("psycopg"), reason="needs psycopg")
needs_galera = pytest.mark.skipif(
    not (
        Path("/usr/lib/galera/libgalera_smm.so").exists()
        and Path("/usr/sbin/mariadbd").exists()
        and find_spec("pymysql")
    ),
    reason="needs Debian's mariadb-server, galera-4 and rsync, and PyMySQL",
)
needs_rabbitmq = pytest.mark.skipif(
    not (Path("/usr/lib/rabbitmq/bin/rabbitmq-server").exists() and find_spec("aio_pika")),
    reason="needs Debian's rabbitmq-server, and aio-pika",
)

ANOMALIES = [
    pytest.param("etcd", "REJECTED +linearizability", marks=needs_etcd, id="etcd"),
    pytest.param("redis", "REJECTED +workload +lost", marks=needs_redis, id="redis"),
    pytest.param("postgresql", "REJECTED +workload +lost", marks=needs_postgresql, id="postgresql"),
    pytest.param("postgresql_transactions", "lost update", marks=[needs_postgresql, needs_psycopg], id="transactions"),
    pytest.param(
        "postgresql_lists", "REJECTED +isolation +G2-item", marks=[needs_postgresql, needs_psycopg], id="lists"
    ),
    pytest.param("galera", "REJECTED +linearizability", marks=needs_galera, id="galera"),
    pytest.param("rabbitmq", "(?m)^lost write: no node delivered", marks=needs_rabbitmq, id="rabbitmq"),
]


@pytest.fixture
def folder():
    require_namespaces(for_partitions=True)
    with copy_of_run_files(Path(__file__).with_name("servers")) as copy:
        yield copy


@pytest.mark.parametrize(("name", "anomaly"), ANOMALIES)
def test_unsafe_setting_is_found_within_three_runs(folder, name, anomaly):
    done = run_as_ordinary_user(folder, f"{name}.run.toml", "--runs", "3", unsafe=True)
    assert done.returncode == 1, done.stdout + done.stderr
    assert re.search(anomaly, done.stdout), done.stdout


@pytest.mark.parametrize("name", [pytest.param(one.values[0], marks=one.marks, id=one.id) for one in ANOMALIES])
def test_safe_setting_is_accepted(folder, name):
    done = run_as_ordinary_user(folder, f"{name}.run.toml", "--runs", "6", "--jobs", "2")
    assert done.returncode == 0, done.stdout + done.stderr


@needs_etcd
def test_shipped_mapping_reads_the_logs_of_etcd(folder, monkeypatch):
    monkeypatch.setenv("ETCD_LOGGER", "zap")
    assert run_as_ordinary_user(folder, "etcd.run.toml", "--runs", "1").returncode == 0
    log = (folder / "runs/run-1/run.log").read_text("utf-8")
    files = [folder / f"member{name}.log" for name in "123"]
    for name, file in zip("123", files, strict=True):
        file.write_text("".join(re.findall(rf"(?m)^\S+ \[{name}\] (\{{.*\n)", log)), "utf-8")
    mapping = (ROOT / "traces/mappings/etcd_server.map").read_text("utf-8")
    report = dscheck.verify(files, checks="single-leader", mapping=mapping)
    assert report.ok, str(report)


@needs_postgresql
def test_postgresql_commits_nothing_while_paused(folder):
    # The backend of a lasting connection has a session of its own, and needs no other process to commit.
    insert = "insert into t default values returning 'works at ' || extract(epoch from clock_timestamp());"
    statements = f"""echo 'create table t ();'; while echo "{insert}"; do sleep 0.02; done"""
    file = write_run_file(
        folder,
        ready="ready to accept connections",
        progress="works",
        nodes={"1": 'sh "$HERE/postgresql_server.sh"'},
        clients={"client": f"({statements}) | psql -XAtq -h 127.0.0.1 -p 15432 postgres"},
        faults={"kinds": ["pause"], "count": 4, "gap": "1s", "length": "1s"},
    )
    done = run_as_ordinary_user(folder, file, "--runs", "2", "--jobs", "2")
    assert done.returncode == 0, done.stdout + done.stderr
    for run in ("run-1", "run-2"):
        log = (folder / "runs" / run / "run.log").read_text("utf-8")
        commits = list(map(float, re.findall(r"works at ([\d.]+)", log)))
        marks = [datetime.fromisoformat(date).timestamp() for date in re.findall(r"(\S+) \S+ pause of 1 ", log)]
        assert len(marks) == 8
        assert min(commits) < marks[0] < marks[-1] < max(commits)
        for begin, end in zip(marks[::2], marks[1::2], strict=True):
            assert not [time for time in commits if begin < time < end]
