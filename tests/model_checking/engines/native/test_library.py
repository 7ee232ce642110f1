"""The ctypes declarations match the C structs, and every function of the search can be called."""

import ctypes
import itertools
import mmap
import re
from types import SimpleNamespace

import pytest

from dscheck.model_checking.engines.native import ffi
from dscheck.model_checking.engines.native.explore import bytecode_as_c
from dscheck.model_checking.engines.native.ffi import (
    BoundStatus,
    NativeBoundQuery,
    NativeQueries,
    SearchOptions,
    Status,
    Store,
    queries_struct,
)
from dscheck.model_checking.engines.native.library import NativeSearch, Part, runtime_library
from dscheck.model_checking.engines.native.partitioned import partition
from dscheck.runtime.cache import load_library
from dscheck.runtime.folder import cache_location
from dscheck.runtime.recipes import RUNTIME, Recipe, texts
from tests.support.fixtures.systems import ricart_agrawala

STRUCTS = {
    "image": ffi.ImageStruct,
    "model": ffi.ModelStruct,
    "bound_query": ffi.BoundQueryStruct,
    "queries": ffi.QueriesStruct,
    "search_options": ffi.OptionsStruct,
    "finding": ffi.FindingStruct,
    "search_report": ffi.ReportStruct,
    "part": ffi.PartStruct,
    "list_table": ffi.ListTableStruct,
    "fair_tables": ffi.FairTablesStruct,
    "successors": ffi.SuccessorsStruct,
    "automaton": ffi.AutomatonStruct,
    "graph": ffi.GraphStruct,
    "decision_process": ffi.DecisionProcessStruct,
    "iteration": ffi.IterationStruct,
    "fairness": ffi.FairnessStruct,
    "liveness_query": ffi.LivenessQueryStruct,
    "lasso_step": ffi.LassoStepStruct,
    "lasso": ffi.LassoStruct,
    "partition_options": partition.PartitionOptionsStruct,
    "partition_status": partition.PartitionStatus,
}
ENUMS = {"store_kind": (Store, "STORE_"), "search_status": (Status, "SEARCH_")}
CONSTANTS = {
    "FAILURE_KINDS": ffi.FAILURE_KINDS,
    "SEARCH_PARTS": ffi.MAX_PARTS,
    "PENDING_QUIET": ffi.QUIET,
    "FAIR_COLUMNS": ffi.FAIR_COLUMNS,
    "FAIR_PERMUTATION": ffi.FAIR_PERMUTATION,
    "ORDINAL_BITS": partition.ORDINAL_BITS,
    "LASSO_LOST": ffi.LASSO_LOST,
}

# Two counters modulo ROOM in two words; the first rule raises the first, the second the second. A sum of SUM is bad.
GRID = """
#define WORDS 2
#include "model.h"
#define ROOM 5
static void expand(const word *state, struct labels *labels)
{
    for (int which = 0; which < 2; which++) {
        if (state[which] + 1 == ROOM) continue;
        if (labels->count == labels->room) labels->grow(labels);
        word *successor = labels->successors + WORDS * labels->count;
        successor[0] = state[0];
        successor[1] = state[1];
        successor[which]++;
        if (labels->counts) labels->counts[labels->count] = which;
        labels->count++;
        labels->labels++;
        labels->progress = 1;
        labels->fired[which]++;
        labels->branches[which] = 1;
    }
}
static int always_holds(uint32_t k, const word *state, struct labels *labels)
{
    (void)k; (void)labels;
    return state[0] + state[1] != 6 ? ANSWER_TRUE : ANSWER_FALSE;
}
static int violations(const word *state, struct labels *labels)
{
    return always_holds(0, state, labels) != ANSWER_TRUE;
}
static int answer(uint32_t k, const word *state, number *value, struct labels *labels)
{
    (void)labels;
    *value = k == 0 ? state[0] == 4 && state[1] == 4 : 3;
    return ANSWER_TRUE;
}
const struct model dscheck_model = {
    WORDS, 2, 1, 1, 1, 2, 0, expand, violations, always_holds, answer,
};
"""
FINDINGS = 6 + 1 + 1 + 2 + 2 + 1 + 1  # plus one per bound
ALWAYS = 6


@pytest.fixture(scope="module")
def runtime():
    """The runtime from the usual cache, so that it is not compiled again in `cache_of_module`."""
    return runtime_library()


@pytest.fixture(scope="module")
def cache_of_module(tmp_path_factory, runtime):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("DSCHECK_CACHE", str(tmp_path_factory.mktemp("cache")))
        yield cache_location().folder


@pytest.fixture(scope="module")
def grid(cache_of_module, runtime):
    library = load_library(Recipe("grid", (("grid.c", GRID),), texts("*.h"), ("-fPIC",)))
    return runtime, SimpleNamespace(struct=ffi.ModelStruct.in_dll(library, "dscheck_model"))


