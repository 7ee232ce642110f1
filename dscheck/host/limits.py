"""Determines the memory limit of a search. All sizes are in bytes."""

from dscheck.host.cgroups import cgroup_limits
from dscheck.host.memory import address_space_limit, physical_bytes


def memory_limit(requested: int | None) -> int:
    """Return the memory limit for a search, given the user's limit or None for the default.

    The result is capped just below the available memory, because a process that the system kills reports nothing.
    """
    return default_memory_limit() if requested is None else min(requested, _available_memory() * 15 // 16)


def memory_limit_text() -> str:
    """Describe the memory limit for a message. It mentions `ulimit -v`, which is easily overlooked."""
    address_space = address_space_limit()
    if address_space is None:
        return "the memory limit"
    return f"the memory limit (`ulimit -v` allows {address_space / 1e6:,.0f} MB of address space)"


def default_memory_limit() -> int:
    """Return three quarters of the available memory."""
    return _available_memory() * 3 // 4


def _available_memory() -> int:
    """Return the minimum of physical memory, the cgroup limits and the address space limit."""
    sizes = [physical_bytes(), *cgroup_limits()]
    address_space = address_space_limit()
    if address_space is not None:
        sizes.append(address_space)
    return min(sizes)
