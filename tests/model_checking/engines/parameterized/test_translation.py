"""The first-order translation allows every step that the reference semantics takes in random runs."""

import re
from collections import Counter
from dataclasses import replace
from itertools import combinations, cycle, islice
from pathlib import Path
from random import Random

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.circuit import FALSE, TRUE
from dscheck.model_checking.engines.parameterized import symbols
from dscheck.model_checking.engines.parameterized.constants import constant_text
from dscheck.model_checking.engines.parameterized.inference.grounding import Formulas, Grounding, Solver
from dscheck.model_checking.engines.parameterized.inference.instance import Instance
from dscheck.model_checking.engines.parameterized.logic import STAMP, Untranslatable
from dscheck.model_checking.engines.parameterized.translation import translations
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.lowering.context import Lowering
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of
from dscheck.model_checking.semantics.step import initial_states, transitions
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols import Features, random_spec

pytestmark = pytest.mark.second_tier

PARTS = 16  # of all specs and cases; each is large enough to have translatable checks
HERE = Path(__file__).parent
SPECS = HERE.parents[3] / "specs"
CASES = HERE.parents[2] / "cases" / "every_size"
UNSEEN = {"cut", "heal", "duplicate", "fade", "loss", "discard"}  # they may change nothing that the formulas know of


def shape(domain, value):
    """The text of its shape, and the domains and values in its places."""
    if isinstance(domain, domains.Optional):
        return ("none", ()) if value is None else shape(domain.inner, value)
    if not isinstance(domain, domains.Record):
        return "{}", ((domain, value),)
    fields = [*map(shape, domain.items, value)]
    return domain.name + f"({', '.join(text for text, _ in fields)})" * bool(fields), sum((at for _, at in fields), ())


def parts(path, at, domain, value):
    """The way to each symbol, its arguments and its value; of sets, only what is true."""
    match domain:
        case symbols.Counter():
            yield f"{path}#", at, (domain, value)
        case domains.Optional(inner):
            yield f"{path}?", at, (None, value is not None)
            yield from () if value is None else parts(f"{path}!", at, inner, value)
        case domains.Record(_, fields):
            for (name, of), part in zip(fields, value, strict=True):
                yield from parts(f"{path}.{name}", at, of, part)
        case domains.Set(element) | domains.List(element):
            yield f"{path}:", at, None
            yield "twice:", at, None
            for (text, places), many in Counter(shape(element, member) for member in value).items():
                yield from ((f"{way}:{text}", at + places, (None, True)) for way in (path, "twice")[:many])
            if isinstance(domain, domains.List) and value:
                yield "head", at, (element, value[0])
        case domains.Map(key, of):
            yield from parts(path, at, domains.Set(key), dict(value))
            for index, part in value:
                yield from parts(f"{path}[]", (*at, (key, index)), of, part)
        case _:
            yield path, at, (domain, value)


