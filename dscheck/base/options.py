"""Options and resource limits for checks, shared by the command line, the pytest plugin and the API."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import KW_ONLY, field, replace
from datetime import timedelta
from pathlib import Path
from typing import Literal, get_args

from dscheck.base.record import record
from dscheck.host.terminal import dscheck_command

StoreKind = Literal["auto", "plain", "compact", "tree", "fingerprint"]
STORES: tuple[StoreKind, ...] = get_args(StoreKind)
_CLUSTER = r"auto|local:[1-9][0-9]?|(?!local:)([\w.-]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}"
SEARCHES = ("auto", "bfs", "guided")
ZONE_REDUCTIONS = ("hull", "inclusion")
PRUNING_REDUCTIONS = ("values", "dead")  # In a timed check they only prove.
PROVING_REDUCTIONS = ("ranks", "hull")  # They add runs, so they find no counterexample.
REDUCTIONS = ("values", "order", "dead", "ranks", *ZONE_REDUCTIONS, "symmetry")  # in the order of application
HISTORIES = "histories"  # `--reduce` accepts it too. It is a proof that precedes the search, and no part of `all`.


def reductions_in(choice: str) -> tuple[str, ...]:
    """Return the reductions that a value of `--reduce` requests explicitly.

    Raises:
        ValueError: the value names an unknown reduction.
    """
    named = {"auto": (), "none": (), "all": REDUCTIONS}.get(choice, _names_in_list(choice))
    known = (*REDUCTIONS, HISTORIES)
    if not set(named) <= set(known):
        raise ValueError(f"reduce is one of auto, none and all, or some of {','.join(known)}; not {choice!r}")
    return tuple(name for name in named if name != HISTORIES)


def asks_for_histories(choice: str) -> bool:
    """Return whether a value of `--reduce` requests the proof from histories."""
    return HISTORIES in _names_in_list(choice)


def _names_in_list(choice: str) -> tuple[str, ...]:
    return tuple(map(str.strip, str(choice).split(",")))


@record
class Limits:
    """Resource limits. A search that one of them stops never reports `holds`.

    Attributes:
        max_states: distinct states to store; None for no limit.
        max_depth: steps from an initial state; None for no limit.
        timeout: seconds of wall-clock time for one check; None for no limit.
        max_memory: bytes of resident memory of the process; None for three quarters of the machine's.
    """

    _: KW_ONLY
    max_states: int | None = None
    max_depth: int | None = None
    timeout: float | None = None
    max_memory: int | None = None

    def __post_init__(self) -> None:
        for name in ("max_states", "max_depth", "timeout", "max_memory"):
            value = getattr(self, name)
            if value is not None and not (isinstance(value, int | float) and value >= 0):
                raise ValueError(f"{name} is a number from 0, or None; not {value!r}")

    def after(self, seconds: float) -> Limits:
        """Return these limits with the timeout reduced by `seconds`."""
        return self if self.timeout is None else replace(self, timeout=max(0.0, self.timeout - seconds))


@record
class NativeOptions:
    """Options of the native engine.

    Attributes:
        workers: threads; None for one per core that the process may use.
        store: how states are kept: `plain`, as they are; `compact`, also called `tree`; `auto`, the first until the
            memory is full and then the second; or, which is not exact, each as a `fingerprint`.
        checkpoint: the folder for saving and resuming a check, or None.
        disk: the folder in which the compact store keeps its states; None for the memory.
        cluster: the Ray cluster that explores: `HOST:PORT`, `auto` for the one that this machine is in, or `local:N` to
            start N workers here; None for this process.
    """

    _: KW_ONLY
    workers: int | None = None
    store: StoreKind = "auto"
    checkpoint: Path | None = None
    disk: Path | None = None
    cluster: str | None = None

    def __post_init__(self) -> None:
        if self.workers is not None and self.workers < 1:
            raise ValueError(f"workers is a number from 1, or None; not {self.workers!r}")
        if self.store not in STORES:
            raise ValueError(f"store is one of {', '.join(STORES)}; not {self.store!r}")
        if self.cluster is not None and not re.fullmatch(_CLUSTER, self.cluster):
            raise ValueError(f"cluster is HOST:PORT, auto, or local:N with N from 1 to 99; not {self.cluster!r}")
        if self.store in {"plain", "fingerprint"} and (self.disk or self.cluster):
            raise ValueError(f"on a disk and on a cluster the store is `compact`, not `{self.store}`")

    @property
    def needed(self) -> bool:
        """Whether these options require the native engine."""
        return self.store not in {"auto", "plain"} or self.checkpoint is not None or self.cluster is not None

    @property
    def has_plain_store(self) -> bool:
        """Whether the search begins in the plain store."""
        return self.store in {"auto", "plain"} and self.cluster is None


@record
class SearchMode:
    """The order in which states are explored.

    Attributes:
        kind: `bfs`, `guided`, or `auto`, which runs both side by side.
        seed: the seed of guided search.
        needs_shortest: whether the expectation depends on the length of the shortest counterexample.
        expects_violation: whether a counterexample would meet the expectation.
    """

    kind: str = "auto"
    seed: int = 0
    needs_shortest: bool = False
    expects_violation: bool = False

    def __post_init__(self) -> None:
        if self.kind not in SEARCHES:
            raise ValueError(f"search must be one of {', '.join(SEARCHES)}, not {self.kind!r}")
        if type(self.seed) is not int or self.seed < 0:
            raise ValueError(f"seed must be a non-negative integer, not {self.seed!r}")


@record
class RandomRuns:
    """Settings for random simulation.

    Attributes:
        steps: the minimum total number of steps.
        depth: the maximum number of steps in one run.
        seed: equal seeds give equal runs.
    """

    steps: int
    depth: int
    seed: int


@record
class CheckOptions:
    """What to check and how.

    Attributes:
        checks: names of the checks to run; empty for all.
        file_checks: by the path of a spec, names that it must declare. Only these and `checks` run in that spec.
        constants: overrides as on the command line (`{"N": "3", "network.loss": "1"}`), for every check that does not
            set the key itself.
        engine: a name of `dscheck.model_checking.engines.registry.ENGINES`, or `auto`.
        limits: when to stop early.
        native: how the native engine works. Its `checkpoint` is a folder for all checks of one command: each gets a
            folder of its own in it.
        graph: include the state graph in each result.
        witnesses: include a witness run for each `reachable` and `tight` property.
        is_brief: a check that is met takes one line, so its counterexamples are confirmed but hardly explained.
        counterexamples: the number of distinct counterexamples to look for per violated property.
        at_random: use random simulation instead of a search.
        certify: save the certificates of parameterized proofs next to the spec.
        reduce: `auto`, `none`, `all`, or a comma-separated list of `values`, `dead`, `symmetry`, `order`,
            `ranks`, `inclusion`, `hull` and `histories`.
        explain: add the decisions of `auto` to the notes.
        strict: a check or block that has a vacuity warning is not met.
        cross_check: the checker that must confirm the results, or None. The caller of the pipeline runs it.
        only_property: the one property to decide, whatever a check expects; None to compare with the expectation.
        verdicts_only: omit the advice, and the explanations that need further searches.
    """

    _: KW_ONLY
    checks: tuple[str, ...] = ()
    file_checks: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    constants: Mapping[str, str] = field(default_factory=dict)
    engine: str = "auto"
    limits: Limits = field(default_factory=Limits)
    native: NativeOptions = field(default_factory=NativeOptions)
    graph: bool = False
    witnesses: bool = False
    is_brief: bool = False
    certify: bool = False
    counterexamples: int = 1
    at_random: RandomRuns | None = None
    reduce: str = "auto"
    explain: bool = False
    search: SearchMode = field(default_factory=SearchMode)
    strict: bool = False
    cross_check: str | None = None
    only_property: str | None = None
    verdicts_only: bool = False

    def __post_init__(self) -> None:
        reductions_in(self.reduce)
        if self.only_property is not None and (self.native.checkpoint or self.cross_check or self.certify):
            raise ValueError("--checkpoint, --cross-check and --certify need a whole check; remove --property")
        if self.search.kind == "guided" and self.engine not in {"auto", "native"}:
            raise ValueError(f"guided search needs the native engine, not `{self.engine}`")
        if self.search.kind == "guided" and (self.native.checkpoint or self.native.cluster):
            raise ValueError("--search guided cannot be combined with --checkpoint or --cluster; use --search auto")
        if (self.native.needed or self.native.disk) and self.engine not in {"auto", "native"}:
            raise ValueError(f"stores, clusters and checkpoints are those of the native engine, not of `{self.engine}`")

    def for_file(self, path: str) -> CheckOptions:
        """Return the options whose `checks` select what is to run in one spec."""
        return replace(self, checks=(*self.checks, *self.file_checks[path])) if path in self.file_checks else self

    def asks_for(self, name: str) -> bool:
        """Return whether a check is selected, by its own name or by that of its sweep."""
        return not self.checks or name in self.checks or name.partition("[")[0] in self.checks

    def command(self, name: str, path: str, check: str | None, *more: str) -> str:
        """Return a command line that repeats the run with the same verdict, optionally for one check or block."""
        words = [] if check is None else ["--check", check]
        for key, value in self.constants.items():
            words += ["--set", f"{key}={value}"]
        words += ["--property", self.only_property] if self.only_property and name == "check" else []
        words += ["--strict"] if self.strict else []
        words += ["--cross-check", self.cross_check] if self.cross_check else []
        is_only_for_check = self.strict or self.cross_check  # `check` also evaluates blocks.
        return dscheck_command("check" if is_only_for_check else name, [path], *words, *more)


def names_in(given: str | Iterable[str] | None) -> tuple[str, ...]:
    """Return an argument that lists names as a tuple. A string is one name, not a sequence of letters."""
    return (given,) if isinstance(given, str) else tuple(given or ())


def setting_text(value: object) -> str:
    """Format a value for the command line, for example `true` instead of `True`."""
    if isinstance(value, timedelta):
        count = value // timedelta(microseconds=1)
        unit, size = next(one for one in (("s", 10**6), ("ms", 10**3), ("us", 1)) if count % one[1] == 0)
        return f"{count // size}{unit}"
    return str(value).lower() if isinstance(value, bool) else str(value)


def setting_texts(*given: Mapping[str, object] | None) -> dict[str, str]:
    """Merge settings and format them for the command line. Later mappings take precedence."""
    return {name: setting_text(value) for settings in given for name, value in (settings or {}).items()}
