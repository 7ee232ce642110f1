"""A plain Python class serves as the sequential specification of a history."""

import random
import sys
import threading
from collections import Counter, OrderedDict, deque
from importlib import import_module, invalidate_caches
from types import SimpleNamespace

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.traces.checks import sequential
from dscheck.traces.checks.definition import WrongQuestion
from dscheck.traces.events.recorded_values import Unserializable, frozen
from dscheck.traces.histories.models.object_type import ModelError
from dscheck.traces.histories.models.python_values import matches
from dscheck.traces.logs.readers.writers.json_lines import write
from dscheck.traces.options import VerifyOptions
from tests.support.fixtures.history_notation import history
from tests.support.fixtures.history_traces import history_trace, sequential_trace
from tests.support.fixtures.tiered_cases import one_healthy
from tests.support.generators.simulated_histories import simulated_trace


class Account:
    LIMITS = {"deposit": 10}  # noqa: RUF012  (a constant table is allowed)

    def __init__(self, balance=0):
        self.balance = balance
        self.payers = set()

    def deposit(self, amount, caller) -> None:
        assert amount <= self.LIMITS["deposit"]
        self.balance += amount
        self.payers.add(caller)

    def try_withdraw(self, amount, fee=0):
        is_covered = amount + fee <= self.balance
        self.balance -= amount + fee if is_covered else 0
        return is_covered

    def look(self):
        return self.balance or None

    def who(self):
        return self.payers


def finding_of(trace, model, **options):
    [result] = dscheck.verify(trace, checks="linearizability", model=model, **options).traces
    return result.findings[0]


PAID = ("a", "deposit", 3, "ok")


@pytest.mark.parametrize(
    ("calls", "outcome", "text"),
    one_healthy(
        [
            ([PAID, ("b", "look", None, 3)], "accepted", "(Account)"),
            ([PAID, ("b", "look", None, 2)], "rejected", "balance = 3"),
            ([PAID, ("b", "look", None, None)], "rejected", ""),
            ([("b", "look", None, "ok")], "rejected", ""),
            ([PAID, ("b", "try-withdraw", [2, 1], True), ("b", "look", None, None)], "accepted", ""),
            ([PAID, ("b", "TryWithdraw", {"amount": 3, "fee": 1}, True)], "rejected", "expected false"),
            ([PAID, ("b", "try_withdraw", 2, True)], "accepted", ""),
            ([PAID, ("b", "try_withdraw", [2], 1)], "rejected", ""),
            ([PAID, ("b", "deposit", 1, 1), ("b", "who", None, ["b", "a"])], "accepted", ""),
            ([PAID, ("b", "who", None, ["a", "a"])], "rejected", ""),
            ([("a", "deposit", 3, None, "x"), ("a", "look", None, 3, "y")], "rejected", ""),
            ([("a", "deposit", 11, None)], "rejected", ""),
            ([("a", "deposit", 3, 17)], "unknown", "cannot interpret 1 result"),
            ([("a", "deposit", 3, False)], "unknown", "never refuses"),
            ([("a", "look", 3, None)], "unknown", "does not fit the method look()"),
            ([("a", "try_withdraw", [1, 2, 3], True)], "unknown", "does not fit"),
            ([("a", "deposit", "3", None)], "unknown", f"Account.deposit raised TypeError at {__file__}:"),
            ([PAID, ("a", "close", None, None)], "unknown", "has no operation"),
        ],
        column=1,
    ),
)
def test_the_methods_of_a_class_are_the_operations(calls, outcome, text):
    finding = finding_of(sequential_trace(*calls), Account)
    assert (finding.outcome, text in finding.reason) == (outcome, True), finding.reason


def test_initial_value_goes_to_the_constructor_and_aliases_apply():
    trace = sequential_trace(("a", "get", None, 5))
    assert finding_of(trace, Account, initial=5, words={"get": "look"}).outcome == "accepted"
    assert finding_of(trace, Account, initial=4, words={"get": "look"}).outcome == "rejected"


def test_a_parameter_called_key_joins_the_keys_into_one_object():
    class Store:
        def __init__(self):
            self.entries = {}

        def put(self, key, value) -> None:
            self.entries[key] = value

        def size(self):
            return len(self.entries)

    puts = [("a", "put", 1, None, "x"), ("a", "put", ["y", 2], None)]
    dscheck.assert_linearizable(sequential_trace(*puts, ("b", "size", None, 2)), Store)
    with pytest.raises(AssertionError, match="rejected"):
        dscheck.assert_linearizable(sequential_trace(*puts, ("b", "size", None, 1)), Store)