class Comparison:
    """A check in the reference semantics, and as a circuit of the same size."""

    def __init__(self, lowering, system, obligations):
        self.vocabulary, self.system, self.settings = obligations.vocabulary, system, lowering.configuration
        self.constants = {name: self.settings.constants[name] for name in self.vocabulary.least}
        self.random = Random(0)
        sizes = {sort: self.value_of(size) for sort, size in self.vocabulary.sizes.items()}
        self.instance = Instance(obligations, sizes, self.constants, Formulas())
        self.solver = Solver(self.instance)
        self.invariants = {name: self.instance.of(formula, {}) for name, formula in obligations.invariants.items()}
        self.solver.demand(self.instance._facts)
        for name, (sort, enough) in self.vocabulary.quorums.items():
            claims = (f"(=> (= {self.vocabulary.sizes[sort]} {sizes[sort]}) (= c {c}) {enough})" for c in range(4))
            sets = cycle(combinations(range(sizes[sort]), [*map(self.vocabulary.always, claims)].index(True)))
            for which, members in zip(range(sizes[sort]), sets, strict=False):
                inside = self.instance.functions[f"|in {name[1:]}"]
                self.solver.demand([inside(who, which) * (1 if who in members else -1) for who in range(sizes[sort])])

    def value_of(self, term, size=0):
        circuit = Grounding({}, Formulas())
        circuit.functions |= {constant_text(name): {value: TRUE}.copy for name, value in self.constants.items()}
        return min(circuit.of(term, {"c": size}))

    def representations(self, state):
        """For each counter, all the lists of wires that give it its value in the state."""
        for (name, path), arguments, (counter, value) in (fact for fact in self.all_facts(state) if "#" in fact[0][1]):
            at = tuple(self.vocabulary._enum_numbers.get(argument, argument) for _, argument in arguments)
            cells = {key: self.instance._cells[symbol] for key, symbol in self.vocabulary.symbols.items()}
            members = [cells[name, f"{path[:-1]}:{{}}"][*at, who] for who in range(counter.element.size)]
            flag = cells[name, path[:-1] + symbols.FROM_START][at] if counter.start else FALSE
            yield [
                [flag_wire, *(wire if wire in chosen else -wire for wire in members)]
                for flag_wire, form in zip((-flag, flag), counter.forms, strict=False)
                for size in range(len(members) + 1)
                if self.value_of(form, size) == value
                for chosen in combinations(members, size)
            ]

    def some_representation(self, state):
        """The wires of a random representation of all counters, or None if some value has none."""
        options = list(self.representations(state))
        return [wire for ways in options for wire in self.random.choice(ways)] if all(options) else None

    def facts(self, state):
        return [fact for fact in self.all_facts(state) if fact[0] in self.vocabulary.symbols or fact[2] is None]

    def all_facts(self, state):
        found = []
        for (variable, owners), value in zip(layout_of(self.system).slots, state, strict=True):
            word, _, rest = variable.name.partition(" ")
            held, at = {variable.name: value}, tuple(zip(variable.indices, owners, strict=True))
            if word == "network":
                kinds = [kind.name for kind in variable.domain.element.kinds]
                held = {f"{kind} {rest}": [member[1:] for member in value if member[0] == kind] for kind in kinds}
                for one, other in combinations(dict.fromkeys(member[0] for member in value), 2):
                    found += [
                        ((rest, f"{one} {other}"), at, (None, True)),
                        ((rest, f"{other} {one}"), at, (None, False)),
                    ]
            elif word in {"kept", "held", "signed", "counted"}:
                held = {variable.name if word == "signed" else rest: [member[1:] for member in value]}
            for name in held.keys() & self.vocabulary.variables:
                found += [
                    ((name, path), *more) for path, *more in parts("", at, self.vocabulary.variables[name], held[name])
                ]
        return found

    def wires(self, *states, earlier=()):
        """For each state what is true in it, by wire with its symbol; None if they have too many stamps."""
        facts = [self.facts(state) for state in states]
        values = (term for some in facts for _, at, value in some for term in (*at, value or (None, None)))
        stamps = sorted({value for of, value in values if of == domains.Stamp()} | {*earlier})

        def number(of, value):
            return stamps.index(value) if of == domains.Stamp() else self.vocabulary._enum_numbers.get(value, value)

        if len(stamps) > self.instance.sizes[STAMP]:
            return None
        found = [{} for _ in states]
        for true, some in zip(found, facts, strict=True):
            for key, arguments, value in sorted(some, key=lambda fact: fact[2] is None):
                at = tuple(number(*argument) for argument in arguments)
                for symbol, cells in self.instance._cells.items():
                    if value is None and symbol.key[0] == key[0] and symbol.key[1].startswith(key[1]):
                        true |= {
                            -cell: symbol
                            for where, cell in cells.items()
                            if where[: len(at)] == at and cell not in true
                        }
                    elif symbol.key == key:
                        cell = cells[at]
                        true[cell[number(*value)] if isinstance(cell, dict) else cell if value[1] else -cell] = symbol
        return found

    def leads_to(self, move, wires, state):
        after = dict(zip(self.instance.state, move.after, strict=True))

        def all_true(some):
            return self.instance.all(after.get(abs(wire), 1) * (1 if wire > 0 else -1) for wire in some)

        counters = (self.instance.any(map(all_true, ways)) for ways in self.representations(state))
        return self.instance.all([move.possible, all_true(wires), *counters])

    def expected(self, after, *, torn):
        """An immediate drop may take several loss steps, and a crash in mid-step is several steps."""
        given = self.settings
        drops = given.crash or given.cut or given.capacity is not None
        for wire, symbol in after.items():
            kind, _, channel = symbol.key[0].partition(" ")
            is_taken = not channel or kind in self.vocabulary.channels.get(channel, ())
            if symbol.owners == 2 and (drops or not is_taken) and (wire < 0 or not channel):
                continue
            if not (torn and symbol.templates[0].startswith(("up(", "running("))):
                yield wire

    def allows(self, state, step):
        rule, instance = self.system.rules[step.rule], self.instance
        counters = self.some_representation(state)
        if (wires := self.wires(state, step.successor or state)) is None or counters is None:
            return True
        before, after = wires
        if rule.torn and "crash" in self.vocabulary.lowering.checked.processes[rule.process].hooks:
            return True
        if (rule.kind in UNSEEN or rule.only_counts) and before.keys() >= {*self.expected(after, torn=False)}:
            return True
        ways = [
            FALSE if step.failed else self.leads_to(move, self.expected(after, torn=rule.torn), step.successor)
            for move in instance.moves[1:]
        ]
        # A counter may have no set for its new value. That is a failure, so no proof passes over it.
        may_fail = step.failed or self.vocabulary.counters
        ways += [move.fails for move in instance.moves[1:] if may_fail and rule.name in move.step.name]
        return self.solver.conflict([*before, *counters, instance.any(ways)]) is None

    def assert_sees_violations(self, state):
        """Each invariant that is false or fails in the state is false in the formulas, or fails there."""
        scope = scope_of(self.system, state, state, layout_of(self.system))
        *_, is_defined = self.invariants.values()
        for invariant in (item for item in self.system.properties if item.kind == "invariant"):
            try:
                if evaluate(invariant.condition, scope):
                    continue
                holds = self.invariants.get(f"`{invariant.name}`", FALSE)
            except StepFailed:
                holds = TRUE
            if (wires := self.wires(state)) and (counters := self.some_representation(state)) is not None:
                assert self.solver.conflict([*wires[0], *counters, holds, is_defined]) is not None, (
                    invariant.name,
                    state,
                )

    def walk(self, random, steps):
        (initial, failed), start = initial_states(self.system), self.instance.moves[0]
        assert not failed or self.solver.conflict([start.fails]) is None
        has_crash_hook = any("crash" in info.hooks for info in self.vocabulary.lowering.checked.processes.values())
        for state in initial[:10]:
            wires = self.wires(state, earlier=[-1])[0]
            is_torn = any(wire < 0 and symbol.templates[0].startswith("up(") for wire, symbol in wires.items())
            if is_torn and has_crash_hook:
                continue
            reaches = self.leads_to(start, self.expected(wires, torn=is_torn), state)
            ways = [reaches, start.fails if self.vocabulary.counters else FALSE]
            assert self.solver.conflict([self.instance.any(ways)]) is None
        state = None
        for _ in range(steps if initial else 0):
            state = state if state and random.random() < 0.95 else random.choice(initial)
            self.assert_sees_violations(state)
            if ways := list(transitions(self.system, state)):
                for failing in {way.rule: way for way in ways if way.failed}.values():
                    assert self.allows(state, failing), (failing, state)
                rule = random.choice(sorted({way.rule for way in ways}))
                step = random.choice([way for way in ways if way.rule == rule])
                assert self.allows(state, step), (self.system.rules[rule].name, step.bindings, step.failed, state)
            state = ways and (step.successor or state)


