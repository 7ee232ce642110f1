"""httpx against FastAPI on uvicorn, and redis.asyncio, run unmodified. They need the `backend-tests` extra."""

import asyncio
import threading
import time
from contextlib import nullcontext, suppress
from datetime import UTC, datetime
from functools import partial
from importlib.metadata import version

import pytest

import dscheck

anyio = pytest.importorskip("anyio")
fastapi = pytest.importorskip("fastapi")
httpx = pytest.importorskip("httpx")
pydantic = pytest.importorskip("pydantic")
redis = pytest.importorskip("redis.asyncio")
uvicorn = pytest.importorskip("uvicorn")
pytestmark = pytest.mark.slow
HAS_ANYIO_POOL = tuple(map(int, version("anyio").split(".")[:2])) >= (4, 17)
RUNS = pytest.mark.parametrize("runs", [10, 2_000])


def serve(world, app, **options):
    def main(node):
        return uvicorn.Server(uvicorn.Config(app, host=node.ip, port=80, **options)).serve()

    world.node("shop", main, server=True)


def connect():
    return httpx.AsyncClient(base_url="http://shop", verify=False, trust_env=False, timeout=2)


def explore_client(app, requests, server_options=(), **options):
    async def client(node):
        await asyncio.sleep(1)
        async with connect() as http:
            await requests(http)

    def scenario(world):
        serve(world, app, **dict(server_options))
        world.node("client", client, finishes=True)

    return dscheck.assert_explored(scenario, **{"until": 2, "samples": 5, "bound": 0, **options})


def shop(bug, world):
    """A plain `def` endpoint reads the stock, waits for its database, and writes the stock without a lock."""
    app = fastapi.FastAPI()
    stock = [1]
    sold = []
    lock = nullcontext() if bug else threading.Lock()

    @app.post("/buy")
    def buy():
        with lock:
            left = stock[0]
            time.sleep(0.05)
            stock[0] = max(0, left - 1)
        return left > 0

    async def buyer(start, node):
        await asyncio.sleep(start)
        async with connect() as http:
            with suppress(httpx.TransportError):
                if (await http.post("/buy")).json():
                    sold.append(node.name)

    serve(world, app)
    world.node("ann", partial(buyer, 0.2), finishes=True)
    world.node("bob", partial(buyer, 0.3), finishes=True)
    world.always(lambda: len(sold) <= 1)


@RUNS
def test_a_lost_update_in_a_fastapi_endpoint_is_found_and_its_fix_passes(runs):
    options = {"delay": 0.1, "reset": 1, "until": 2}
    with pytest.raises(dscheck.SimulationFailure, match="invariant"):
        dscheck.assert_explored(partial(shop, True), **options)
    result = dscheck.assert_explored(partial(shop, False), samples=runs, **options)
    assert result.schedules > runs // 2
    assert "never injected" not in str(result)


def test_httpx_reuses_a_connection_until_the_server_closes_it():
    app = fastapi.FastAPI()

    @app.get("/port")
    async def port(request: fastapi.Request):
        return request.client.port

    async def requests(http):
        ports = [(await http.get("/port")).json() for _ in range(2)]
        await asyncio.sleep(2)
        assert ports[0] == ports[1] != (await http.get("/port")).json()

    explore_client(app, requests, {"timeout_keep_alive": 1}, until=4)


def test_an_assertion_in_an_endpoint_fails_with_logging_off():
    app = fastapi.FastAPI()

    @app.get("/")
    def broken():
        raise AssertionError("the balance is wrong")

    with pytest.raises(dscheck.SimulationFailure, match="the balance is wrong"):
        explore_client(app, lambda http: http.get("/"), {"log_level": "critical"})


class Order(pydantic.BaseModel):
    amount: int
    created: datetime = pydantic.Field(default_factory=partial(datetime.now, UTC))

    @pydantic.field_validator("amount")
    @classmethod
    def require_positive(cls, amount):
        assert amount > 0
        return amount


