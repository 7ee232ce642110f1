"""The ctypes declarations of `model.h`, `search.h` and `program/program.h` of the runtime.

A test compares every offset with that of the C compiler.
"""

import ctypes
from collections.abc import Sequence
from dataclasses import KW_ONLY
from enum import IntEnum
from typing import Any

from dscheck.base.record import record
from dscheck.model_checking.engines.native.bytecode.image import Parts

FAILURE_KINDS = 6
NO_LIMIT = 2**64 - 1
NO_PARENT = 2**32 - 1
QUIET = 2**31  # Added to an entry of `NativeQueries.pending` to suppress reports that the formula is undefined.
MAX_PARTS = 16
PROGRAM_PARTS = ("pool", "codes")
FAIR_PERMUTATION = 2**32 - 1
FAIR_COLUMNS = 2  # After a weight's counters: the fairness list taken, and the clocks shifted or the permutation.
NO_LABEL = 2**32 - 1
LASSO_LOST = 2  # A value of `LassoStruct.found`: a fair cycle exists, but could not be constructed.

# --- model.h ----------------------------------------------------------------------------------------------------------


class Overflow(IntEnum):
    """The values of `enum overflow` that can appear in a report."""

    NONE = 0
    INTEGER = 1
    SIZE = 2
    CHANNEL = 3


class QueryValue(IntEnum):
    """`enum answer`"""

    FAILED = -2
    OVERFLOW = -1
    FALSE = 0
    TRUE = 1


class ModelStruct(ctypes.Structure):
    """`struct model`"""

    _fields_ = (
        ("words", ctypes.c_uint32),
        ("rules", ctypes.c_uint32),
        ("branches", ctypes.c_uint32),
        ("counters", ctypes.c_uint32),
        ("always", ctypes.c_uint32),
        ("queried", ctypes.c_uint32),
        ("steps", ctypes.c_uint32),
        *((name, ctypes.c_void_p) for name in ("expand", "violations", "always_holds", "answer")),
        ("fair", ctypes.c_uint32),
        ("widen", ctypes.c_void_p),
        ("prepare", ctypes.c_void_p),
        ("all_valid", ctypes.c_void_p),
        ("all_truths", ctypes.c_void_p),
        ("memory", ctypes.c_void_p),
        ("split", ctypes.c_void_p),
        ("join", ctypes.c_void_p),
        ("answers", ctypes.c_void_p),
    )


# --- search.h ---------------------------------------------------------------------------------------------------------


class Store(IntEnum):
    """`enum store_kind`"""

    PLAIN = 0
    FINGERPRINT = 1
    NONE = 2


class Status(IntEnum):
    """`enum search_status`"""

    RUNNING = 0
    AT_LEVEL = 1
    EXHAUSTED = 2
    FOUND = 3
    MAX_STATES = 4
    MAX_DEPTH = 5
    MAX_MEMORY = 6
    STOPPED = 7
    OVERFLOW = 8
    NO_MEMORY = 9
    NO_DISK = 10


class BoundStatus(IntEnum):
    """The result of `search_bound_status`."""

    OPEN = 0
    RUN_FOUND = 1
    NO_RUN = 2
    UNDECIDABLE = 3
    UNDEFINED = 4


class BoundQueryStruct(ctypes.Structure):
    """`struct bound_query`"""

    _fields_ = (
        ("condition", ctypes.c_uint32),
        ("limit", ctypes.c_uint32),
        ("tight", ctypes.c_uint32),
        ("coefficients", ctypes.POINTER(ctypes.c_int32)),
    )


class QueriesStruct(ctypes.Structure):
    """`struct queries`"""

    _fields_ = (
        ("pending_count", ctypes.c_uint32),
        ("final_count", ctypes.c_uint32),
        ("bound_count", ctypes.c_uint32),
        ("checks_final", ctypes.c_uint32),
        ("pending", ctypes.POINTER(ctypes.c_uint32)),
        ("final", ctypes.POINTER(ctypes.c_uint32)),
        ("bounds", ctypes.POINTER(BoundQueryStruct)),
        ("stops", ctypes.POINTER(ctypes.c_uint8)),
        ("progress_count", ctypes.c_uint32),
        ("progress", ctypes.POINTER(ctypes.c_uint32)),
        ("end_premise_count", ctypes.c_uint32),
        ("end_premises", ctypes.POINTER(ctypes.c_uint32)),
    )


