"""The search finds the bugs of two published libraries, and accepts their repairs."""

import asyncio
import json
import tempfile
from functools import partial
from importlib import metadata
from itertools import count
from pathlib import Path

import pytest

import dscheck

pytestmark = pytest.mark.slow
RAFT = Path(__file__).parents[3] / "specs" / "raft_elections.dsc"
ADDRESSES = [f"127.0.1.{number}:8000" for number in (1, 2, 3)]


def library(name, version):
    module = pytest.importorskip(name)
    if metadata.version(name) != version:
        pytest.skip(f"needs {name} {version}")
    return module


def seeds_that_fail(scenario, phrase, max_runs, seeds=5, **options):
    """Return those of the first `seeds` that fail so within `max_runs`, which take about two CPU minutes."""
    found = []
    for seed in range(seeds):
        try:
            dscheck.assert_explored(within(max_runs, scenario), seed=seed, **options)
        except dscheck.SimulationFailure as failure:
            found += [seed] * (phrase in str(failure))
        except TimeoutError:
            continue
    return found


def within(max_runs, scenario):
    runs = count(1)

    def counted(world):
        if next(runs) > max_runs:
            raise TimeoutError
        scenario(world)

    return counted


@pytest.fixture
def saq():
    pytest.importorskip("fakeredis")
    pytest.importorskip("lupa")
    return library("saq", "0.26.4")


def jobs(saq, world):
    from docs.examples.redis_node import redis_node

    runs = []

    async def work(context):
        runs.append(1)

    async def worker(node):
        queue = saq.Queue.from_url("redis://redis")
        await queue.enqueue("work")
        await saq.Worker(queue, [("work", work)]).start()

    world.node("redis", redis_node, server=True)
    world.node("worker", worker, server=True, after="redis")
    world.always(lambda: len(runs) <= 1)


def test_a_client_that_has_gone_pops_nothing(saq):
    from redis.asyncio import Redis

    from docs.examples.redis_node import redis_node

    async def main(node):
        redis = Redis(host="redis")
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(redis.blpop("jobs"), 1)
        await asyncio.sleep(1)
        await redis.rpush("jobs", "job")
        await asyncio.sleep(1)
        assert await redis.llen("jobs") == 1

    def scenario(world):
        world.node("redis", redis_node, server=True)
        world.node("client", main, finishes=True, after="redis")

    dscheck.assert_explored(scenario, bound=0, samples=2)


JOB_OPTIONS = {"until": 10, "delay": 0.1, "pause": 1}


@pytest.mark.exempt(reason="the search needs minutes to reach this bug")
@pytest.mark.parametrize(("seeds", "failing"), [(1, 1), (5, 4)])
def test_saq_runs_a_healthy_job_twice(saq, seeds, failing):
    assert len(seeds_that_fail(partial(jobs, saq), "invariant", 280, seeds, **JOB_OPTIONS)) >= failing


@pytest.mark.parametrize("runs", [4, 60])
def test_saq_passes_if_it_sweeps_only_stuck_jobs(saq, monkeypatch, runs):
    from saq.queue.redis import RedisQueue

    sweep = RedisQueue.sweep

    async def sweep_stuck_jobs(queue, *args, **kwargs):
        active = [await queue._get_job_by_id(key) for key in await queue.redis.lrange(queue._active, 0, -1)]
        return await sweep(queue, *args, **kwargs) if any(job and job.stuck for job in active) else []

    monkeypatch.setattr(RedisQueue, "sweep", sweep_stuck_jobs)
    assert dscheck.assert_explored(partial(jobs, saq), bound=0, samples=runs, **JOB_OPTIONS).runs > runs


@pytest.fixture
def raftos(monkeypatch):
    """Return raftos with its other defects repaired. Install it with `--no-deps`, beside msgpack."""
    module = library("raftos", "0.2.6")
    queue, start = asyncio.Queue, module.server.Node.start
    receive_response = module.state.Leader.on_receive_append_entries_response

    async def initialize_storage_before_listening(node):
        node.state.state.init_storage()
        await start(node)

    def read_refusal(leader, data):
        receive_response(leader, {"request_id": None, **data})

    monkeypatch.setattr(asyncio, "Queue", lambda loop: queue())  # Python 3.10 removed this argument.
    monkeypatch.setattr(module.server.Node, "nodes", [])
    monkeypatch.setattr(module.server.Node, "start", initialize_storage_before_listening)
    monkeypatch.setattr(module.state.Leader, "on_receive_append_entries_response", read_refusal)
    return module


def describe(data):
    message = json.loads(data)
    if message["type"] == "request_vote" or message.get("vote_granted"):
        return {"message": "Vote" if "vote_granted" in message else "RequestVote", "args": {"term": message["term"]}}
    return None


def election(raftos, world):
    raftos.server.Node.nodes.clear()
    raftos.configure({
        "log_path": tempfile.mkdtemp(dir="."),
        "serializer": raftos.serializers.JSONSerializer,
        "cryptor": raftos.cryptors.DummyCryptor,
    })  # fmt: skip
    for number in range(3):
        world.node(f"Node[{number}]", lambda node: raftos.register(f"{node.ip}:8000", cluster=ADDRESSES))
    world.describe = describe


ELECTION_OPTIONS = {"spec": RAFT, "hidden": ["campaign"], "until": 6, "delay": 0.1, "pause": 1}


@pytest.mark.exempt(reason="the search needs minutes to reach this bug")
def test_raftos_votes_twice_in_a_term(raftos):
    scenario = partial(election, raftos)
    assert len(seeds_that_fail(scenario, "vote == none", 2_500, samples=2_000, **ELECTION_OPTIONS)) >= 4


@pytest.mark.parametrize("search", [{"bound": 0, "samples": 10}, {"samples": 300}], ids=["short", "long"])
def test_raftos_passes_if_it_keeps_its_vote_for_the_term(raftos, monkeypatch, search):
    def update(storage, values):
        if values == {"voted_for": None} and storage.exists("voted_for"):
            return
        is_new_term = "term" in values and "voted_for" not in values
        raftos.storage.FileDict.update(storage, {**values, "voted_for": None} if is_new_term else values)

    monkeypatch.setattr(raftos.storage.FileStorage, "update", update)
    result = dscheck.assert_explored(partial(election, raftos), settings={"TERMS": 4}, **search, **ELECTION_OPTIONS)
    assert result.checks == ("conformance",)