def test_pydantic_validates_by_assertion_and_reads_virtual_time():
    app = fastapi.FastAPI()

    @app.post("/")
    def age(order: Order):
        return time.time() - order.created.timestamp()

    async def requests(http):
        assert (await http.post("/", json={"amount": 0})).status_code == 422
        assert (await http.post("/", json={"amount": 1})).json() == 0

    explore_client(app, requests)


def test_anyio_jobs_obey_the_limiter_and_are_shielded():
    async def main(node):
        limiter = anyio.CapacityLimiter(2)
        await asyncio.gather(*(anyio.to_thread.run_sync(time.sleep, 1, limiter=limiter) for _ in range(3)))
        assert time.monotonic() == pytest.approx(2)
        for abandon, end in ((False, 3), (True, 3.3)):
            with anyio.move_on_after(0.1 + 0.2):
                await anyio.to_thread.run_sync(time.sleep, 1, abandon_on_cancel=abandon)
            assert time.monotonic() == pytest.approx(end)

    dscheck.assert_explored(lambda world: world.node("a", main, finishes=True), samples=20)


def test_anyio_ends_spare_threads_and_translates_stop_iteration():
    async def main(node):
        def job():
            time.sleep(1)
            return threading.current_thread()

        threads = set()
        for pause, count in ((9, 2), (11, 2), (0, 4 if HAS_ANYIO_POOL else 3)):
            threads.update(await asyncio.gather(anyio.to_thread.run_sync(job), anyio.to_thread.run_sync(job)))
            assert len(threads) == count
            await asyncio.sleep(pause)
        with pytest.raises(RuntimeError, match="StopIteration"):
            await anyio.to_thread.run_sync(next, iter(()))

    dscheck.assert_explored(lambda world: world.node("a", main, finishes=True), bound=0, samples=2)


def simulated_results(program, bound=0):
    """Return what a coroutine function returns in the schedules within the bound."""
    results = set()

    async def main(node):
        results.add(await program())

    dscheck.assert_explored(lambda world: world.node("a", main, finishes=True), bound=bound, samples=0)
    return results


async def threads_of_overlapping_jobs():
    def job():
        time.sleep(0.5)
        return threading.get_ident()

    first, second = [await asyncio.gather(*(anyio.to_thread.run_sync(job) for _ in range(12))) for _ in range(2)]
    return len(set(first)), len({*first, *second})


async def keeps_its_thread(pause):
    first = await anyio.to_thread.run_sync(threading.current_thread)
    await asyncio.sleep(pause)
    return first is await anyio.to_thread.run_sync(threading.current_thread)


async def timeout_waits_for_its_job():
    start = time.monotonic()
    with suppress(TimeoutError):
        await asyncio.wait_for(anyio.to_thread.run_sync(time.sleep, 1), 0.1)
    return time.monotonic() - start > 0.9


async def abandoned_job_keeps_its_token():
    limiter = anyio.CapacityLimiter(1)
    with anyio.move_on_after(0.1):
        await anyio.to_thread.run_sync(time.sleep, 1, abandon_on_cancel=True, limiter=limiter)
    return limiter.borrowed_tokens


@pytest.mark.parametrize(
    "program",
    [
        threads_of_overlapping_jobs,
        pytest.param(partial(keeps_its_thread, 0), id="short_pause"),
        pytest.param(partial(keeps_its_thread, 11), id="long_pause"),
        timeout_waits_for_its_job,
        abandoned_job_keeps_its_token,
    ],
)
@pytest.mark.in_ci  # A release of anyio can outdate the stand-in for its threads.
def test_anyio_jobs_behave_as_on_a_real_loop(program):
    assert simulated_results(program) == {asyncio.run(program())}


