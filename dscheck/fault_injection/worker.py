"""The process that performs one run, and leaves nothing of it but its folder."""

import traceback
from contextlib import ExitStack

from dscheck.fault_injection.channel import Channel
from dscheck.fault_injection.cluster import Cluster
from dscheck.fault_injection.injector import Injector
from dscheck.fault_injection.network import NodeNetworks, enter_private_network
from dscheck.fault_injection.phases import Run
from dscheck.fault_injection.results import LOG_NAME, Job, RunEnded, RunOutcome, RunResult, Verdict
from dscheck.fault_injection.run_log import RunLog
from dscheck.host import linux


def main(descriptor: int) -> None:
    """Receive a job through the connection with this descriptor, and send its result."""
    channel = Channel(descriptor)
    job = channel.receive_job()
    if job is None:
        return
    try:
        result = _perform(job, channel)
    except RunEnded as end:
        result = RunResult(end.verdict)
    except OSError as error:  # such as a full disk, or too many processes
        result = RunResult(Verdict(RunOutcome.UNKNOWN, f"the system has refused an operation: {error}"))
    except Exception:  # noqa: BLE001 - the command reports it
        result = RunResult(Verdict(RunOutcome.INTERNAL_ERROR, traceback.format_exc().rstrip()))
    channel.send(result)


def _perform(job: Job, channel: Channel) -> RunResult:
    config = job.config
    linux.adopt_orphans()
    if config.private_network:
        enter_private_network()
    networks = NodeNetworks(config) if config.has_partitions else None
    log = RunLog(job.folder / LOG_NAME)
    with ExitStack() as cleanup:
        cluster = Cluster(job, channel, log, networks)
        cleanup.callback(cluster.close)
        injector = Injector(config, cluster)
        cleanup.callback(injector.close)
        try:
            verdict = Run(job, channel, cluster, injector).perform()
        except RunEnded as end:
            verdict = end.verdict
            log.save()
        return RunResult(verdict, injector.injected())
