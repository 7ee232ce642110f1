"""The bound checks in C agree with those in Python, on random graphs that grow level by level."""

import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from dscheck.base.property_kinds import KINDS
from dscheck.model_checking.search.bounds import Graph, Rounds
from dscheck.model_checking.search.queries import BoundQuery
from dscheck.model_checking.semantics.evaluate import StepFailed

RUNTIME = Path(__file__).resolve().parents[4] / "dscheck" / "runtime" / "c"
DRIVER = Path(__file__).with_name("bounds_driver.c")
FAILS, OVERFLOWS = 1 << 60, 1 << 59
OPEN, FOUND, ABSENT, UNDECIDABLE, WITHOUT_VALUE = range(5)

pytestmark = [pytest.mark.second_tier, pytest.mark.skipif(shutil.which("gcc") is None, reason="gcc is not there")]


@dataclass(frozen=True)
class Question:
    condition: int
    limit: int
    tight: bool
    coefficients: tuple[int, ...]


@dataclass(frozen=True)
class Case:
    """A graph by levels.

    Attributes:
        questions: the bounds.
        increments: the counter increments of each weight.
        levels: per level, the values of the formulas in its states.
        steps: per state, in order of positions without gaps: targets and numbers of weights.
        positions: each state's position in C. With several workers, positions have gaps and are out of order.
    """

    questions: tuple[Question, ...]
    increments: tuple[tuple[int, ...], ...]
    levels: tuple[tuple[tuple[int, ...], ...], ...]
    steps: tuple[tuple[tuple[int, int], ...], ...]
    positions: tuple[int, ...]


Outcome = tuple[list[list[int]], list[Any]]


# --- the Python rounds ---------------------------------------------------------------------------


def by_definition(case: Case) -> Outcome:
    """Return the status of each bound after every round, and the final results."""
    store = SimpleNamespace(states=[])
    graph = Graph()
    positions = case.positions
    for counts in case.increments:  # as in the C side, numbers are given whether used or not
        graph._weights.setdefault(counts, len(graph._weights))
    where: list[Any] = []

    def evaluate(number: int, state: tuple[int, ...]) -> int:
        if state[number + 1] >= FAILS:
            where[:] = ["failed", state[number + 1] - FAILS, state[0], number]
            raise StepFailed(SimpleNamespace(message=""), "")
        return state[number + 1]

    stepper = SimpleNamespace(query_value=evaluate)
    going: dict[int, Rounds] = {}
    states = [OPEN] * len(case.questions)
    results: list[Any] = [["none"] for _ in states]
    history: list[list[int]] = []

    def note(k: int, proceed) -> None:
        try:
            rounds = proceed()
        except StepFailed:
            states[k], results[k] = WITHOUT_VALUE, list(where)
            going.pop(k, None)
            return
        found = rounds.result
        going[k] = rounds
        if found is not None:
            del going[k]
            states[k] = FOUND if found.schedule else ABSENT if found.settled else UNDECIDABLE
            if found.schedule:
                numbers = list(graph._weights)
                results[k] = ["run", found.schedule.initial[0]]
                for step in found.schedule.steps:
                    results[k] += [step.successor[0], numbers.index(step.counts)]

    def store_level(level: tuple[tuple[int, ...], ...]) -> None:
        for values in level:
            store.states.append((positions[len(store.states)], *values))

    store_level(case.levels[0])
    for k, query in enumerate(case.questions):
        property_ = SimpleNamespace(claim=KINDS["tight" if query.tight else "bound"].claim, limit=None, condition=None)
        question = BoundQuery(property_, query.condition, query.limit, query.coefficients)  # type: ignore[arg-type]
        note(k, lambda question=question: Rounds(question, graph, store, stepper))  # type: ignore[arg-type]
    history.append(list(states))
    begin = 0
    for number in range(len(case.levels)):
        end = begin + len(case.levels[number])
        for position in range(begin, end):
            graph.open(position)
            for target, weight in case.steps[position]:
                graph.add(0, target, case.increments[weight])
        begin = end
        if number + 1 < len(case.levels):
            store_level(case.levels[number + 1])
        for k, rounds in list(going.items()):
            note(k, lambda rounds=rounds: (rounds.advance(), rounds)[1])
        history.append(list(states))
    for k, rounds in list(going.items()):
        note(k, lambda rounds=rounds: (rounds.finish(lambda: None), rounds)[1])
    history.append(list(states))
    return history, results


# --- the rounds in C -----------------------------------------------------------------------------


def written(case: Case, rounds: int = -1) -> str:
    """Serialize a case for the C driver."""
    counters, query_count = len(case.increments[0]), len(case.levels[0][0])
    asks = [
        (question.condition, question.limit, int(question.tight), *question.coefficients) for question in case.questions
    ]
    lines = [f"{counters} {query_count} {len(asks)}", *(" ".join(map(str, request)) for request in asks)]
    positions, known, begin = case.positions, 0, 0
    reported = 0
    for number, level in enumerate(case.levels):
        for values in level:
            lines.append("s " + " ".join(map(str, (positions[known], *values))))
            known += 1
        lines.append("a" if number else "b")
        # Weights are sent when they are first needed.
        needed = [weight for position in range(begin, known) for _, weight in case.steps[position]]
        for counts in case.increments[reported : max(needed, default=-1) + 1]:
            lines.append("i " + " ".join(map(str, counts)))
            reported += 1
        for position in range(begin, known):
            steps = [f"{positions[target]} {weight}" for target, weight in case.steps[position]]
            lines.append(f"x {positions[position]} {len(steps)} {' '.join(steps)}")
        begin = known
    return "\n".join([*lines, "a", f"f {rounds}"])


