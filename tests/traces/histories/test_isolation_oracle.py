"""Compares each isolation level with a brute force over commit orders, which builds no dependency graph."""

import random
from collections import Counter
from dataclasses import replace
from itertools import combinations, count, permutations, product
from typing import NamedTuple

import pytest

import dscheck
from dscheck.traces.checks import dependency_graph
from dscheck.traces.histories.isolation import levels, order_repair, pruning, verdicts, visibility
from dscheck.traces.options import ISOLATION_LEVELS, VerifyOptions
from tests.support.fixtures.history_traces import history_trace
from tests.support.fixtures.sweeps import further_seeds

RC, RA, CAUSAL, SI, SERIALIZABLE, STRICT = ISOLATION_LEVELS


class Transaction(NamedTuple):
    steps: list
    outcome: str
    start: float
    end: float
    process: int


# --- The definitions ---


def applied(state, steps):
    state = dict(state)
    for function, key, value in steps:
        if function != "r":
            state[key] = value if function == "w" else [*state.get(key, ()), value]
    return state


def written_keys(steps):
    return {key for function, key, _ in steps if function != "r"}


def precedes(one, other):
    return one.outcome == "ok" and one.end < other.start


def possible_states(order, states, index):
    """Yield each read of other transactions as its key, and the numbers of the states that it may have come from."""
    steps = order[index].steps
    for at, (function, key, value) in enumerate(steps):
        if function == "r" and order[index].outcome == "ok":
            fitting = {cut for cut in range(index + 1) if applied(states[cut], steps[:at]).get(key) == value}
            if key in written_keys(steps[:at]):
                if index not in fitting:
                    fitting = set()
                elif ["w", key] in (step[:2] for step in steps[:at]):
                    continue
            yield key, fitting


def has_views(order, reads, sessions, *, transitive, views=()):
    """Whether the reads can choose states that include every writer that their transaction sees (Biswas & Enea)."""
    index = len(views)
    if index == len(order):
        return True
    found = set()
    for cuts in product(*(fitting for _, fitting in reads[index])):
        seen, missed = set(sessions[index]), set()
        for (key, _), cut in zip(reads[index], cuts, strict=True):
            writers = [other for other in range(index) if key in written_keys(order[other].steps)]
            included = [other for other in writers if other < cut]
            is_list = any(["append", key] == step[:2] for one in order for step in one.steps)
            seen.update(included if is_list else included[-1:])
            missed.update(writers[len(included) :])
        if transitive:
            seen = seen.union(*(views[other] for other in seen))
        if not seen & missed:
            found.add(frozenset(seen) if transitive else frozenset())
    return any(has_views(order, reads, sessions, transitive=transitive, views=(*views, seen)) for seen in found)


def levels_of_order(order, session_order):
    """Return the levels that permit the transactions to commit in this order."""
    if any(
        session_order and precedes(late, early) and late.process == early.process
        for early, late in combinations(order, 2)
    ):
        return set()
    states = [{}]
    reads = []
    for index, transaction in enumerate(order):
        reads.append(list(possible_states(order, states, index)))
        if not all(fitting for _, fitting in reads[-1]):
            return set()
        states.append(applied(states[-1], transaction.steps))
    sessions = [
        {
            at
            for at, other in enumerate(order)
            if session_order and other.process == one.process and precedes(other, one)
        }
        for one in order
    ]
    permitted = set(ISOLATION_LEVELS)
    for index, one in enumerate(order):
        snapshots = set(range(index + 1)).intersection(*(fitting for _, fitting in reads[index]))
        rivals = {other for other in range(index) if written_keys(order[other].steps) & written_keys(one.steps)}
        if max(snapshots, default=-1) <= max(rivals | sessions[index], default=-1):
            permitted.discard(SI)
        if index not in snapshots:
            permitted -= {SERIALIZABLE, STRICT}
        if any(precedes(one, other) for other in order[:index]):
            permitted.discard(STRICT)
    for level in (RA, CAUSAL):
        if not has_views(order, reads, sessions, transitive=level == CAUSAL):
            permitted.discard(level)
    return permitted


