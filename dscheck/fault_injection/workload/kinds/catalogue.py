"""The registry of the kinds of workload."""

from dscheck.fault_injection.workload.kinds.definition import Workload
from dscheck.fault_injection.workload.kinds.registers import Registers
from dscheck.fault_injection.workload.kinds.sets import GrowingSet
from dscheck.fault_injection.workload.kinds.transactions import RegisterTransactions

# A run file selects the first of these whose required operations it has.
WORKLOADS: dict[str, type[Workload]] = {kind.name: kind for kind in (RegisterTransactions, Registers, GrowingSet)}
