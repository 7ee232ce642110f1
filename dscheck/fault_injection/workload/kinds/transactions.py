"""The workload of transactions on registers. Each reads two keys, and writes one of them."""

from random import Random

from dscheck.fault_injection.config.workload import READ, TRANSACTION, WRITE
from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.kinds.registers import Registers
from dscheck.fault_injection.workload.replies import Request, Result


class RegisterTransactions(Registers):
    """Transactions on registers, which must be serializable and durable."""

    name = "transactions"
    required = (READ, WRITE, TRANSACTION)
    optional = ()
    check = ("--isolation", "serializable")
    further_check = ("--durable",)

    def step(self, client: Client, random: Random, *, is_reader: bool) -> str | None:
        other, key = self._keys.shuffled(random)
        self._keys.note_attempt(key)
        client.transact([Request(READ, other), Request(READ, key), Request(WRITE, key, next(self._values))])
        self._keys.note_success(key)
        return key

    def read(self, client: Client, key: str) -> Result:
        return client.transact([Request(READ, key)])[0]
