"""The ctypes declarations of `runtime/c/guided/guided.h`."""

from collections.abc import Sequence
from ctypes import CDLL, POINTER, Array, Structure, c_int32, c_uint32, c_uint64, c_void_p
from enum import IntEnum


class Goal(IntEnum):
    """`enum goal`."""

    IGNORED = 0
    WANTED = 1
    STOPS = 2


class GuidedStatus(IntEnum):
    """`enum guided_status`."""

    RUNNING = 0
    FOUND = 1
    EXHAUSTED = 2
    MAX_DEPTH = 3
    NO_MEMORY = 4


class FeatureMapStruct(Structure):
    """`struct feature_map`."""

    _fields_ = (("slots", POINTER(c_uint32)), ("shapes", POINTER(c_uint32)), ("components", c_uint32))


class GuidedOptionsStruct(Structure):
    """`struct guided_options`."""

    _fields_ = (
        ("features", FeatureMapStruct),
        ("goals", POINTER(c_uint32)),
        ("is_delivery", POINTER(c_uint32)),
        ("final", POINTER(c_uint32)),
        ("final_count", c_uint32),
        ("seed", c_uint64),
        ("max_depth", c_uint64),
        ("max_bytes", c_uint64),
        ("pursued", POINTER(c_uint32)),
        ("pursued_count", c_uint32),
        ("first_capacity", c_uint32),
        ("first_style", c_uint32),
        ("small_table_states", c_uint32),
    )


class GuidedReportStruct(Structure):
    """`struct guided_report`."""

    _fields_ = (("states", c_uint64), ("transitions", c_uint64), ("depth", c_uint64), ("rounds", c_uint64))


class GuidedRunStruct(Structure):
    """`struct guided_run`."""

    _fields_ = (("states", POINTER(c_uint64)), ("length", c_uint32), ("width", c_uint32), ("failure", c_uint32))


def declare_functions(library: CDLL) -> CDLL:
    """Set the types of the functions of guided search, and return the library."""
    for function, result, arguments in (
        (library.guided_new, c_void_p, (POINTER(GuidedOptionsStruct),)),
        (library.guided_free, None, ()),
        (library.guided_advance, c_int32, (c_uint64, POINTER(GuidedReportStruct))),
        (library.guided_stop, None, ()),
        (library.guided_runs, POINTER(GuidedRunStruct), ()),
        (library.guided_states, POINTER(c_uint64), (POINTER(c_uint32),)),
        (library.guided_parent, c_uint32, (c_uint32,)),
    ):
        function.restype = result
        function.argtypes = (c_void_p, *arguments)
    return library


def uint32_array(numbers: Sequence[int]) -> Array[c_uint32]:
    """Return a C array, which lives as long as a struct that points to it."""
    return (c_uint32 * len(numbers))(*numbers)
