"""Reads and validates the table `[workload]` of a run file, with which dscheck itself is the client of a data store.

The table gives a shell command for each operation, or names a Python class with a method for each:

    [workload]
    read = "redis-cli -p $PORT get $KEY"
    write = "redis-cli -p $PORT set $KEY $VALUE"

The operations determine what is tested:

    read, write, and optionally cas    registers, which must be linearizable
    read and add                       a set, which must lose no acknowledged value
    read, write and transaction        transactions, which must be serializable

To the rest of `dscheck run`, a workload is an ordinary client process, the *driver*, which writes a history file that
is then verified. `implied_keys` returns the keys of the run file that say so.
"""

import inspect
import os
import shlex
import sys
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any

from dscheck.base.wording import hint
from dscheck.fault_injection.config.workload import (
    ACKNOWLEDGED,
    ADD,
    CAS,
    DRIVER,
    HISTORY_NAME,
    READ,
    SETUP,
    TRANSACTION,
    WRITE,
    WorkloadSettings,
)
from dscheck.fault_injection.run_file.toml_table import Table
from dscheck.fault_injection.workload.kinds.catalogue import WORKLOADS
from dscheck.traces.checks.definition import WrongQuestion
from dscheck.traces.runner.python_models import classes_in

_EXAMPLES = {
    READ: "redis-cli -p $PORT get $KEY",
    WRITE: "redis-cli -p $PORT set $KEY $VALUE",
    CAS: "redis-cli -p $PORT set $KEY $VALUE ifeq $OLD",
    ADD: "redis-cli -p $PORT sadd $KEY $VALUE",
    SETUP: "$HERE/create_table.sh $PORT",
}
_CHECK_OPTIONS = ("--model", "--workload", "--isolation", "--checks")
_REPLACED_KEYS = ("clients", "progress", "trace")  # `implied_keys` sets these, so the run file may not.
# The driver finds its modules where this process has found them.
_PROGRAM = "import sys; sys.path[:] = sys.argv[1:]; from dscheck.fault_injection.workload.driver import main; main()"
_MIN_DEFAULT_CLIENTS = 6
_MAX_CLIENTS = 500


def read_workload(top: Table, folder: Path, ports: Mapping[str, int]) -> WorkloadSettings:
    """Validate the table `[workload]` of a run file. This executes the file of its class.

    Args:
        folder: the absolute path of the folder that holds the run file.
        ports: the first port of each node that has one.

    Raises:
        UserError: the table is invalid.
    """
    table = top.table("workload")
    for key in _REPLACED_KEYS:
        if key in top.values:
            raise top.error(key, "cannot be combined with [workload], which replaces it", "remove one of the two")
    if TRANSACTION in table.values:
        raise table.error(TRANSACTION, "needs a class", 'write client = "client.py:Store"; see `dscheck docs stores`')
    table.allow_only((*_EXAMPLES, "client", "clients", "timeout"))
    commands = {name: table.string(name, example) for name, example in _EXAMPLES.items() if name in table.values}
    client_class = None
    operations = tuple(commands)
    if "client" in table.values:
        if commands:
            raise table.error(operations[0], "cannot be combined with `client`", "make it a method of that class")
        client_class, operations = _class_and_methods(table, folder)
    if problem := _problem_of(operations):
        remedy = "give `read` and `write` for registers, or `read` and `add` for a set; see `dscheck docs stores`"
        if client_class:
            raise table.error("client", f"names a class that {problem}", remedy)
        raise top.error("workload", problem, remedy)
    if not ports:
        remedy = "write [ports], and below it a line such as 1 = [5001] for each node; clients use its first port"
        raise top.error("ports", "must say where the nodes listen, since the file has [workload]", remedy)
    clients = table.count("clients", max(_MIN_DEFAULT_CLIENTS, 2 * len(ports)), _MAX_CLIENTS)
    if not clients:
        raise table.error("clients", "is 0, so nothing would be tested", "remove it, for two clients per node")
    timeout = table.seconds("timeout", "1s")
    return WorkloadSettings(_kind_of(operations), operations, commands, client_class, ports, clients, timeout)


def with_default_check(settings: WorkloadSettings, options: Sequence[str]) -> tuple[str, ...]:
    """Add the default check of a workload to options of `dscheck verify`, unless they select a check."""
    if any(word.partition("=")[0] in _CHECK_OPTIONS for word in options):
        return tuple(options)
    return (*WORKLOADS[settings.kind].check, *options)


def implied_keys(top: Table) -> dict[str, Any]:
    """Return the keys of the run file that `[workload]` stands for, or completes."""
    driver = shlex.join([sys.executable, "-P", "-c", _PROGRAM, *map(os.path.abspath, sys.path)])
    return {
        "trace": HISTORY_NAME,
        "progress": ACKNOWLEDGED,
        "clients": {DRIVER: f"exec {driver}"},
        "faults": {"after": [ACKNOWLEDGED], **top.table("faults").values},
    }


def _class_and_methods(table: Table, folder: Path) -> tuple[tuple[str, str], tuple[str, ...]]:
    file, _, name = table.string("client", "client.py:Store").rpartition(":")
    if not file.endswith(".py"):
        raise table.error("client", "must name a Python file and a class", 'write client = "client.py:Store"')
    path = str(folder / file)
    try:
        classes = classes_in(path, "file")
    except WrongQuestion as error:
        raise table.error("client", f"is invalid: {error}", error.help) from None
    if name not in classes:
        remedy = hint(name, classes, f"it defines {', '.join(classes) or 'no class'}")
        raise table.error("client", f"names the class `{name}`, which {file} lacks", remedy)
    methods = tuple(method for method in (*_EXAMPLES, TRANSACTION) if hasattr(classes[name], method))
    for method in methods:
        if inspect.iscoroutinefunction(getattr(classes[name], method)):
            remedy = "use `def`, and call `asyncio.run` inside; each client has its own thread"
            raise table.error("client", f"names a class whose `{method}` is a coroutine", remedy)
    return (path, name), methods


def _problem_of(operations: Collection[str]) -> str | None:
    if READ not in operations:
        return "has no `read`"
    if WRITE not in operations and ADD not in operations:
        return "has neither `write` nor `add`"
    for first, second in ((WRITE, ADD), (CAS, ADD), (TRANSACTION, ADD), (TRANSACTION, CAS)):
        if first in operations and second in operations:
            return f"has both `{first}` and `{second}`"
    return None


def _kind_of(operations: Collection[str]) -> str:
    return next(name for name, kind in WORKLOADS.items() if set(kind.required).issubset(operations))