class OptionsStruct(ctypes.Structure):
    """`struct search_options`"""

    _fields_ = (
        ("workers", ctypes.c_uint32),
        ("store", ctypes.c_uint32),
        ("pause_from", ctypes.c_uint32),
        ("keep_edges", ctypes.c_uint32),
        ("solo_transitions", ctypes.c_uint32),
        ("max_states", ctypes.c_uint64),
        ("max_depth", ctypes.c_uint64),
        ("max_bytes", ctypes.c_uint64),
        ("merging", ctypes.c_uint32),
        ("is_repeatable", ctypes.c_uint32),
        ("is_budget", ctypes.c_uint32),
        ("states_per_worker", ctypes.c_uint32),
    )


class FindingStruct(ctypes.Structure):
    """`struct finding`"""

    _fields_ = (
        ("found", ctypes.c_uint32),
        ("length", ctypes.c_uint32),
        ("position", ctypes.c_uint64),
        ("failure", ctypes.c_uint32),
        ("depth", ctypes.c_uint32),
    )


class ReportStruct(ctypes.Structure):
    """`struct search_report`"""

    _fields_ = (
        ("status", ctypes.c_uint32),
        ("overflow", ctypes.c_uint32),
        ("states", ctypes.c_uint64),
        ("transitions", ctypes.c_uint64),
        ("queue", ctypes.c_uint64),
        ("depth", ctypes.c_uint64),
        ("bytes", ctypes.c_uint64),
        ("positions", ctypes.c_uint64),
        ("slots", ctypes.c_uint64),
        ("probes", ctypes.c_uint64),
        ("workers", ctypes.c_uint64),
    )


class PartStruct(ctypes.Structure):
    """`struct part`"""

    _fields_ = (
        ("name", ctypes.c_char_p),
        ("bytes_per_item", ctypes.c_uint64),
        ("items", ctypes.c_uint64),
        ("kept_from", ctypes.c_uint64),
        ("data", ctypes.c_void_p),
    )


class ListTableStruct(ctypes.Structure):
    """`struct list_table`"""

    _fields_ = (
        ("items", ctypes.POINTER(ctypes.c_uint32)),
        ("begins", ctypes.POINTER(ctypes.c_uint64)),
        ("count", ctypes.c_uint32),
    )


class FairTablesStruct(ctypes.Structure):
    """`struct fair_tables`"""

    _fields_ = (
        ("obligation_lists", ListTableStruct),
        ("marks", ListTableStruct),
        ("increments", ctypes.POINTER(ctypes.c_int32)),
        ("weights", ctypes.c_uint32),
        ("columns", ctypes.c_uint32),
    )


class GraphStruct(ctypes.Structure):
    """`struct graph`"""

    _fields_ = (
        *((name, ctypes.c_void_p) for name in ("first", "degree", "edges", "increments")),
        *((name, ctypes.c_uint32) for name in ("weights", "counters", "extra")),
    )


class DecisionProcessStruct(ctypes.Structure):
    """`struct decision_process` of markov.h"""

    _fields_ = (
        ("nodes", ctypes.c_uint32),
        *((name, ctypes.c_void_p) for name in ("first_choice", "first_branch", "owners", "targets", "labels")),
    )


class IterationStruct(ctypes.Structure):
    """`struct iteration` of markov.h"""

    _fields_ = (
        ("components", ctypes.c_uint32),
        ("maximize", ctypes.c_uint32),
        ("negligible", ctypes.c_double),
        *((name, ctypes.c_void_p) for name in ("first_node", "weights", "costs", "low", "high", "gathered", "escape")),
    )


IMAGE = ctypes.CFUNCTYPE(ctypes.c_uint32, ctypes.c_uint32, ctypes.c_uint32)


class FairnessStruct(ctypes.Structure):
    """`struct fairness`"""

    _fields_ = (
        ("obligations", ctypes.c_uint32),
        ("sets", ListTableStruct),
        ("strong", ctypes.POINTER(ctypes.c_uint8)),
        ("clocks", ctypes.POINTER(ctypes.c_uint32)),
        ("enabled", ctypes.POINTER(ctypes.c_uint32)),
        ("taken", ctypes.POINTER(ctypes.c_uint32)),
        ("moved", ctypes.POINTER(ctypes.c_uint32)),
        ("image", IMAGE),
    )


class LivenessQueryStruct(ctypes.Structure):
    """`struct liveness_query`"""

    _fields_ = (
        ("allowed", ctypes.POINTER(ctypes.c_uint8)),
        ("triggers", ctypes.POINTER(ctypes.c_uint8)),
        ("initially", ctypes.c_uint32),
        ("trap", ctypes.c_uint32),
        ("instances", ctypes.c_uint32),
        ("images", ctypes.POINTER(ctypes.c_uint32)),
    )


