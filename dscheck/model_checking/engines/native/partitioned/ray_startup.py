"""Starting a local Ray cluster that contacts no other host, or connecting to an existing cluster."""

import logging
import os
import signal
import socket
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from dscheck.host.cores import usable_cores
from dscheck.host.installers import installation_advice
from dscheck.model_checking.engines.errors import PlaceError

# On a machine with TPUs, Ray asks the cloud's metadata service about them unless their number is given as zero.
NO_ACCELERATORS = {"num_gpus": 0, "resources": {"TPU": 0}}
_CONNECT_TIMEOUT = 5.0  # seconds
_LOCAL_HELP = "run without --cluster, or start a cluster with `ray start --head` and give its address"
_REMOTE_HELP = "`ray start --head` starts a cluster and prints its address; this machine needs the cluster's token"


def connect(address: str) -> bool:
    """Connect this process to a cluster, unless it is connected already. Return whether the connection is new.

    Args:
        address: `HOST:PORT`, `auto`, or `local:N` to start a cluster on this machine.

    Raises:
        PlaceError: Ray is missing, or cannot start or connect.
    """
    # For `auto`, Ray takes the address from this variable, and for `local` it would start a head with its defaults.
    is_redirected = address == "auto" and os.environ.get("RAY_ADDRESS") == "local"
    host, _, port = (f"local:{usable_cores()}" if is_redirected else address).rpartition(":")
    if host == "local":
        os.environ["RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER"] = "0"  # read on import; Ray then uses only 127.0.0.1
    handler = signal.getsignal(signal.SIGTERM)
    try:
        import ray

        if ray.is_initialized():
            return False
        # Ray has no setting that keeps the notice of a dead worker out of the report on standard output.
        ray._private.worker._worker_logs_enabled = False
        if host == "local":
            _start_local(int(port))
        else:
            if host:  # Ray itself would retry for minutes
                socket.create_connection((host.strip("[]"), int(port)), _CONNECT_TIMEOUT).close()
            ray.init(address, log_to_driver=False, logging_level=logging.ERROR)
    except Exception as error:  # Ray reports several start-up failures as a bare Exception or an AssertionError
        if isinstance(error, ModuleNotFoundError) and error.name == "ray":
            raise PlaceError("a cluster needs Ray, which is not installed", installation_advice("ray")) from None
        reason = getattr(error, "strerror", None) or str(error).strip() or type(error).__name__
        remedy = _LOCAL_HELP if host == "local" else _REMOTE_HELP
        raise PlaceError(f"cannot use the Ray cluster `{address}`: {reason}", remedy) from error
    finally:
        if handler is not None and threading.current_thread() is threading.main_thread():
            signal.signal(signal.SIGTERM, handler)  # Ray's handler would exit without a report
    return True


@contextmanager
def without_metadata_probe() -> Iterator[None]:
    """Keep a Ray head that starts inside this block from querying cloud metadata addresses.

    The query comes from `UsageStatsHead` in Ray's API server process, even with usage statistics and the dashboard off.
    Ray has no option against it. Without the dashboard that process runs nothing else, so it is not started at all.

    Raises:
        RuntimeError: this version of Ray starts the process in an unknown way.
    """
    from ray._private.node import Node

    original = getattr(Node, "start_api_server", None)
    if original is None:
        raise RuntimeError("the cloud metadata probe of this version of Ray cannot be disabled")
    setattr(Node, "start_api_server", lambda *_, **__: None)  # noqa: B010 - type-checks with and without Ray
    try:
        yield
    finally:
        setattr(Node, "start_api_server", original)  # noqa: B010


def _start_local(workers: int) -> None:
    import ray

    os.environ["RAY_USAGE_STATS_ENABLED"] = "0"
    os.environ.setdefault("RAY_worker_niceness", "0")  # at the default of 15, any other program delays every round
    with without_metadata_probe():
        ray.init(
            "local",
            num_cpus=workers,
            include_dashboard=False,
            log_to_driver=False,
            logging_level=logging.ERROR,
            **NO_ACCELERATORS,
        )