def questions(runs=(), stops_at_bad=False):
    stops = [False] * (FINDINGS + len(runs))
    stops[ALWAYS] = stops_at_bad
    return NativeQueries(pending=(0,), runs=tuple(runs), stops=tuple(stops))


def finished(search):
    status = search.start()
    while status is Status.RUNNING:
        status = search.wait(50)
    return status


def rows_of(struct, mirror):
    """Return C expressions for the size of a struct, and the offset and size of each field."""
    fields = [name for name, _ in mirror._fields_]
    places = [(f"offsetof(struct {struct}, {name})", f"sizeof(((struct {struct} *)0)->{name})") for name in fields]
    return [f"sizeof(struct {struct})", *(row for place in places for row in place)]


@pytest.fixture(scope="module")
def c_layout(cache_of_module):
    """The sizes, offsets and constants according to the C compiler."""
    rows = [row for struct, mirror in STRUCTS.items() for row in rows_of(struct, mirror)]
    rows += [f"(size_t){name}" for name in CONSTANTS]
    rows += [f"(size_t){prefix}{member.name}" for mirror, prefix in ENUMS.values() for member in mirror]
    text = '#include "markov.h"\n#include "partition.h"\nconst size_t told[] = {' + ", ".join(rows) + "};\n"
    library = load_library(Recipe("layout", (("layout.c", text),), texts("**/*.h"), ("-fPIC",)))
    return dict(zip(rows, (ctypes.c_size_t * len(rows)).in_dll(library, "told"), strict=True))


class TestMirror:
    @pytest.mark.parametrize("struct", STRUCTS)
    def test_sizes_and_offsets(self, struct, c_layout):
        mirror = STRUCTS[struct]
        seen = [ctypes.sizeof(mirror)]
        for name, _ in mirror._fields_:
            field = getattr(mirror, name)
            seen += [field.offset, field.size]
        rows = rows_of(struct, mirror)
        assert dict(zip(rows, seen, strict=True)) == {row: c_layout[row] for row in rows}

    def test_constants(self, c_layout):
        assert {name: c_layout[f"(size_t){name}"] for name in CONSTANTS} == CONSTANTS

    @pytest.mark.parametrize("enum", ENUMS)
    def test_enums(self, enum, c_layout):
        mirror, prefix = ENUMS[enum]
        header = (RUNTIME / "search.h").read_text()
        body = re.sub(r"/\*.*?\*/", "", header.partition(f"enum {enum} {{")[2].partition("}")[0], flags=re.DOTALL)
        assert re.findall(rf"{prefix}(\w+)", body) == [member.name for member in mirror]
        assert [c_layout[f"(size_t){prefix}{member.name}"] for member in mirror] == list(mirror)

    def test_queries(self):
        struct = queries_struct(
            NativeQueries(
                pending=(3, 4), final=(5,), checks_final=True, stops=(True, False),
                runs=(NativeBoundQuery(condition=1, limit=2, tight=True, coefficients=(-7, 8)),),
            )
        )  # fmt: skip
        assert (struct.pending_count, struct.final_count, struct.bound_count, struct.checks_final) == (2, 1, 1, 1)
        assert (struct.pending[:2], struct.final[:1], struct.stops[:2]) == ([3, 4], [5], [1, 0])
        run = struct.bounds[0]
        assert (run.condition, run.limit, run.tight, run.coefficients[:2]) == (1, 2, 1, [-7, 8])