class LassoStepStruct(ctypes.Structure):
    """`struct lasso_step`"""

    _fields_ = (("target", ctypes.c_uint32), ("list", ctypes.c_uint32), ("moved", ctypes.c_uint32))


class LassoStruct(ctypes.Structure):
    """`struct lasso`"""

    _fields_ = (
        ("found", ctypes.c_uint32),
        ("start", ctypes.c_uint32),
        ("stem", ctypes.c_uint32),
        ("cycle", ctypes.c_uint32),
        ("instance", ctypes.c_uint32),
        ("steps", ctypes.POINTER(LassoStepStruct)),
    )


class SuccessorsStruct(ctypes.Structure):
    """`struct successors`"""

    _fields_ = (("states", ctypes.POINTER(ctypes.c_uint32)), ("count", ctypes.c_uint32))


ADVANCE = ctypes.CFUNCTYPE(None, ctypes.c_uint32, ctypes.c_uint32, ctypes.POINTER(SuccessorsStruct))


class AutomatonStruct(ctypes.Structure):
    """`struct automaton`"""

    _fields_ = (
        ("labels", ctypes.POINTER(ctypes.c_uint32)),
        ("enabled", ctypes.POINTER(ctypes.c_uint32)),
        ("triggers", ctypes.POINTER(ctypes.c_uint8)),
        ("advance", ADVANCE),
    )


class ImageStruct(ctypes.Structure):
    """`struct image`"""

    _fields_ = (
        ("parts", ctypes.c_uint32 * len(Parts._fields)),
        ("code_length", ctypes.c_uint32),
        ("constants_length", ctypes.c_uint32),
        ("code", ctypes.c_void_p),
        ("constants", ctypes.c_void_p),
        ("zone_slot", ctypes.c_uint32),
        ("ranks", ctypes.c_uint32),
        ("times", ctypes.c_uint32),
        ("timed_steps", ctypes.c_uint32),
        ("vote_inboxes", ctypes.c_uint32),
    )


# --- filled by Python -------------------------------------------------------------------------------------------------


@record
class NativeBoundQuery:
    """A query about a bound on the weight of executions.

    Attributes:
        condition: The index of the formula that selects the states in which the bound applies.
        limit: The index of the formula that gives the bound.
        tight: Whether to look for an execution that reaches the bound.
        coefficients: The weight of one increment of each counter.
    """

    _: KW_ONLY
    condition: int
    limit: int
    tight: bool
    coefficients: tuple[int, ...]


@record
class NativeQueries:
    """The queries of a search, as formula indices. search.h defines how the findings are numbered.

    Attributes:
        pending: Formulas for which to find the first satisfying state. `QUIET` may be added.
        final: Formulas that every final state must satisfy.
        runs: Bounds on executions.
        checks_final: Whether final states are checked.
        stops: For each finding before the last group, whether it ends the search after the current level.
        progress: Formulas whose value is recorded in every expanded state, for liveness checking.
        end_premises: Formulas for which to find the first satisfying final state.
    """

    _: KW_ONLY
    pending: tuple[int, ...] = ()
    final: tuple[int, ...] = ()
    runs: tuple[NativeBoundQuery, ...] = ()
    checks_final: bool = False
    stops: tuple[bool, ...]
    progress: tuple[int, ...] = ()
    end_premises: tuple[int, ...] = ()


@record
class SearchOptions:
    """The options of a search. A limit of None means unlimited.

    Attributes:
        pause_from: Pause before each level with at least this many states; 0 never pauses.
        keep_edges: Record the state graph even if no query needs it.
        solo_transitions: One worker expands the levels that begin with fewer transitions.
        max_bytes: The limit on the memory that the search itself maps.
        merging: A `ZoneMerging`.
        is_repeatable: A small search must find the runs that one worker would.
        is_budget: Once workers could have shared a level, one that `max_states` cuts leaves only its states.
        states_per_worker: A level gets one worker for so many of its states.
    """

    _: KW_ONLY
    workers: int = 1
    store: Store = Store.PLAIN
    pause_from: int = 0
    keep_edges: bool = False
    solo_transitions: int = 0
    max_states: int | None = None
    max_depth: int | None = None
    max_bytes: int | None = None
    merging: int = 0
    is_repeatable: bool = False
    is_budget: bool = False
    states_per_worker: int = 1


