"""Real servers lose power: each unsafe setting is found, and each safe one is accepted.

Every run has a private network, in which the servers listen on 127.0.0.1. The run files are in `servers`.
"""

import json
from pathlib import Path

import pytest

from tests.support.fixtures.real_servers import (
    copy_of_run_files,
    needs_etcd,
    needs_postgresql,
    needs_redis,
    run_as_ordinary_user,
)
from tests.support.fixtures.run_files import require_namespaces
from tests.support.fixtures.traced_nodes import require_tracing

pytestmark = pytest.mark.exempt(reason="needs real Redis, etcd and PostgreSQL servers")

SERVERS = [
    pytest.param("redis", marks=needs_redis),
    pytest.param("etcd", marks=needs_etcd),
    pytest.param("postgresql", marks=needs_postgresql),
    "sqlite_wal",
    "sqlite_delete",
]


@pytest.fixture
def folder():
    require_tracing()
    require_namespaces()
    with copy_of_run_files(Path(__file__).with_name("servers")) as copy:
        yield copy


def runs_of(folder, name, *options, unsafe=False):
    done = run_as_ordinary_user(folder, f"{name}.run.toml", *options, "--format", "json", unsafe=unsafe)
    assert done.stdout, done.stderr
    return json.loads(done.stdout)["runs"]


@pytest.mark.parametrize("name", SERVERS)
def test_unsafe_setting_is_found_within_three_runs(folder, name):
    last = runs_of(folder, name, "--runs", "3", unsafe=True)[-1]
    print(f"run {last['number']}: {last['problem'] or 'rejected'}")
    assert last["outcome"] == "failed", last
    assert any(fault["effect"] for fault in last["faults"])


@pytest.mark.parametrize(("seed", "jobs"), [(1, 1), (6, 5)], ids=["alone", "busy"])
@pytest.mark.parametrize("name", SERVERS)
def test_safe_setting_is_accepted(folder, name, seed, jobs):
    runs = runs_of(folder, name, "--runs", "5", "--seed", str(seed), "--jobs", str(jobs))
    assert [run["outcome"] for run in runs] == ["accepted"] * 5, runs[-1]
    updates = [acknowledged_updates(folder / run["trace"]) for run in runs]
    effects = [bool(fault["effect"]) for run in runs for fault in run["faults"]]
    print(f"{updates} updates; {sum(effects)} of {len(effects)} faults have lost data")
    assert min(updates) >= 300
    assert any(effects)


def acknowledged_updates(history):
    events = map(json.loads, history.read_text("utf-8").splitlines())
    return sum(event.get("kind") == "ok" and event.get("f") == "add" for event in events)