def by_driver(driver: Path, case: Case, *arguments: int, rounds: int = -1) -> tuple[Outcome, str]:
    """Like `by_definition`, for the C driver. Also return why it ended."""
    ran = subprocess.run(
        [driver, *map(str, arguments)],
        input=written(case, rounds),
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    assert (ran.returncode, ran.stderr) == (0, "")
    lines = ran.stdout.splitlines()
    at = next(number for number, line in enumerate(lines) if line[0].isalpha())
    history = [[int(part) for part in line.split()] for line in lines[:at]]
    results = [[word if word.isalpha() else int(word) for word in line.split()] for line in lines[at + 1 :]]
    return (history, results), lines[at]


def _compiled(folder: Path, *flags: str) -> Path:
    driver = folder / "driver"
    sources = [DRIVER, RUNTIME / "graph" / "bounds.c", RUNTIME / "graph" / "longest_paths.c"]
    wrapped = "-Wl,--wrap=realloc,--wrap=calloc"
    # Collect links from eight on, so that small graphs exercise the collector.
    options = ["-std=c11", "-Wall", "-Wextra", "-Werror", "-DBOUNDS_MIN_LINKS=8", f"-I{RUNTIME}"]
    subprocess.run(["gcc", *options, *flags, *sources, wrapped, "-o", driver], check=True, timeout=120)
    return driver


@pytest.fixture(scope="module")
def driver(tmp_path_factory) -> Path:
    return _compiled(tmp_path_factory.mktemp("runs"), "-O1")


@pytest.fixture(scope="module")
def careful(tmp_path_factory) -> Path:
    flags = ("-g", "-fsanitize=address,undefined", "-fno-sanitize-recover=all")
    return _compiled(tmp_path_factory.mktemp("careful"), *flags)


# --- cases ---------------------------------------------------------------------------------------


@st.composite
def cases(draw: st.DrawFn, fails: bool = True) -> Case:
    counters = draw(st.integers(1, 2))
    small = st.integers(-1, 2)
    increments = draw(st.lists(st.tuples(*[small] * counters), min_size=1, max_size=4, unique=True).map(tuple))
    # Formulas: two conditions and two limits. The second limit is usually constant.
    usual = draw(st.integers(-1, 12))
    limit = st.integers(-1, 12)
    truth = st.integers(0, 1) if draw(st.booleans()) else st.just(1)
    values = st.tuples(truth, st.sampled_from((0, 0, 0, 1)), limit, st.sampled_from((usual, usual, usual, 3)))
    if draw(st.booleans()):
        values = st.tuples(truth, st.just(0), limit, st.just(usual))
    if fails and draw(st.integers(0, 3)) == 0:
        odd = st.sampled_from((0, 1, 1, 2, FAILS, FAILS + 3))
        values = st.one_of(values, values, st.tuples(odd, odd, odd, odd))
    question = st.builds(
        Question,
        condition=st.integers(0, 1),
        limit=st.integers(2, 3),
        tight=st.booleans(),
        coefficients=st.tuples(*[st.sampled_from((1, 1, 2, 0, -1))] * counters),
    )
    questions = draw(st.lists(question, min_size=1, max_size=3).map(tuple))
    levels = [tuple(draw(st.lists(values, min_size=1, max_size=3)))]
    steps: list[tuple[tuple[int, int], ...]] = []
    known = len(levels[0])
    while len(levels) <= 8:
        begin = sum(map(len, levels[:-1]))
        size = draw(st.integers(0, 3)) if len(levels) < 8 else 0
        level_steps = [
            draw(st.lists(st.tuples(st.integers(0, known + size - 1), st.integers(0, len(increments) - 1)), max_size=4))
            for _ in range(begin, known)
        ]
        for new in range(known, known + size):  # every new state has a predecessor in the previous level
            source = draw(st.integers(0, known - begin - 1))
            level_steps[source].append((new, draw(st.integers(0, len(increments) - 1))))
        steps += map(tuple, level_steps)
        if not size:
            break
        levels.append(tuple(draw(st.lists(values, min_size=size, max_size=size))))
        known += size
    initial = range(len(levels[0]))
    later = draw(st.permutations(range(len(initial), 2 * known)))[: known - len(initial)]
    if draw(st.booleans()):
        later.sort()
    return Case(questions, increments, tuple(levels), tuple(steps), (*initial, *later))


def line(length: int, limit: int, tight: bool = False, back: bool = False) -> Case:
    """A path that adds one per step. With `back`, its last state leads to the first."""
    steps = [((position + 1, 0),) for position in range(length)]
    return Case(
        questions=(Question(0, 1, tight, (1,)),),
        increments=((1,),),
        levels=tuple(((1, limit),) for _ in range(length + 1)),
        steps=(*steps, ((0, 0),) if back else ()),
        positions=tuple(range(length + 1)),
    )


def weight_of(case: Case, question: Question, run: list[Any]) -> int:
    """Return the weight of a run that the driver printed, and check that the run exists."""
    positions = case.positions
    at, weight = positions.index(run[1]), 0
    assert at < len(case.levels[0])
    for target, number in zip(run[2::2], run[3::2], strict=True):
        assert (positions.index(target), number) in case.steps[at]
        at = positions.index(target)
        weight += sum(a * b for a, b in zip(question.coefficients, case.increments[number], strict=True))
    return weight


def assert_same(driver: Path, case: Case) -> Outcome:
    """Both sides have equal statuses after each round, equal reasons, and valid runs of equal length."""
    expected, (found, end) = by_definition(case), by_driver(driver, case)
    assert end == "end"
    assert found[0] == expected[0]
    values = [value for level in case.levels for value in level]
    for question, right, actual in zip(case.questions, expected[1], found[1], strict=True):
        assert actual[0] == right[0]
        if actual[0] != "run":
            assert actual == right
            continue
        assert len(actual) == len(right)
        last = values[case.positions.index(actual[-2] if len(actual) > 2 else actual[1])]
        weight, limit = weight_of(case, question, actual), last[question.limit]
        assert last[question.condition]
        assert weight == limit if question.tight else weight > limit
        if question.tight:
            mentioned = [
                factor and count > 0
                for number in actual[3::2]
                for factor, count in zip(question.coefficients, case.increments[number], strict=True)
            ]
            assert any(mentioned)
    return found


@given(cases())
@settings(deadline=None, max_examples=80, suppress_health_check=list(HealthCheck))
def test_rounds_agree_with_python(driver: Path, case: Case) -> None:
    assert_same(driver, case)


@pytest.mark.slow
@given(cases())
@settings(deadline=None, max_examples=40, suppress_health_check=list(HealthCheck))
def test_rounds_stay_within_their_memory(careful: Path, case: Case) -> None:
    assert_same(careful, case)


@pytest.mark.slow
@given(cases(fails=False))
@settings(deadline=None, max_examples=3, suppress_health_check=list(HealthCheck))
def test_refused_memory_is_reported(careful: Path, case: Case) -> None:
    expected = by_driver(careful, case)
    for allocations in range(200):
        outcome, end = by_driver(careful, case, allocations)
        assert end in {"memory", "end"}
        if end == "end":
            assert outcome == expected[0]
            if allocations > 50:
                break


# The second state gains forever, but the bound applies only in the first, which it cannot reach.
HARMLESS = Case(
    questions=(Question(0, 1, False, (1,)),),
    increments=((1,),),
    levels=(((1, 5),), ((0, 5),)),
    steps=(((1, 0),), ((1, 0),)),
    positions=(0, 3),
)
# Of two steps between the same states the heavier one counts, also when the lighter one would meet the limit.
PARALLEL = Case(
    questions=(Question(0, 1, True, (1,)),),
    increments=((1,), (2,)),
    levels=(((1, 1),), ((1, 1),)),
    steps=(((1, 0), (1, 1)), ()),
    positions=(0, 1),
)
# The first differing limit belongs to a position below one that is already known.
BETWEEN = Case(
    questions=(Question(0, 1, False, (1,)),),
    increments=((1,),),
    levels=(((1, 5),), ((1, 5),), ((1, 100),)),
    steps=(((1, 0),), ((1, 0), (2, 0)), ()),
    positions=(0, 900, 1),
)
SHAPES = [
    # The case, the final status of its bound, and the length of the run.
    (line(3, limit=2), FOUND, 3),
    (line(3, limit=3), ABSENT, None),
    (line(3, limit=3, tight=True), FOUND, 3),
    (line(3, limit=4, tight=True), ABSENT, None),
    (line(3, limit=-1), FOUND, 0),
    (line(3, limit=100, back=True), FOUND, 101),
    (line(3, limit=100, back=True, tight=True), FOUND, 100),
    (line(300, limit=200), FOUND, 201),
    (HARMLESS, ABSENT, None),
    (PARALLEL, UNDECIDABLE, None),
    (BETWEEN, FOUND, 6),
]


@pytest.mark.parametrize(("case", "state", "length"), SHAPES)
def test_special_graph_shapes_agree_with_python(careful: Path, case: Case, state: int, length: int | None) -> None:
    history, results = assert_same(careful, case)
    assert history[-1] == [state]
    if length is not None:
        assert len(results[0]) == 2 + 2 * length


def test_final_rounds_can_be_interrupted(driver: Path) -> None:
    outcome, end = by_driver(driver, line(3, limit=100, back=True), rounds=10)
    assert end == "end"
    assert outcome[0][-1] == [OPEN]


def test_an_overflow_ends_the_check(driver: Path) -> None:
    case = line(3, limit=OVERFLOWS)
    assert by_driver(driver, case)[1] == "overflow"