def queries_struct(queries: NativeQueries) -> QueriesStruct:
    """Convert queries to their C struct. ctypes keeps the arrays alive as long as the struct."""
    runs = [
        BoundQueryStruct(run.condition, run.limit, run.tight, _array(ctypes.c_int32, run.coefficients))
        for run in queries.runs
    ]
    return QueriesStruct(
        len(queries.pending),
        len(queries.final),
        len(queries.runs),
        queries.checks_final,
        _array(ctypes.c_uint32, queries.pending),
        _array(ctypes.c_uint32, queries.final),
        _array(BoundQueryStruct, runs),
        _array(ctypes.c_uint8, queries.stops),
        len(queries.progress),
        _array(ctypes.c_uint32, queries.progress),
        len(queries.end_premises),
        _array(ctypes.c_uint32, queries.end_premises),
    )


def options_struct(options: SearchOptions) -> OptionsStruct:
    """Convert options to their C struct."""

    def limit(value: int | None) -> int:
        return NO_LIMIT if value is None else min(value, NO_LIMIT)

    return OptionsStruct(
        options.workers,
        options.store,
        options.pause_from,
        options.keep_edges,
        options.solo_transitions,
        limit(options.max_states),
        limit(options.max_depth),
        limit(options.max_bytes),
        options.merging,
        options.is_repeatable,
        options.is_budget,
        options.states_per_worker,
    )


def _array(kind: Any, values: Sequence[Any]) -> Any:
    """Build a C array with at least one element, since C forbids empty arrays."""
    return (kind * max(1, len(values)))(*values)


# --- functions ----------------------------------------------------------------------------------------------------