def compared(text, steps, only=None, *, thorough=False):
    """Compare the translatable checks with the reference semantics, in all encodings if `thorough`, and count them."""
    done = 0
    try:
        checked = read_spec(SourceFile("spec.dsc", text))
        plans = [plan for plan in plans_of(checked, {}) if only in {None, plan.name}]
    except SpecError:
        return 0
    for plan in plans:
        if plan.configuration.durations.restricts_runs or plan.configuration.pause:
            continue  # `every` is refused for these (DS0512).
        settings = replace(plan.configuration, assumptions=frozenset() if checked.assumes else None)
        try:
            lowering, system = Lowering(checked, settings), lower(checked, settings)
            candidates = translations(lowering, system, plan.overrides, dict.fromkeys(plan.every, 1))
            usual = (candidate for candidate in candidates if not candidate[0].is_speculative)
            encodings = list(candidates if thorough else islice(usual, 1))
        except Untranslatable, SpecError:
            continue
        if max(system.processes.values(), default=0) <= 3:
            for _, obligations in encodings:
                # An instance has three quorums, which cannot be all the majorities of a longer range.
                if not any(
                    obligations.vocabulary.is_open_range(sort) for sort, _ in obligations.vocabulary.quorums.values()
                ):
                    Comparison(lowering, system, obligations).walk(Random(0), steps)
            done += 1
    return done


