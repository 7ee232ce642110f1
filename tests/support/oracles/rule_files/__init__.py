"""The promises of each shipped rule file, stated again in Python.

A rule file that is tested only on the bugs that its author thought of passes the others. Each oracle here replays a
totally ordered log in the plainest way, comparing all pairs and keeping whole causal pasts, and yields the names of
the rules and built-in checks that the log violates. It shares no code with dscheck. What an oracle excuses, the rule
file must excuse in a comment, or name under "Not checked".
"""

from tests.support.generators.damaged_logs import Log
from tests.support.oracles.rule_files import ledger, raft, services
from tests.support.oracles.rule_files.run import Run

ORACLES = {
    "clock": services.clock,
    "lock": services.lock,
    "election": services.election,
    "replication": services.replication,
    "multicast": services.multicast,
    "ledger": ledger.ledger,
    "raft": raft.raft,
}


def violated(log: Log) -> set[str]:
    """Return the violated rules. One that ends in `?` may have any result on this log."""
    return set(ORACLES[log.protocol](Run(log)))