@pytest.mark.second_tier
def test_a_class_agrees_with_the_built_in_model():
    class Lock:
        holder = None

        def acquire(self, caller):
            was_free = self.holder is None
            self.holder = self.holder or caller
            return was_free

        def release(self, caller):
            was_held = self.holder == caller
            self.holder = None if was_held else self.holder
            return was_held

    outcomes = Counter()
    for seed in range(40):
        trace = simulated_trace("owned-lock", random.Random(seed), 10, 3, 2, corruptions=seed % 2)
        outcome = finding_of(trace, Lock).outcome
        assert outcome is finding_of(trace, "owned-lock").outcome, seed
        outcomes[outcome] += 1
    assert min(outcomes["accepted"], outcomes["rejected"]) > 10


class SharedList:
    items = []  # noqa: RUF012

    def add(self, item):
        self.items.append(item)


class OverriddenList(SharedList):
    items = []  # noqa: RUF012


class NestedList(SharedList):
    lock = threading.Lock()
    lists = ([],)

    def add(self, item):
        self.lists[0].append(item)


class SharedObject:
    state = SimpleNamespace(item=None)

    def add(self, item):
        self.state.item = item


class SharedCount:
    count = 0

    def add(self, item):
        SharedCount.count += item


class Locked:
    def __init__(self):
        self.lock = threading.Lock()

    def add(self, item):
        self.item = item


class Delegating:
    def __init__(self):
        self.items = []

    def __getattr__(self, name):
        return getattr(self.items, name)

    def add(self, item) -> None:
        self.append(item)


class Uncopyable(Locked):
    def __getstate__(self):
        raise RuntimeError


class Asynchronous:
    async def add(self, item) -> None:
        self.item = item


class AsynchronousGenerator:
    async def add(self, item):
        yield item


class WronglyAnnotated:
    def add(self, item) -> None:
        return item


class NeedsArguments(SharedList):
    def __init__(self, size):
        self.size = size


@pytest.mark.parametrize(
    ("model", "text"),
    [
        (SharedList, "changed a class attribute"),
        (OverriddenList, "changed a class attribute"),
        (NestedList, "changed a class attribute"),
        (SharedObject, "changed a class attribute"),
        (SharedCount, "changed a class attribute"),
        (Locked, "cannot be copied"),
        (Delegating, "cannot be copied"),
        (Uncopyable, "cannot be copied"),
        (Asynchronous, "without `async`"),
        (AsynchronousGenerator, "without `async`"),
        (WronglyAnnotated, "Correct the annotation"),
        (NeedsArguments, "cannot be created"),
    ],
)
def test_a_class_that_misbehaves_gives_no_verdict(model, text):
    finding = finding_of(sequential_trace(("a", "add", 1, None)), model)
    assert (finding.outcome, finding.kind, text in finding.reason) == ("unknown", "model", True)


@pytest.mark.second_tier
@pytest.mark.parametrize(("result", "status"), [(1, 0), (2, 1)])
def test_the_command_line_loads_a_class_from_a_file(result, status, tmp_path):
    (tmp_path / "cell.py").write_text("class Cell:\n    def read(self):\n        return 1\n")
    trace = history_trace(("a", "invoke", "read", None), ("a", "ok", "read", result))
    (tmp_path / "h.jsonl").write_text("\n".join(write([trace])))
    assert run(["verify", str(tmp_path / "h.jsonl"), "--model", f"{tmp_path / 'cell.py'}:Cell"]) == status


@pytest.mark.parametrize(
    ("source", "suffix", "text"),
    [("class Cell: ...", ":Cel", "no class `Cel`"), ("", "", "does not name a class"), ("1 / 0", ":A", "ZeroDivision")],
)
def test_a_file_without_the_class_is_an_error(source, suffix, text, tmp_path):
    (tmp_path / "cell.py").write_text(source)
    with pytest.raises(WrongQuestion, match=text):
        dscheck.verify(sequential_trace(PAID), model=f"{tmp_path / 'cell.py'}{suffix}")


def test_a_trace_header_cannot_make_dscheck_execute_a_file(tmp_path):
    (tmp_path / "cell.py").write_text(f"open({str(tmp_path / 'ran')!r}, 'w').close()")
    header = {"format": "dscheck-trace/1", "model": f"{tmp_path / 'cell.py'}:Cell"}
    events = [{"node": "a", "kind": kind, "f": "read"} for kind in ("invoke", "ok")]
    assert dscheck.verify([header, *events]).outcome == "unknown"
    assert not (tmp_path / "ran").exists()


