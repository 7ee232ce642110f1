"""Measures the memory of this process and of the machine. All sizes are in bytes.

psutil does that, except on Linux, where it would read the same files, and its import would slow down every check.
"""

import mmap
import os
import sys
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from dscheck.host.cgroups import cgroup_limits

if TYPE_CHECKING:
    import psutil

_INTERPRETER_BYTES = 8 << 20
_BYTES_PER_OBJECT = 128


def resident_bytes() -> int:
    """Return the physical memory that this process uses now."""
    if sys.platform == "linux":
        return _usage_on_linux()[0]
    return int(_own_process().memory_info().rss)


def resident_bytes_without_files() -> int:
    """Return `resident_bytes` without mapped files, whose pages the system can reclaim."""
    if sys.platform == "linux":
        return _usage_on_linux()[1]
    if sys.platform == "win32":
        usage = _own_process().memory_info()
        return int(min(usage.rss, usage.vms))  # There, `vms` counts only private memory.
    return int(_own_process().memory_full_info().uss)


def _own_process() -> psutil.Process:
    import psutil

    return psutil.Process()


def _usage_on_linux() -> tuple[int, int]:
    """Return the memory in use with and without mapped files."""
    try:
        _, pages, file_pages, *_ = map(int, Path("/proc/self/statm").read_bytes().split())
    except OSError:
        estimate = _estimated_heap()
        return estimate, estimate
    return pages * mmap.PAGESIZE, (pages - file_pages) * mmap.PAGESIZE


def _estimated_heap() -> int:
    """Estimate the size of Python's heap, for a system without /proc, which reports only the peak.

    The peak never falls, so after one large search it would leave no room for the next. The estimate omits the native
    runtime, which counts its own allocations against the limit.
    """
    return min(peak_resident_bytes(), _INTERPRETER_BYTES + sys.getallocatedblocks() * _BYTES_PER_OBJECT)


def peak_resident_bytes() -> int:
    """Return the peak resident set size."""
    if sys.platform == "win32":
        return int(_own_process().memory_info().peak_wset)
    if peak := _proc_size("/proc/self/status", b"VmHWM:"):  # On Linux, `getrusage` inherits the parent's peak.
        return peak
    import resource

    unit = 1 if sys.platform == "darwin" else 1024
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * unit


def physical_bytes() -> int:
    """Return the size of the machine's physical memory."""
    if sys.platform == "win32":
        import psutil

        return int(psutil.virtual_memory().total)
    return _proc_size("/proc/meminfo", b"MemTotal:") or os.sysconf("SC_PHYS_PAGES") * mmap.PAGESIZE


def available_bytes() -> int:
    """Return the minimum of physical memory, the cgroup limits and the address space limit."""
    sizes = [physical_bytes(), *cgroup_limits()]
    address_space = address_space_limit()
    if address_space is not None:
        sizes.append(address_space)
    return min(sizes)


def address_space_limit() -> int | None:
    """Return the limit set by `ulimit -v`, or None if there is none."""
    try:
        import resource
    except ImportError:
        return None
    limit = resource.getrlimit(resource.RLIMIT_AS)[0]
    return None if limit == resource.RLIM_INFINITY else limit


def _proc_size(file: str, label: bytes) -> int | None:
    """Read a line such as `MemTotal: 1024 kB`. Return None if the file or the line is missing."""
    with suppress(OSError, ValueError):
        words = Path(file).read_bytes().split()
        return int(words[words.index(label) + 1]) * 1024
    return None