_SEARCH = ctypes.c_void_p
_POSITION = ctypes.c_uint32
_COUNT = ctypes.c_uint32
_WORDS = ctypes.POINTER(ctypes.c_uint64)
_PROGRAM = ctypes.c_void_p
_VALUES = ctypes.POINTER(ctypes.c_uint32)
_PROCESS = ctypes.POINTER(DecisionProcessStruct)
_ARRAY = ctypes.c_void_p
FUNCTIONS: dict[str, tuple[Any, tuple[Any, ...]]] = {
    "search_new": (
        _SEARCH,
        (ctypes.POINTER(ModelStruct), ctypes.POINTER(QueriesStruct), ctypes.POINTER(OptionsStruct)),
    ),
    "search_free": (None, (_SEARCH,)),
    "search_seed": (ctypes.c_int, (_SEARCH, _WORDS, ctypes.c_size_t)),
    "search_start": (ctypes.c_int, (_SEARCH,)),
    "search_wait": (ctypes.c_int, (_SEARCH, ctypes.c_uint32)),
    "search_limit_initial": (None, (_SEARCH, ctypes.c_uint32)),
    "search_limit_workers": (None, (_SEARCH, ctypes.c_uint32)),
    "search_pause_at": (None, (_SEARCH, ctypes.c_uint64)),
    "search_continue": (ctypes.c_int, (_SEARCH,)),
    "search_stop": (None, (_SEARCH,)),
    "search_get_report": (None, (_SEARCH, ctypes.POINTER(ReportStruct))),
    "search_findings": (ctypes.POINTER(FindingStruct), (_SEARCH,)),
    "search_findings_count": (ctypes.c_uint32, (_SEARCH,)),
    "search_fired": (ctypes.POINTER(ctypes.c_uint64), (_SEARCH,)),
    "search_branches": (ctypes.POINTER(ctypes.c_uint8), (_SEARCH,)),
    "search_state": (ctypes.c_int, (_SEARCH, _POSITION, _WORDS)),
    "search_parent": (ctypes.c_uint32, (_SEARCH, _POSITION)),
    "search_fingerprint": (ctypes.c_uint64, (_SEARCH, _POSITION)),
    "search_fingerprint_of": (ctypes.c_uint64, (_WORDS, _COUNT)),
    "search_run_length": (ctypes.c_uint32, (_SEARCH, ctypes.c_uint32)),
    "search_run_start": (ctypes.c_uint32, (_SEARCH, ctypes.c_uint32)),
    "search_run_step": (
        None,
        (_SEARCH, ctypes.c_uint32, ctypes.c_uint32, ctypes.POINTER(_POSITION), ctypes.POINTER(ctypes.c_int32)),
    ),
    "search_bound_status": (ctypes.c_uint32, (_SEARCH, ctypes.c_uint32)),
    "search_fair_tables": (None, (_SEARCH, ctypes.POINTER(FairTablesStruct))),
    "search_mark_truths": (None, (_SEARCH, ctypes.c_void_p, ctypes.c_void_p)),
    "search_enabled_sets": (None, (_SEARCH, ctypes.POINTER(ListTableStruct), ctypes.c_void_p, ctypes.c_void_p)),
    "search_enabled_room": (ctypes.c_uint64, (_SEARCH, ctypes.POINTER(ListTableStruct))),
    "search_lasso": (
        ctypes.c_int,
        (
            _SEARCH,
            ctypes.POINTER(FairnessStruct),
            ctypes.POINTER(LivenessQueryStruct),
            ctypes.POINTER(LassoStruct),
        ),
    ),
    "search_rule_out_lassos": (
        None,
        (
            _SEARCH,
            ctypes.POINTER(FairnessStruct),
            ctypes.POINTER(LivenessQueryStruct),
            _COUNT,
            ctypes.POINTER(ctypes.c_bool),
        ),
    ),
    "search_cancel_lasso": (None, (_SEARCH,)),
    "search_product": (ctypes.c_void_p, (_SEARCH, ctypes.POINTER(AutomatonStruct), ctypes.POINTER(ctypes.c_int))),
    "product_free": (None, (ctypes.c_void_p,)),
    "product_marks": (ctypes.POINTER(ctypes.c_uint32), (ctypes.c_void_p, ctypes.POINTER(ctypes.c_uint32))),
    "product_lasso": (
        ctypes.c_int,
        (
            ctypes.c_void_p,
            ctypes.POINTER(FairnessStruct),
            ctypes.POINTER(LivenessQueryStruct),
            ctypes.POINTER(LassoStruct),
        ),
    ),
    "search_parts": (ctypes.c_uint32, (_SEARCH, ctypes.POINTER(PartStruct), ctypes.c_uint32)),
    "search_restore": (ctypes.c_int, (_SEARCH, ctypes.POINTER(PartStruct), ctypes.c_uint32)),
    "search_graph": (None, (_SEARCH, ctypes.POINTER(GraphStruct))),
    "search_evaluate": (None, (_SEARCH, _COUNT, _POSITION, _COUNT, _ARRAY)),
    "markov_components": (_COUNT, (ctypes.POINTER(GraphStruct), _COUNT, _COUNT, _COUNT, _ARRAY, _ARRAY, _ARRAY)),
    "markov_attractor": (None, (_PROCESS, _ARRAY, _ARRAY, _ARRAY)),
    "markov_shortest_path": (_COUNT, (_PROCESS, _ARRAY, _COUNT, _ARRAY, _ARRAY, _ARRAY, _ARRAY)),
    "markov_iterate": (_COUNT, (_PROCESS, ctypes.POINTER(IterationStruct), _COUNT, ctypes.POINTER(ctypes.c_uint64))),
    "program_new": (_PROGRAM, (ctypes.POINTER(ImageStruct), _COUNT, ctypes.c_uint64)),
    "program_free": (None, (_PROGRAM,)),
    "program_model": (ctypes.POINTER(ModelStruct), (_PROGRAM,)),
    "program_lift_limit": (None, (_PROGRAM,)),
    "program_value": (ctypes.c_uint32, (_PROGRAM, _VALUES, _COUNT)),
    "program_items": (_VALUES, (_PROGRAM, ctypes.c_uint32, _VALUES)),
    "program_pack": (_COUNT, (_PROGRAM, _VALUES, _WORDS)),
    "program_pack_initial": (None, (_PROGRAM, _WORDS)),
    "program_unpack": (None, (_PROGRAM, _WORDS, _COUNT, _VALUES)),
    "program_instance": (ctypes.c_int32, (_PROGRAM, _VALUES, _VALUES, _COUNT)),
    "program_step": (ctypes.c_bool, (_PROGRAM, _VALUES, _COUNT)),
    "program_local_steps": (
        ctypes.c_bool,
        (_PROGRAM, _VALUES, ctypes.c_uint32, _VALUES, _COUNT, _VALUES, ctypes.POINTER(ctypes.c_int)),
    ),
    "program_parts": (None, (_PROGRAM, ctypes.POINTER(PartStruct))),
    "program_restore": (ctypes.c_bool, (_PROGRAM, ctypes.POINTER(PartStruct))),
    "program_walk": (ctypes.c_int32, (_PROGRAM, _VALUES, _COUNT, _COUNT, _WORDS, ctypes.POINTER(ctypes.c_int64))),
    "program_fired": (ctypes.POINTER(ctypes.c_uint64), (_PROGRAM,)),
    "program_branches": (ctypes.POINTER(ctypes.c_uint8), (_PROGRAM,)),
}