def closable(closed):
    class File:
        state = None

        def close(self) -> None:
            self.state = closed

        def write(self):
            return self.state is not closed

    return File


class Bounded:
    def __init__(self):
        self.uses = []
        self.is_full = lambda: bool(self.uses)

    def close(self) -> None:
        self.uses.append(1)

    def write(self):
        return not self.is_full()


@pytest.mark.parametrize("check", ["linearizability", "sequential-consistency"])
@pytest.mark.parametrize("model", [Bounded, *map(closable, ["is closed", [], SimpleNamespace()])])
def test_a_class_whose_copies_behave_differently_gives_no_verdict(model, check):
    trace = sequential_trace(("a", "close", None, None), ("a", "write", None, True))
    [finding] = dscheck.verify(trace, checks=check, model=model).traces[0].findings
    assert (finding.outcome, finding.kind) == ("unknown", "model")


def test_an_order_that_is_not_linearizable_is_replayed_too():
    trace = sequential_trace(("a", "close", None, None), ("b", "write", None, True), ("a", "write", None, True))
    assert dscheck.verify(trace, checks="sequential-consistency", model=Bounded).outcome == "unknown"


@pytest.mark.second_tier
def test_a_list_that_instances_share_is_not_changed():
    empty = []

    class Bag:
        def __init__(self):
            self.items = empty

        def add(self, item):
            self.items.append(item)
            return len(self.items)

    finding = finding_of(sequential_trace(("a", "add", 5, 1, "x"), ("a", "add", 5, 1, "y")), Bag)
    assert (finding.outcome, empty) == ("accepted", [])


class Fields:
    def __init__(self):
        self.fields = {}

    def update(self, **fields) -> None:
        self.fields.update(fields)

    def get(self, name, **_):
        return self.fields.get(name)

    def has(self, entry):
        return entry in self.fields.values()

    def limit(self):
        return float("inf")


@pytest.mark.parametrize(
    ("calls", "outcome"),
    one_healthy(
        [
            ([("a", "update", {"x": 1}, None), ("a", "get", "x", None)], "rejected"),
            (
                [("a", "update", {"x": 1}, None), ("a", "update", None, None), ("a", "get", {"name": "x", "y": 2}, 1)],
                "accepted",
            ),
            ([("a", "update", [["x", 1]], None), ("a", "get", "x", None)], "unknown"),
            ([("a", "has", {"entry": 1}, False)], "accepted"),
            ([("a", "limit", None, "Infinity")], "accepted"),
        ]
    ),
)
def test_arguments_by_name(calls, outcome):
    finding = finding_of(sequential_trace(*calls), Fields)
    assert finding.outcome == outcome, finding.reason


def test_a_word_takes_any_spelling_of_a_method_and_is_reported_if_there_is_none():
    trace = sequential_trace(("a", "deposit", 1, True))
    assert finding_of(trace, Account, words={"deposit": "try-withdraw"}).outcome == "rejected"
    assert "`deposit` is not renamed" in finding_of(trace, Account, words={"deposit": "withdraw"}).reason


class Exiting:
    def __init__(self, exits=False):
        if exits:
            sys.exit()

    def look(self):
        sys.exit()


@pytest.mark.parametrize("initial", [False, True])
def test_a_class_cannot_end_the_program(initial):
    finding = finding_of(sequential_trace(("a", "look", None, 1)), Exiting, initial=initial)
    assert (finding.outcome, "SystemExit" in finding.reason) == ("unknown", True)


def test_an_acceptance_says_that_python_skips_assertions(monkeypatch):
    optimized = SimpleNamespace(flags=SimpleNamespace(optimize=1))
    monkeypatch.setattr("dscheck.traces.histories.models.python_object.sys", optimized, raising=False)
    assert "`assert`" in finding_of(sequential_trace(PAID), Account).reason


@pytest.mark.parametrize("method", [lambda self, *items, **options: None, lambda self, item=0, /, **options: None])
def test_an_argument_for_a_positional_parameter_does_not_become_a_keyword(method):
    finding = finding_of(sequential_trace(("a", "add", 1, None)), type("Items", (), {"add": method}))
    assert (finding.outcome, "does not fit" in finding.reason) == ("unknown", True)


def test_a_word_may_name_another_word():
    trace = sequential_trace(("a", "deposit", 1, True))
    assert finding_of(trace, Account, words={"deposit": "take", "take": "try_withdraw"}).outcome == "rejected"
    assert "not renamed" in finding_of(trace, Account, words={"deposit": "take", "take": "take"}).reason