def test_brief_anyio_jobs_share_a_thread_only_if_real_ones_can():
    async def count_threads():
        return len(set(await asyncio.gather(*(anyio.to_thread.run_sync(threading.get_ident) for _ in range(3)))))

    counts = simulated_results(count_threads, bound=2)
    assert counts == ({1, 2, 3} if HAS_ANYIO_POOL else {3})
    assert asyncio.run(count_threads()) in counts


def test_a_run_can_end_during_an_anyio_job():
    def main(node):
        return anyio.to_thread.run_sync(time.sleep, 10)

    def scenario(world):
        world.node("a", main, restart=True, server=True)

    assert dscheck.assert_explored(scenario, until=1, crash=1, samples=10).schedules > 1


def test_an_anyio_job_does_not_inherit_the_name_of_the_async_library():
    name = pytest.importorskip("sniffio").current_async_library_cvar

    async def main(node):
        name.set("asyncio")
        assert await anyio.to_thread.run_sync(name.get) is None

    dscheck.assert_explored(lambda world: world.node("a", main, finishes=True), bound=0, samples=0)


def test_calling_the_loop_from_an_anyio_job_is_unknown():
    def main(node):
        return anyio.to_thread.run_sync(anyio.from_thread.run, anyio.sleep, 1)

    with pytest.raises(dscheck.SimulationUnknown, match="waiting for a thread"):
        dscheck.assert_explored(lambda world: world.node("a", main, finishes=True))


async def redis_server(counters, node):
    """Speaks enough of the Redis protocol for INCRBY and SADD."""

    async def session(reader, writer):
        with suppress(ConnectionError):
            while header := await reader.readline():
                lines = [await reader.readline() for _ in range(2 * int(header[1:]))]
                command, *arguments = (line.strip() for line in lines[1::2])
                if command == b"INCRBY":
                    counters.append(len(counters))
                elif command == b"SADD" and arguments[1] not in counters:
                    counters.append(arguments[1])
                writer.write(b"+OK\r\n" if command == b"CLIENT" else b":%d\r\n" % len(counters))
        writer.close()

    await asyncio.start_server(session, node.ip, 6379)


def visits(bug, world):
    """The client retries a command whose reply was lost, which is safe only if the command is idempotent."""
    counted = []

    async def visitor(node):
        await asyncio.sleep(1)
        async with redis.Redis(host="redis", protocol=2) as client:
            await (client.incr("visits") if bug else client.sadd("visits", node.name))

    world.node("redis", partial(redis_server, counted))
    for name in "ann", "bob":
        world.node(name, visitor, finishes=True)
    world.at_end(lambda: len(counted) == 2)


@RUNS
def test_a_repeated_redis_command_is_found_and_its_fix_passes(runs):
    options = {"delay": 0.1, "reset": 1, "split": 1}
    with pytest.raises(dscheck.SimulationFailure, match=r"(?s)final condition.*reset (ann|bob)>redis"):
        dscheck.assert_explored(partial(visits, True), **options)
    result = dscheck.assert_explored(partial(visits, False), samples=runs, **options)
    assert result.schedules > runs // 2


def test_pytest_timeout_works_during_and_after_a_simulation(pytester):
    pytest.importorskip("pytest_timeout")
    pytester.makepyfile("""
        import asyncio, dscheck, time

        def spin():
            while True:
                pass

        async def swallow(node):
            try:
                spin()
            except BaseException:
                pass

        def test_during():
            dscheck.assert_explored(lambda world: world.node("a", swallow))

        def test_during_a_job():
            dscheck.assert_explored(lambda world: world.node("a", lambda node: asyncio.to_thread(spin)))

        def test_after():
            dscheck.assert_explored(lambda world: world.node("a", lambda node: asyncio.sleep(1)), samples=0)
            time.sleep(100)
    """)
    result = pytester.runpytest_subprocess("--timeout=3", timeout=90)
    result.assert_outcomes(failed=3)
    result.stdout.fnmatch_lines(["E * Failed: Timeout*"] * 3)