class TestSearch:
    @pytest.mark.parametrize("store", [Store.PLAIN, Store.FINGERPRINT])
    def test_the_whole_grid(self, store, grid):
        runtime, model = grid
        with NativeSearch(runtime, model, questions(), SearchOptions(workers=2, store=store)) as search:
            assert search.seed((ctypes.c_uint64 * 2)()) is Status.RUNNING
            assert finished(search) is Status.EXHAUSTED
            report = search.report()
            assert (report.status, report.states, report.transitions, report.queue) == (Status.EXHAUSTED, 25, 40, 0)
            assert (report.depth, report.positions >= 25, report.bytes > 0) == (8, True, True)
            assert search.fired() == [20, 20]
            assert search.branches() == [True, True]
            findings = search.findings()
            bad, both = findings[ALWAYS], findings[ALWAYS + 2]
            assert (bad.depth, sum(search.state(bad.position))) == (6, 6)
            assert search.state(both.position) == (4, 4)
            path = [both.position]
            while (parent := search.parent(path[-1])) is not None:
                path.append(parent)
            assert [sum(search.state(position)) for position in path] == [8, 7, 6, 5, 4, 3, 2, 1, 0]
            assert sum(finding is not None for finding in findings) == 2

    @pytest.mark.parametrize(
        ("options", "status"),
        [
            ({"max_states": 10}, Status.MAX_STATES),
            ({"max_depth": 3}, Status.MAX_DEPTH),
            ({"max_bytes": 1}, Status.MAX_MEMORY),
        ],
    )
    def test_limits(self, options, status, grid):
        runtime, model = grid
        with NativeSearch(runtime, model, questions(), SearchOptions(**options)) as search:
            seeded = search.seed((ctypes.c_uint64 * 2)())
            assert (finished(search) if seeded is Status.RUNNING else seeded) is status

    def test_a_finding_that_stops(self, grid):
        runtime, model = grid
        with NativeSearch(runtime, model, questions(stops_at_bad=True), SearchOptions()) as search:
            search.seed((ctypes.c_uint64 * 2)())
            assert finished(search) is Status.FOUND
            assert search.findings()[ALWAYS].depth == 6

    def test_fingerprints(self, grid):
        runtime, model = grid
        with NativeSearch(runtime, model, questions(), SearchOptions(store=Store.FINGERPRINT)) as search:
            search.seed((ctypes.c_uint64 * 2)())
            assert finished(search) is Status.EXHAUSTED
            assert search.fingerprint(0) == search.fingerprint_of((0, 0))

    def test_a_run(self, grid):
        runtime, model = grid
        raised = NativeBoundQuery(condition=0, limit=1, tight=False, coefficients=(1,))
        with NativeSearch(runtime, model, questions([raised]), SearchOptions(keep_edges=True)) as search:
            search.seed((ctypes.c_uint64 * 2)())
            assert finished(search) is Status.EXHAUSTED
            assert search.bound_status(0) is BoundStatus.RUN_FOUND
            start, steps = search.run(0)
            assert search.state(start) == (0, 0)
            states = [search.state(start), *(search.state(position) for position, _ in steps)]
            assert [second[1] - first[1] for first, second in itertools.pairwise(states)] == [
                counts[0] for _, counts in steps
            ]
            assert states[-1] == (4, 4), "the condition holds where the run ends"

    @pytest.mark.parametrize("buffer", ["bytes", "bytearray", "mmap"])
    def test_restored_from_its_parts(self, buffer, grid, tmp_path):
        runtime, model = grid
        options = SearchOptions(pause_from=True)
        with NativeSearch(runtime, model, questions(), options) as search:
            search.seed((ctypes.c_uint64 * 2)())
            status = finished(search)
            for _ in range(3):
                assert status is Status.AT_LEVEL
                status = search.resume()
                while status is Status.RUNNING:
                    status = search.wait(50)
            parts = [
                Part(part.name, part.bytes_per_item, part.items, part.kept_from, copied(part.data, buffer, tmp_path))
                for part in search.parts()
            ]
        assert parts
        with NativeSearch(runtime, model, questions(), SearchOptions()) as search:
            assert search.restore(parts)
            assert search.report().states < 25
            assert finished(search) is Status.EXHAUSTED
            assert (search.report().states, search.report().transitions) == (25, 40)
        with NativeSearch(runtime, model, questions(), SearchOptions()) as search:
            assert not search.restore(parts[:1])

    def test_a_closed_search_raises(self, grid):
        runtime, model = grid
        search = NativeSearch(runtime, model, questions(), SearchOptions())
        search.close()
        search.close()
        with pytest.raises(ValueError, match="closed"):
            search.start()

    def test_stopped_before_its_end(self, grid):
        runtime, model = grid
        with NativeSearch(runtime, model, questions(), SearchOptions(pause_from=True)) as search:
            search.seed((ctypes.c_uint64 * 2)())
            assert finished(search) is Status.AT_LEVEL
            search.stop()
            search.resume()
            assert search.wait(1000) is Status.STOPPED


@pytest.mark.second_tier
def test_the_output_of_show_c_is_an_image_that_the_runtime_loads(cache_of_module, runtime):
    system = ricart_agrawala(2)
    library = load_library(Recipe("image", (("image.c", bytecode_as_c(system)),), texts("**/*.h"), ("-fPIC",)))
    functions = runtime.functions
    program = functions.program_new(ffi.ImageStruct.in_dll(library, "dscheck_image"), 1, 10**8)
    assert functions.program_model(program).contents.rules == len(system.rules)
    functions.program_free(program)


def copied(data, buffer, folder):
    match buffer:
        case "bytes":
            return bytes(data)
        case "bytearray":
            return bytearray(data)
        case _ if len(data) == 0:
            return b""
        case _:
            file = folder / "part"
            file.write_bytes(data)
            with file.open("rb") as stream:
                mapped = mmap.mmap(stream.fileno(), 0, access=mmap.ACCESS_COPY)
            file.unlink()
            return mapped