@pytest.mark.second_tier
@pytest.mark.parametrize("argument", [None, 1])
def test_a_rejection_is_explained_whatever_arguments_cas_takes(argument: int | None) -> None:
    class Ticket:
        def __init__(self) -> None:
            self.number = 0

        def cas(self, step: int = 1) -> int:
            self.number += step
            return self.number

    events = [
        {"node": "a", "kind": kind, "f": "cas", "value": value}
        for result in (1, 2, 9)
        for kind, value in (("invoke", argument), ("ok", result))
    ]
    assert dscheck.verify(events, model=Ticket).outcome == "rejected"


@pytest.mark.parametrize(
    ("returned", "recorded", "outcome"),
    one_healthy(
        [
            ({"x": 1, "y": 2}.keys(), ["y", "x"], "accepted"),
            ([{"x": 1, "y": 2}.items()], [[["y", 2], ["x", 1]]], "accepted"),
            (OrderedDict(x=1, y=2), OrderedDict(y=2, x=1), "accepted"),
            (deque([{"x": 1, "y": 2}.keys()]), [["y", "x"]], "accepted"),
            ({0: {"x": 1, "y": 2}.keys()}.values(), [["y", "x"]], "accepted"),
            ({"x": [1]}.items(), [["x", [1]]], "accepted"),
            ({"x": [1]}.items(), None, "rejected"),
            ({"x": [1, 2]}.items(), [["x", [2, 1]]], "rejected"),
            ({"x": 1, "y": 2}.values(), [1, 2], "accepted"),
            ({"x": 1, "y": 2}.values(), [2, 1], "rejected"),
            (reversed([1]), [1], "unknown"),
            ({frozenset({1, 2}), 3}, [3, [2, 1]], "accepted"),
            ({frozenset({1, 2}), 3}, [3, 3], "rejected"),
            ({frozenset({1, 2}), 3}, [[1, 2], [2, 1]], "rejected"),
        ]
    ),
)
def test_results_that_are_other_collections(returned, recorded, outcome):
    class Fixed:
        def scan(self):
            return returned

    finding = finding_of(sequential_trace(("a", "scan", None, recorded)), Fixed)
    assert finding.outcome == outcome, finding.reason


def test_two_models_import_their_own_package_without_an_init_file(tmp_path):
    model = "from house_rules.limits import MOST\nclass M:\n    def most(self):\n        return MOST\n"
    outcomes = []
    for most in (1, 2):
        (tmp_path / f"{most}/house_rules").mkdir(parents=True)
        (tmp_path / f"{most}/house_rules/limits.py").write_text(f"MOST = {most}\n")
        (tmp_path / f"{most}/m.py").write_text(model)
        trace = sequential_trace(("a", "most", None, 1))
        outcomes.append(dscheck.verify(trace, model=f"{tmp_path}/{most}/m.py:M").outcome)
    assert outcomes == ["accepted", "rejected"]


def test_annotations_may_name_what_only_a_type_checker_imports():
    class Limit:
        def allows(self, amount: Real) -> Answer:  # noqa: F821
            return amount < 5

    outcomes = [finding_of(sequential_trace(("a", "allows", amount, True)), Limit).outcome for amount in (4, 5)]
    assert outcomes == ["accepted", "rejected"]


LAZY_IMPORTS = {
    "module": ("lazy import lazy_rules", "lazy_rules.most()", "accepted"),
    "name": ("lazy from lazy_rules import most", "most()", "accepted"),
    "submodule": ("lazy import lazy_house.limits", "lazy_house.limits.MOST", "accepted"),
    "other value": ("lazy import lazy_rules", "lazy_rules.most() + 1", "rejected"),
    "unused": ("lazy import no_such_module\nlazy import fractions", "int(fractions.Fraction(1))", "accepted"),
    "hidden state": ("lazy import lazy_rules", "lazy_rules.count()", "unknown"),
}