def brute_force(transactions, session_order):
    fates = [{"ok": [True], "fail": [False], "info": [True, False]}[one.outcome] for one in transactions]
    permitted = set()
    for commits in product(*fates):
        for order in permutations([one for one, commit in zip(transactions, commits, strict=True) if commit]):
            permitted |= levels_of_order(order, session_order)
    return {level: level in permitted for level in ISOLATION_LEVELS if session_order or level != CAUSAL}


# --- Generated histories ---


def random_transactions(chance, size, *, staleness, faults, keys="xyz", list_share=0.5, values=None):
    """Simulate a database that serves old snapshots, and with faults also mixed or uncommitted states."""
    functions = {key: "append" if chance.random() < list_share else "w" for key in keys}
    values = values or count(1)
    states = [{}]
    dirty = [{}]
    transactions = []
    for number in range(size):
        snapshot = chance.choice(states[-1 - staleness :])
        steps = []
        for key in chance.choices(keys, k=chance.randint(1, 4)):
            if chance.random() < 0.5:
                steps.append([functions[key], key, next(values)])
                dirty.append(applied(snapshot, steps))
            else:
                steps.append(["r", key, applied(snapshot, steps).get(key)])
        outcome = chance.choice(["ok"] * 8 + ["fail", "info"])
        if not faults and any(snapshot.get(key) != states[-1].get(key) for key in written_keys(steps)):
            outcome = "fail"
        if outcome == "ok" or (outcome == "info" and chance.random() < 0.5):
            states.append(applied(states[-1], steps))
        start, end = number - 2 * chance.random(), number + 2 * chance.random()
        transactions.append(Transaction(steps, outcome, start, end, chance.randrange(3)))
    for steps, *_ in transactions:
        for step in steps:
            if step[0] == "r" and chance.random() < faults:
                step[2] = chance.choice(chance.choice([states, dirty])).get(step[1])
    return transactions


def corrupted(chance, transactions):
    """Replace some values read by ones that no database state need have had."""
    steps = [step for steps, *_ in transactions for step in steps]
    for step in steps:
        updates = [other for other in steps if other[0] != "r" and other[1] == step[1]]
        if step[0] != "r" or not updates or chance.random() < 0.6:
            continue
        values = [value for _, _, value in updates]
        if updates[0][0] == "w":
            step[2] = chance.choice([None, *values])
        elif chance.random() < 0.7:
            step[2] = [value for value in values if chance.random() < 0.6] or None
        else:
            step[2] = chance.choices(values, k=chance.randint(1, 3))
    return transactions


def replicated_transactions(chance, size, *, keys="xy", max_steps=2, values=None):
    """Simulate a database in which a transaction sees any subset of the earlier ones."""
    functions = {key: chance.choice(["append", "w", "w"]) for key in keys}
    values = values or count(1)
    transactions = []
    for number in range(size):
        visible = [
            step for one in transactions if one.outcome != "fail" and chance.random() < 0.7 for step in one.steps
        ]
        steps = []
        for key in chance.choices(keys, k=chance.randint(1, max_steps)):
            is_write = chance.random() < 0.8 - 0.7 * number / size
            steps.append(
                [functions[key], key, next(values)] if is_write else ["r", key, applied({}, visible + steps).get(key)]
            )
        outcome = chance.choice(["ok"] * 12 + ["fail", "info"])
        transactions.append(Transaction(steps, outcome, number, number + 0.5, chance.randrange(3)))
    return transactions


def small_history(chance, values=None):
    kind = chance.randrange(5)
    if kind < 2:
        return replicated_transactions(chance, chance.randint(4, 5), values=values)
    faults = chance.choice([0, 0.2])
    transactions = random_transactions(chance, chance.randint(3, 5), staleness=2, faults=faults, values=values)
    return corrupted(chance, transactions) if kind == 2 else transactions


