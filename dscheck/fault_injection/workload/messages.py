"""The files in the driver's folder through which it and the worker communicate."""

import pickle
from collections.abc import Mapping
from dataclasses import field
from enum import Enum, auto
from pathlib import Path
from typing import Any

from dscheck.base.record import record
from dscheck.fault_injection.workload.other_replies import Quote
from dscheck.fault_injection.workload.settings import WorkloadSettings

JOB_FILE = ".job"  # a `DriverJob`
START_FILE = ".start"  # exists once the nodes are ready
STOP_FILE = ".stop"  # exists once the faults are over
STATE_FILE = ".state"  # the latest `DriverState`


@record
class DriverJob:
    """What the driver needs of a run. `rest` and `patience` are in seconds."""

    settings: WorkloadSettings
    history: Path
    seed: int
    rest: float
    patience: float


class Phase(Enum):
    """How far the driver has come. The last three are final."""

    AWAITING_NODES = auto()
    WORKING = auto()
    DONE = auto()
    REFUSED = auto()  # The run file is at fault.
    UNREADABLE = auto()  # in the final reads


@record
class Problem:
    """Why the driver has stopped. Each of `quotes` is a line with a reply."""

    text: str
    remedy: str
    quotes: tuple[str, ...]


@record
class DriverState:
    """What the driver has seen so far.

    Attributes:
        answered: the operations that were `ok`, by node; likewise `attempted`.
        learned: the replies that the trial has learned, by their meaning.
        others: how often each other reply came.
        last_answers: when each node last answered, by `time.monotonic`, which all processes share.
        failed_updates: the latest indeterminate update of each node.
        unknown_successes: for each operation, the latest reply that was not learned, but seems to be a success.
    """

    phase: Phase
    answered: Mapping[str, int]
    attempted: Mapping[str, int]
    learned: Mapping[str, str]
    others: Mapping[str, int]
    problem: Problem | None = None
    last_answers: Mapping[str, float] = field(default_factory=dict)
    failed_updates: Mapping[str, Quote] = field(default_factory=dict)
    unknown_successes: Mapping[str, Quote] = field(default_factory=dict)


def save(path: Path, message: DriverJob | DriverState) -> None:
    """Replace a file in one step."""
    new = path.with_suffix(".new")
    new.write_bytes(pickle.dumps(message))
    new.replace(path)


def load(path: Path) -> Any:
    """Return the message in a file, or None if there is none yet."""
    try:
        return pickle.loads(path.read_bytes())  # noqa: S301 - a process of this run has written it
    except FileNotFoundError:
        return None