@pytest.mark.may_skip
@pytest.mark.skipif(sys.version_info < (3, 15), reason="needs lazy imports")
@pytest.mark.parametrize("as_file", [True, False])
@pytest.mark.parametrize("case", LAZY_IMPORTS)
def test_a_model_may_import_lazily(case, as_file, tmp_path, monkeypatch):
    statement, result, outcome = LAZY_IMPORTS[case]
    (tmp_path / "lazy_house").mkdir()
    (tmp_path / "lazy_house/limits.py").write_text("MOST = 1\n")
    (tmp_path / "lazy_rules.py").write_text(
        "lazy from lazy_house.limits import MOST\n"
        "calls = []\n"
        "def most(): return MOST\n"
        "def count(): return calls.append(0) or len(calls)\n"
    )
    (tmp_path / "lazy_model.py").write_text(f"{statement}\nclass M:\n    def most(self):\n        return {result}\n")
    for name in [name for name in sys.modules if name.startswith("lazy_")]:  # those of the other cases
        del sys.modules[name]
    model = f"{tmp_path}/lazy_model.py:M"
    if not as_file:
        monkeypatch.syspath_prepend(tmp_path)
        model = import_module("lazy_model").M
    assert dscheck.verify(sequential_trace(("a", "most", None, 1)), model=model).outcome == outcome


def test_a_changed_class_attribute_is_not_the_initial_state_of_a_later_check():
    class Seen:
        items = set()  # noqa: RUF012

        def add(self, item) -> None:
            self.items.add(item)

        def has(self, item):
            return item in self.items

    trace = sequential_trace(("a", "add", 1, None, "x"), ("a", "has", 1, True, "y"))
    assert [finding_of(trace, Seen).outcome for _ in range(2)] == ["unknown", "unknown"]


class Shelf:
    def store(self, value=None, ttl=None) -> None:
        pass


@pytest.mark.second_tier
def test_an_ignored_result_covers_the_words_for_a_method():
    trace = sequential_trace(("a", "put", 1, 7))
    assert finding_of(trace, Shelf, words={"put": "store"}, ignore_results=["store"]).outcome == "accepted"


def adder(items):
    """Return a new class whose methods use the collection that `items` finds for an instance."""
    return type(
        "Adder", (), {"add": lambda self, item: items(self).extend([item]), "size": lambda self: len(items(self))}
    )


def test_an_attribute_of_a_helper_class_is_watched():
    class Store:
        items = []  # noqa: RUF012

    class Model(adder(lambda self: self.store.items)):
        def __init__(self):
            self.store = Store()

    trace = sequential_trace(("a", "add", 1, None, "x"), ("a", "size", None, 1, "y"))
    assert [finding_of(trace, Model).outcome for _ in range(2)] == ["unknown", "unknown"]


@pytest.mark.second_tier
@pytest.mark.parametrize(("empty", "outcomes"), [(bytearray, ["unknown"] * 2), (list, ["accepted", "rejected"])])
def test_the_replay_does_not_change_the_initial_state_of_a_later_check(empty, outcomes):
    class Model(adder(lambda self: self.items)):
        EMPTY = empty()

        def __init__(self):
            self.items = self.EMPTY

    traces = sequential_trace(("a", "add", 1, None)), sequential_trace(("a", "size", None, 1))
    assert [finding_of(trace, Model).outcome for trace in traces] == outcomes


@pytest.mark.second_tier
@pytest.mark.parametrize("function", ["add", "crash"])
def test_a_changed_class_attribute_spoils_the_classes_that_share_it(function):
    class Unchanged:
        LIMITS = (1, 2)

        def size(self):
            return 1

    class Base(adder(lambda self: self.items), Unchanged):
        items = []  # noqa: RUF012

        def crash(self, item):
            return self.add(item) + 1

    assert finding_of(sequential_trace(("a", function, 1, None)), type("One", (Base,), {})).outcome == "unknown"
    trace = sequential_trace(("a", "size", None, 1))
    outcomes = [finding_of(trace, type("Other", (base,), {})).outcome for base in (Base, Unchanged)]
    assert outcomes == ["unknown", "accepted"]


def test_an_acceptance_says_that_a_constructor_has_changed_its_class():
    class Model(adder(lambda self: self.items)):
        items = set()  # noqa: RUF012

        def __init__(self, items=()):
            self.items |= set(items)

    trace = sequential_trace(("a", "size", None, 1))
    for options in ({"initial": [1]}, {}):
        assert "has changed `Model.items`" in finding_of(trace, Model, **options).reason


def test_a_rejection_stands_if_the_state_has_no_text():
    class Mute:
        def __repr__(self):
            raise RuntimeError

        def size(self):
            return 0

    assert finding_of(sequential_trace(("a", "size", None, 1)), Mute).outcome == "rejected"