@pytest.mark.sampled(2)
@pytest.mark.parametrize("path", sorted(CASES.glob("*.dsc")), ids=lambda path: path.stem)
@pytest.mark.parametrize("steps", [8, pytest.param(150, marks=pytest.mark.slow)])
def test_translation_covers_each_language_form(path, steps):
    assert compared(path.read_text("utf-8"), steps, thorough=steps > 20) == 3


@pytest.mark.parametrize(
    "body",
    [
        "send M to self",
        "m = {0: m[1]}",
        "for k in 0..1:\n            m = {0: k}",
        "m = {0: 0, 1: 0}\n        m[0] = 1 if len({m[k] for k in m}) >= 2 else 0",
    ],
)
def test_translation_covers_single_statements(body):
    text = "protocol P\nmessage M\nprocess A:\n    var m: map[0..1, 0..1] = {}\n    on M:\n        pass\n"
    assert compared(f"{text}    action a:\n        send M to self\n        {body}\n", 10) == 1


@pytest.mark.sampled(2)
@pytest.mark.parametrize("name", ["paxos", "lamport_mutex", "smr_flip_flop", "bully", "raft_elections"])
def test_translation_covers_the_proved_specs(name):
    assert compared((SPECS / f"{name}.dsc").read_text("utf-8"), 60, "all") == 1


ALL_PATHS = sorted((*SPECS.glob("*.dsc"), *(HERE.parents[2] / "cases").glob("*/*.dsc")))


@pytest.mark.slow
@pytest.mark.parametrize("paths", [[SPECS / "bully.dsc"], *(ALL_PATHS[part::PARTS] for part in range(PARTS))])
def test_all_specs_and_cases(paths):
    assert sum(compared(path.read_text("utf-8"), 40, thorough=True) for path in paths) > 0


FEATURES = Features(stamps=True, timers=True, faults=True, torn=True, links=True, depth=1)


def generated(seed):
    text = random_spec(seed, replace(FEATURES, collections=seed % 2 == 1))
    return re.sub(r"(capacity \d)\n", r"\1 drop\n", text)  # proofs do not support a capacity that can be violated


