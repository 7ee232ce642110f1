"""What the workloads of registers and of lists share: they update many keys, and read each of them at the end."""

from abc import ABC
from collections.abc import Iterator
from math import inf

from dscheck.fault_injection.config.workload import WorkloadSettings
from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.final_reads import FinalReads
from dscheck.fault_injection.workload.kinds.definition import Workload
from dscheck.fault_injection.workload.kinds.live_keys import LiveKeys
from dscheck.traces.events.history import history_of
from dscheck.traces.events.recorded_values import frozen
from dscheck.traces.histories.versions import Versions
from dscheck.traces.recorder import TraceRecorder


class KeyedWorkload(Workload, ABC):
    """A workload whose keys are live for a while, and are read during the faults too."""

    reads_during_faults = True

    def __init__(self, settings: WorkloadSettings, values: Iterator[int], keys: LiveKeys) -> None:
        super().__init__(settings, values)
        self._keys = keys

    def read_finally(self, reads: FinalReads, recorder: TraceRecorder) -> tuple[str, ...]:
        # Every attempt is recorded. Whether a replica may lag is for the check to say, and the later attempts tell a
        # stale read from a lost write.
        versions = Versions(history_of(recorder.trace.events))

        def is_up_to_date(client: Client, key: str) -> bool:
            return not versions.missed(key, frozen(self.read(client, key)), inf)

        reads.perform(list(self._keys.updated), is_up_to_date)
        return ()