def trace_of(transactions, line=lambda one: ("txn", one.steps)):
    """Build the history. Operation ids let the transactions of one process overlap."""
    lines = {}
    for number, one in enumerate(transactions):
        lines[one.start] = number, (f"c{one.process}", "invoke", *line(one))
        lines[one.end] = number, (f"c{one.process}", one.outcome, *line(one))
    numbers, fields = zip(*map(lines.get, sorted(lines)), strict=True)
    trace = history_trace(*fields)
    events = (replace(event, op=str(number)) for event, number in zip(trace.events, numbers, strict=True))
    return replace(trace, events=tuple(events))


def by_graph(transactions, level, *, repeated_values=False, **options):
    options = VerifyOptions(isolation=level, **options)
    return dependency_graph.run(trace_of(transactions), options, repeated_values=repeated_values)


def levels_of(transactions, level, **options):
    return by_graph(transactions, level, **options).data["levels"]


def sweep(quick, total):
    return pytest.mark.parametrize("seeds", [range(quick), *further_seeds(quick, total - quick)])


def compare(seeds, history, **options):
    """Compare the verdicts on all levels, and return how many histories satisfy each number of levels."""
    strengths = Counter()
    for seed in seeds:
        chance = random.Random(seed)
        transactions = history(chance)
        session_order = chance.random() < 0.6
        expected = brute_force(transactions, session_order)
        level = chance.choice(list(expected))
        assert levels_of(transactions, level, session_order=session_order, **options) == expected, seed
        strengths[session_order, sum(expected.values())] += 1
    return strengths


@pytest.mark.second_tier
@sweep(120, 4_000)
def test_unique_values_agree_with_brute_force(seeds):
    strengths = compare(seeds, small_history)
    assert len(strengths) >= (13 if len(seeds) > 1_000 else 9)


@pytest.mark.second_tier
@sweep(40, 2_000)
def test_repeated_values_agree_with_brute_force(seeds):
    strengths = compare(
        seeds, lambda chance: small_history(chance, iter(lambda: chance.randint(1, 2), 0)), repeated_values=True
    )
    assert len(strengths) >= (13 if len(seeds) > 1_000 else 5)


@pytest.fixture
def always_pruned(monkeypatch):
    monkeypatch.setattr(levels, "_MIN_TRIAL_WORK", 0)
    monkeypatch.setattr(levels, "_TRIAL_WORK_PER_EDGE", 0)


@pytest.mark.second_tier
@sweep(40, 2_000)
@pytest.mark.usefixtures("always_pruned")
def test_pruning_agrees_with_brute_force(seeds, monkeypatch):
    monkeypatch.setattr(visibility, "_CHAINS_PER_PASS", 2)
    compare(seeds, lambda chance: random_transactions(chance, 5, staleness=2, faults=0.1, keys="xy", list_share=0.1))


@pytest.mark.second_tier
@sweep(30, 2_000)
def test_causal_consistency_of_plain_operations_agrees_with_brute_force(seeds):
    def plain(one):
        [(function, key, value)] = one.steps
        return function, value, key

    outcomes = Counter()
    for seed in seeds:
        chance = random.Random(seed)
        values = iter(lambda: chance.randint(1, 3), 0) if seed % 4 == 0 else None  # noqa: B023
        operations = replicated_transactions(chance, 5, max_steps=1, values=values)
        if any(one.steps[0][0] == "append" for one in operations):
            continue
        outcome = dscheck.verify(trace_of(operations, plain), checks="isolation", isolation=CAUSAL).outcome
        is_tested = any(one.outcome == "ok" and one.steps[0][0] == "r" and one.steps[0][2] for one in operations)
        expected = "accepted" if brute_force(operations, session_order=True)[CAUSAL] else "rejected"
        assert outcome == expected or (outcome, expected, is_tested) == ("unknown", "accepted", False), seed
        outcomes[outcome] += 1
    assert outcomes["accepted"]
    assert outcomes["rejected"]