@pytest.mark.parametrize(
    ("name", "folder", "changed"),
    [("chunk_limits", "b", "library"), ("tabnanny", "b", "b"), ("edited_limits", "a", "a")],
    ids=["from the path", "named like a standard module", "edited"],
)
def test_a_model_file_does_not_get_a_module_that_an_earlier_one_imported(name, folder, changed, tmp_path, monkeypatch):
    for own in ("a", "b", "library"):
        (tmp_path / own).mkdir()
        (tmp_path / own / "m.py").write_text(f"from {name} import N\nclass M:\n    def size(self): return N\n")
    monkeypatch.syspath_prepend(tmp_path / "library")
    trace = sequential_trace(("a", "size", None, 1))
    try:
        (tmp_path / "a" / f"{name}.py").write_text("N = 1\n")
        assert finding_of(trace, f"{tmp_path / 'a' / 'm.py'}:M").outcome == "accepted"
        (tmp_path / changed / f"{name}.py").write_text("N = 22\n")
        invalidate_caches()
        assert finding_of(trace, f"{tmp_path / folder / 'm.py'}:M").outcome == "rejected"
    finally:
        sys.modules.pop(name, None)


@pytest.mark.parametrize("module", ["loaded_limits", "loaded_parts.limits"], ids=["module", "namespace package"])
def test_a_model_file_gets_its_neighbour_although_the_program_has_loaded_that_name(module, tmp_path, monkeypatch):
    for folder, size in ("library", 1), ("model", 2):
        file = tmp_path / folder / f"{module.replace('.', '/')}.py"
        file.parent.mkdir(parents=True)
        file.write_text(f"N = {size}\n")
    (model := tmp_path / "model" / "m.py").write_text(f"from {module} import N\nclass M:\n    def size(_): return N\n")
    monkeypatch.syspath_prepend(tmp_path / "library")
    try:
        assert import_module(module).N == 1
        assert finding_of(sequential_trace(("a", "size", None, 1)), f"{model}:M").outcome == "rejected"
    finally:
        for name in module, module.partition(".")[0]:
            sys.modules.pop(name, None)


@pytest.mark.second_tier
def test_a_method_imports_the_same_neighbour_as_its_file_in_every_check(tmp_path):
    (tmp_path / "shared_marks.py").write_text("EMPTY = object()\n")
    (tmp_path / "cell.py").write_text(
        "import shared_marks\n"
        "class Cell:\n"
        "    def is_empty(self):\n"
        "        from shared_marks import EMPTY\n"
        "        return EMPTY is shared_marks.EMPTY\n"
    )
    call = {"node": "a", "f": "is_empty"}
    events = [{**call, "kind": "invoke"}, {**call, "kind": "ok", "value": True}]
    assert [dscheck.verify(events, model=f"{tmp_path}/cell.py:Cell").outcome for _ in range(3)] == ["accepted"] * 3


@pytest.mark.parametrize(("argument", "size"), [('{1 "a" true "b"}', 1), ("#{0 false}", 1), ("#{[1] [true]}", 2)])
def test_elements_that_python_would_merge_make_the_verdict_unknown(argument, size, tmp_path):
    (path := tmp_path / "h.edn").write_text(
        f"{{:process 0 :type :invoke :f :size :value {argument}}}\n{{:process 0 :type :ok :f :size :value {size}}}\n"
    )
    finding = finding_of(path, type("Sizes", (), {"size": lambda self, items: len(items)}))
    assert (finding.outcome, "Python takes for equal" in finding.reason) == ("unknown", True)


@pytest.mark.parametrize(
    ("returned", "recorded"),
    [
        (1.5, "1.5"),
        (float("inf"), "NaN"),
        (object(), Unserializable("other")),
        ({1, 2}, (1, 2, 2)),
        ({1, 2}, (1, 3)),
        ([1, 2], (1,)),
        ({"a": 1}, frozen({"a": 1, "b": 2})),
    ],
    ids=["float as text", "infinity", "other text", "duplicate", "other element", "shorter list", "surplus key"],
)
def test_result_matches_no_other_value(returned, recorded):
    assert not matches(returned, recorded)


class Ticket:
    """A copy of `mark` is no longer the constant."""

    def __init__(self):
        self.mark = MARK

    def clear(self) -> None:
        self.mark = None

    def is_copy(self):
        return self.mark is not None and self.mark is not MARK


MARK = ["mark"]


@pytest.mark.parametrize("text", ["is_copy -> true", "clear; b: is_copy -> true"])
def test_sequential_order_that_needs_a_copy_is_an_error(text):
    with pytest.raises(ModelError):
        sequential.run(history(text), VerifyOptions(object=Ticket))
