"""Finds out whether this machine lets `dscheck run` create network namespaces, and inject network faults in them.

A sweep asks this before it decides to perform several runs at a time, each of which needs a *private network*: a
namespace with its own loopback interface. The answer depends on the kernel's settings and the user's rights, so the
only reliable test is to try. A process cannot undo that, so a child tries, and prints any obstacle as JSON.
"""

import json
import subprocess
import sys
from functools import cache
from typing import NamedTuple

from dscheck.fault_injection.messages import RunEnded
from dscheck.fault_injection.network.namespaces import enter_private_network
from dscheck.fault_injection.network.node_networks import NodeNetworks

_PROBE_CODE = f"import sys; sys.path[:] = sys.argv[2:]; from {__name__} import _probe; _probe(sys.argv[1] == 'True')"


class Obstacle(NamedTuple):
    """Why the system refuses something, and what its user can do."""

    problem: str
    remedy: str


@cache
def network_obstacle(*, for_faults: bool) -> Obstacle | None:
    """Return what prevents a private network, or None if it works. With `for_faults`, network faults must work too."""
    done = subprocess.run(  # noqa: S603 - constant code
        [sys.executable, "-c", _PROBE_CODE, str(for_faults), *filter(None, sys.path)],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode:
        last_line = done.stderr.strip().rpartition("\n")[2]
        return Obstacle(f"the test of a private network has failed with code {done.returncode}: {last_line}", "")
    return Obstacle(*json.loads(done.stdout)) if done.stdout else None


def _probe(for_faults: bool) -> None:
    """Run in the child: try to create the namespaces, and print the problem and its remedy if that fails."""
    try:
        enter_private_network()
        if for_faults:
            NodeNetworks([], seed=0).close()
    except RunEnded as end:
        json.dump([str(end), " ".join(end.verdict.notes)], sys.stdout)