@pytest.mark.second_tier
@sweep(30, 2_000)
def test_snapshot_isolation_rejects_exactly_the_long_forks_of_jepsens_workload(seeds):
    """Each key is written once, and a read takes a group of keys. Two reads of a group must be comparable."""
    outcomes = set()
    for seed in seeds:
        chance = random.Random(seed)
        size = chance.randint(2, 3)
        transactions = [([["w", key, 1]], chance.choice(["ok", "info"])) for key in range(2 * size)]
        seen = []
        for group in chance.choices(range(2), k=4):
            keys = chance.sample(range(group * size, (group + 1) * size), size)
            transactions.append(([["r", key, chance.choice([1, None])] for key in keys], "ok"))
            seen.append((group, {key for _, key, value in transactions[-1][0] if value}))
        chance.shuffle(transactions)
        history = [Transaction(*one, at, at + 0.5, at) for at, one in enumerate(transactions)]
        trace = trace_of(history, lambda one: ({"r": "read", "w": "write"}[one.steps[0][0]], one.steps))
        has_fork = any(a[0] == b[0] and a[1] - b[1] and b[1] - a[1] for a, b in combinations(seen, 2))
        outcome = dscheck.verify(trace, checks="isolation", isolation=SI).outcome
        assert outcome == ("rejected" if has_fork else "accepted"), seed
        outcomes.add(outcome)
    assert len(outcomes) == 2


def in_shuffled_lines(chance, transactions):
    shuffled = chance.sample(transactions, len(transactions))
    return [one._replace(start=number, end=number + 0.5) for number, one in enumerate(shuffled)]


@pytest.mark.second_tier
@sweep(6, 200)
@pytest.mark.parametrize(("level", "staleness"), [(SERIALIZABLE, 0), (SI, 2)])
@pytest.mark.usefixtures("always_pruned")
def test_version_order_is_found_in_shuffled_lines(level, staleness, seeds, monkeypatch):
    for seed in seeds:
        monkeypatch.setattr(pruning, "_WINDOW", 16 if seed % 2 else 256)
        chance = random.Random(seed)
        transactions = random_transactions(chance, 30, staleness=staleness, faults=0, keys="uvxyz", list_share=0)
        assert levels_of(in_shuffled_lines(chance, transactions), level)[level], seed


@pytest.fixture
def always_repaired(monkeypatch, always_pruned):
    """Leave all version orders to the local search and its partner."""
    monkeypatch.setattr(pruning.Pruning, "_inferred_edges", lambda _: ())


@pytest.mark.second_tier
@sweep(12, 3_000)
@pytest.mark.parametrize("has_runtime", [True, False])
@pytest.mark.usefixtures("always_repaired")
def test_local_search_agrees_with_brute_force(seeds, has_runtime, monkeypatch):
    if not has_runtime:
        monkeypatch.setattr(order_repair, "native_library", lambda: None)
    outcomes = set()
    for seed in seeds:
        chance = random.Random(seed)
        transactions = random_transactions(chance, 5, staleness=2, faults=0.1, keys="xy", list_share=0.1)
        session_order, level = chance.random() < 0.5, chance.choice([SI, SERIALIZABLE])
        verdict = levels_of(transactions, level, session_order=session_order)[level]
        assert verdict is brute_force(transactions, session_order)[level], seed
        outcomes.add(verdict)
    assert outcomes >= {True, False}


def sparse_serial_transactions(chance, size, keys, steps, write_share):
    state, values, transactions = {}, count(1), []
    for number in range(size):
        accesses = []
        for key in chance.choices(range(keys), k=steps):
            if is_write := chance.random() < write_share:
                state[key] = next(values)
            accesses.append(["w" if is_write else "r", key, state.get(key)])
        transactions.append(Transaction(accesses, "ok", number, number + 0.5, number % 20))
    return transactions