def translatable_part(text):
    """Remove statements, guards and invariants until the rest of a spec is within the supported fragment."""
    try:
        checked = read_spec(SourceFile("spec.dsc", text))
        settings = plans_of(checked, {})[0].configuration
        next(translations(Lowering(checked, settings), lower(checked, settings), (), {}))
    except SpecError:
        return text
    except Untranslatable as refusal:
        if refusal.span is None:
            return text
        start = text.rfind("\n", 0, refusal.span.start) + 1
        block = re.compile(r"( *).*\n(\1 .*\n|\1el(se|if).*\n)*").match(text, start)
        replacement = f"{block[1]}pass\n" if len(block[1]) > 4 else ""
        if " when " in block[0]:
            replacement = re.sub(" when .*", ":", block[0])
        return translatable_part(text[:start] + replacement + text[block.end() :])
    return text


@pytest.mark.parametrize("seeds", [range(3), *further_seeds(0, 30)])
def test_generated_protocols(seeds):
    is_thorough = len(seeds) > 10
    assert sum(compared(translatable_part(generated(seed)), 30, thorough=is_thorough) for seed in seeds) > 0


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", ["commit", "directory", "gather", "registry", "relay", "replication", "semaphore", "tally"]
)
def test_counting_protocols(name):
    assert compared((CASES / "protocols" / f"{name}.dsc").read_text("utf-8"), 200, thorough=True) == 1


ARITHMETIC = """protocol Arithmetic
const N = {size}
const K = {threshold}
message M(n: 0..N)
shared var total: 0..N = {start}
process Node[N] ordered:
    var own: 0..{high} = {initial}
    var small: 0..2 = 0
    var peer: Node = self
    var peers: set[Node] = {{}}
    action meet(q in Node):
        peers = peers - {{q}} if q in peers else peers + {{q}}
        send M({number}) to q
    action change(q in Node) when {test}:
        {assignment}
    on M(n) from q:
        {assignment}
        if {test}:
            {assignment}
invariant claim: forall p, q in Node: {claim}
final: true
check all: N = every, K = every expect holds
"""
OPERANDS = [
    "0",
    "1",
    "2",
    "N",
    "K",
    "N - 1",
    "N / 2",
    "own",
    "own",
    "total",
    "small",
    "self",
    "q",
    "peer",
    "len(peers)",
]
TEMPLATES = [
    "{}",
    "{}",
    "{} + 1",
    "{} - 1",
    "{} + {}",
    "{} - {}",
    "min({}, {})",
    "2 * {}",
    "({} if q in peers else {})",
]


def arithmetic_spec(seed):
    """A spec that mixes counters, counts, process IDs and constants at random."""
    random = Random(seed)

    def number():
        return random.choice(TEMPLATES).format(*random.choices(OPERANDS, k=2))

    def test():
        return f"{number()} {random.choice(['==', '!=', '<', '<=', '>', '>='])} {number()}"

    def assignment():
        target = random.choice(["own", "own", "total", "small", "peer"])
        if target == "peer":
            return f"peer = {random.choice(['self', 'q', 'peer'])} {random.choice('+-')} {random.randint(1, 2)}"
        operator = random.choice(["=", "+=", "-="])
        return f"{target} {operator} {random.choice(['1', number()])}"

    parts = {
        "size": lambda: random.randint(1, 3),
        "threshold": lambda: random.randint(1, 3),
        "start": lambda: random.choice(["0", "N", "1"]),
        "high": lambda: random.choice(["N", "N", "N + 1"]),
        "initial": lambda: random.choice(["0", "1", "N", "N - 1", "N / 2"]),
        "number": lambda: random.choice(["0", "1", "N", "total", "len(peers)"]),
        "test": test,
        "assignment": assignment,
        "claim": lambda: re.sub(r"\b(own|small|peers?)\b", r"p.\1", test()).replace("self", "p"),
    }
    text = re.sub(r"(?<!{){(\w+)}", lambda name: str(parts[name[1]]()), ARITHMETIC)
    return text.replace("{{", "{").replace("}}", "}")


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(1), *further_seeds(0, 10)])
def test_generated_arithmetic(seeds):
    assert sum(compared(arithmetic_spec(seed), 30, thorough=True) for seed in seeds) > 0