@pytest.mark.slow
@pytest.mark.parametrize("level", [SI, SERIALIZABLE])
@pytest.mark.parametrize(("keys", "steps", "write_share"), [(100, 2, 0.5), (500, 6, 0.75)])
def test_sparse_shuffled_history_gets_an_order_that_replays(level, keys, steps, write_share, monkeypatch):
    orders = {}

    def record(self, name, *arguments, decide=verdicts.Verdicts._decide_level):
        decide(self, name, *arguments)
        if self.satisfied[name]:
            orders.setdefault(name, self._commit_order)

    monkeypatch.setattr(verdicts.Verdicts, "_decide_level", record)
    chance = random.Random(1)
    transactions = in_shuffled_lines(chance, sparse_serial_transactions(chance, 2_000, keys, steps, write_share))
    assert levels_of(transactions, level)[level]
    assert sorted(orders[level]) == list(range(len(transactions)))
    state = {}
    for number in orders[level] if level == SERIALIZABLE else ():
        for function, key, value in transactions[number].steps:
            assert function == "w" or state.get(key) == value
            state[key] = value


PLANTED = {  # Each anomaly violates its level in every version order, whatever other transactions do.
    RC: ["w a, r b 1", "w b, r a 0"],
    RA: ["w a, w b", "w a, w b", "r a 0, r b 1"],
    CAUSAL: ["w a", "r a 0, w a", "r a 1, w b", "r b 2, r a 0"],
    SI: ["w a, w b", "r a 0, w a", "r b 0, w b", "r a 1, r b 0", "r a 0, r b 2"],
    SERIALIZABLE: ["w a, w b", "r b 0, r a 0, w a", "r a 0, r b 0, w b"],
}


def planted_steps(text, number):
    """Parse the transaction with this number. A read names the number of its writer."""
    parts = map(str.split, text.split(", "))
    return [[name, key, f"v{writer[0] if writer else number}"] for name, key, *writer in parts]


@pytest.mark.second_tier
@sweep(2, 60)
@pytest.mark.parametrize("level", PLANTED)
def test_planted_anomaly_is_rejected(level, seeds):
    for seed in seeds:
        chance = random.Random(seed)
        transactions = random_transactions(chance, 60, staleness=0, faults=0, keys="uvxyz", list_share=0)
        keys = dict(zip("ab", chance.sample("uvxyz", 2), strict=True))
        for number, text in enumerate(PLANTED[level]):
            steps = [[name, keys[key], value] for name, key, value in planted_steps(text, number)]
            transactions.append(Transaction(steps, "ok", 0, 0, 0))
        shuffled = [one._replace(process=one.start) for one in in_shuffled_lines(chance, transactions)]
        assert levels_of(shuffled, level, session_order=level == CAUSAL)[level] is False, seed


# The last reader misses a write that follows its version. Only the path through `b` shows the order of the two.
BLIND_WRITES = ["w a, w b", "r b 0, w a, w c", "r c 1, w d", "r d 2, r a 0"]


@pytest.mark.parametrize("search", ["plain", "always_pruned", "always_repaired"])
@pytest.mark.parametrize("level", [SI, SERIALIZABLE])
def test_anomaly_that_needs_a_version_order_is_rejected(level, search, request):
    if search != "plain":
        request.getfixturevalue(search)
    transactions = [
        Transaction(planted_steps(text, number), "ok", number, number + 0.5, number)
        for number, text in enumerate(BLIND_WRITES)
    ]
    assert levels_of(transactions, level)[level] is False


@pytest.mark.second_tier
@pytest.mark.parametrize("seed", [1_000_139, 1_001_036, 1_002_051])
def test_anomaly_is_not_one_that_a_satisfied_level_forbids(seed):
    """The last cycle that the search meets in these histories assumes an order that snapshot isolation forbids."""
    chance = random.Random(seed)
    session_order = chance.random() < 0.4
    size, staleness, faults = chance.randint(8, 28), chance.choice([0, 1, 3]), chance.choice([0, 0, 0.02])
    transactions = random_transactions(
        chance, size, staleness=staleness, faults=faults, keys="uvxyz", list_share=chance.choice([0, 0, 0.3])
    )
    data = by_graph(transactions, SERIALIZABLE, session_order=session_order).data
    assert (data["levels"][SI], data["levels"][SERIALIZABLE]) == (True, False)
    assert data["anomaly"].startswith("G2-item")
