"""The registry of trace checks. The runner handles conformance separately, because it needs a spec."""

from collections.abc import Callable
from dataclasses import replace
from types import ModuleType

from dscheck.diagnostics import UserError
from dscheck.record import record
from dscheck.spelling import hint
from dscheck.traces.causality.history_order import (
    in_known_order,
    in_program_order,
    order_is_uncertain,
    why_order_is_refuted,
    why_unordered,
)
from dscheck.traces.causality.tie_breaks import strictest_orders
from dscheck.traces.checks import (
    causality,
    clock_bounds,
    could_precede,
    delivery,
    isolation,
    linearizability,
    mutual_exclusion,
    sequential,
    sessions,
    single_leader,
)
from dscheck.traces.checks.histories import Conventions, assumptions_of, built_in_words
from dscheck.traces.durations import in_unit
from dscheck.traces.events.event import Trace
from dscheck.traces.events.history import TRANSACTION, operation_names
from dscheck.traces.finding import TraceFinding, TraceOutcome
from dscheck.traces.formats.header_fields import header_value
from dscheck.traces.histories.isolation.levels import STRICT
from dscheck.traces.histories.linearizability.timeline import TimelineRequest
from dscheck.traces.histories.models.catalogue import OBJECTS, object_named
from dscheck.traces.histories.models.locks import LOCK, OWNED_LOCK
from dscheck.traces.histories.models.object_type import ObjectType
from dscheck.traces.histories.models.transactions import MULTI_REGISTER
from dscheck.traces.options import DELIVERY_WORDS, ISOLATION_LEVELS, VerifyOptions

CONFORMANCE = "conformance"
_DEFAULT_SEARCH_SECONDS = 60.0  # the time limit of a search without --timeout
_CONFIRMATION_SECONDS = 10.0  # that of a second search, in the known order alone
_COARSE_TIMESTAMPS = (
    "The timestamps are too coarse to order the operations. Record finer ones, or pass --skew to treat close "
    "operations as concurrent. In one order that they allow:"
)
_TIES_ASSUMED = (
    "Some operations are too close for their timestamps to order them. Each such pair was tried in its stricter order, "
    "but not every combination of pairs; the others are assumed to be valid too."
)
_LONG_HISTORY = 5_000  # events, from which the dependency graph of transactions is tried before the search
MODELS = tuple(entry.name for entry in OBJECTS)
_LOCKS = (LOCK.name, OWNED_LOCK.name)


class WrongQuestion(UserError):
    """An option of trace verification is invalid, such as an unknown check or model, or a malformed duration."""


@record
class TraceCheck:
    """One entry of the registry.

    Attributes:
        name: the name that `--checks` accepts.
        about: the property that it checks.
        options: the main fields of `VerifyOptions` that it reads.
        by_name: it runs only when it is requested.
        in_real_time: it takes file order as real-time order, whatever the header says.
    """

    name: str
    about: str
    options: tuple[str, ...]
    run: Callable[[Trace, VerifyOptions], TraceFinding]
    by_name: bool = False
    in_real_time: bool = False


def _run_module(check: ModuleType, trace: Trace, *arguments: str) -> TraceFinding:
    """Run a check. Its result is unknown if the clock bounds are invalid."""
    try:
        finding: TraceFinding = check.check(trace, *arguments)
    except ValueError as error:
        return TraceFinding(check.CHECK, TraceOutcome.UNKNOWN, str(error), kind="bounds")
    return finding


def _by_header(check: ModuleType) -> Callable[[Trace, VerifyOptions], TraceFinding]:
    """Adapt a check that takes all its settings from the trace header."""
    return lambda trace, _: _run_module(check, trace)


def _delivery(trace: Trace, options: VerifyOptions) -> TraceFinding:
    """Run the delivery check with the guarantees of both the header and the options."""
    declared = header_value(trace.header, "delivery") or ()
    words = {word for word in DELIVERY_WORDS if word in options.delivery or word in declared}
    return delivery.check(
        trace,
        once="duplicates" not in words,
        lossless="lossless" in words,
        fifo="fifo" in words,
        causal="causal" in words,
    )


def names_a_spec(model: str) -> bool:
    """Whether the value of `--model` is a spec file rather than a built-in model."""
    return model.endswith(".dsc")


def _model(trace: Trace, options: VerifyOptions) -> str | ObjectType | None:
    """Return the model that the options name, or else the one that the header names."""
    if isinstance(options.object, type):
        from dscheck.traces.histories.models.python_object import PythonObject

        return PythonObject(options.object, _words(trace, options))
    if options.object is not None:
        model: ObjectType = options.object
        return model
    declared = header_value(trace.header, "model")
    return options.model if options.model is not None or declared not in MODELS else str(declared)


def _words(trace: Trace, options: VerifyOptions) -> dict[str, str]:
    """Return the renamings of the header and the options, in lower case."""
    words = {**(header_value(trace.header, "words") or {}), **options.words}
    return {word.lstrip(":").lower(): name.lstrip(":").lower() for word, name in words.items()}


def _conventions(trace: Trace, options: VerifyOptions) -> Conventions:
    ignored_results = frozenset(name.lstrip(":").lower() for name in options.ignored_results)
    return Conventions(_words(trace, options), options.strict_null, ignored_results)


def _in_real_time(
    decide: Callable[[Trace, VerifyOptions], TraceFinding],
) -> Callable[[Trace, VerifyOptions], TraceFinding]:
    """Adapt a check of histories. If it is unsure of their order, a violation in the known order still rejects.

    An acceptance must also hold in the strictest orders that coarse timestamps allow.
    """

    def run(trace: Trace, options: VerifyOptions) -> TraceFinding:
        finding = decide(trace, options)
        rests_on_order = finding.outcome is TraceOutcome.ACCEPTED and finding.data.get("level", STRICT) == STRICT
        if rests_on_order and (reason := why_order_is_refuted(trace)):
            finding = TraceFinding(finding.check, TraceOutcome.UNKNOWN, reason, kind="order", counts=finding.counts)
        if finding.outcome is TraceOutcome.ACCEPTED:
            orders = 0
            for strict in strictest_orders(trace):
                orders += 1
                repeated = decide(strict, replace(options, with_order=False, drawn_from=None))
                if repeated.outcome is not TraceOutcome.ACCEPTED:
                    reason = f"{_COARSE_TIMESTAMPS}\n{repeated.reason}"
                    return replace(repeated, outcome=TraceOutcome.UNKNOWN, kind="coarse timestamps", reason=reason)
            if orders:
                data = {**finding.data, "by_tie_breaks": True}
                finding = replace(finding, reason=f"{finding.reason}\n{_TIES_ASSUMED}", data=data)
        if finding.outcome is TraceOutcome.UNKNOWN and finding.kind == "order":
            return _violation_in_known_order(decide, trace, options) or finding
        return finding

    return run


def _violation_in_known_order(
    decide: Callable[[Trace, VerifyOptions], TraceFinding], trace: Trace, options: VerifyOptions
) -> TraceFinding | None:
    known = in_known_order(trace)
    if known is None:
        return None
    seconds = options.timeout if options.timeout is not None else _CONFIRMATION_SECONDS
    finding = decide(known, replace(options, timeout=seconds))
    return finding if finding.outcome is TraceOutcome.REJECTED else None


def _isolation(trace: Trace, options: VerifyOptions) -> TraceFinding:
    finding = _check_dependency_graph(trace, options)
    if finding.kind != isolation.UNTRACEABLE:
        return finding
    searched = _search_linearization(trace, replace(options, model=MULTI_REGISTER.name, strict_null=True))
    return isolation.from_linearizability(finding, searched, options.isolation or STRICT)


def _check_dependency_graph(trace: Trace, options: VerifyOptions) -> TraceFinding:
    return isolation.check(
        trace,
        options.isolation or STRICT,
        initial=options.initial,
        conventions=_conventions(trace, options),
        seconds=options.timeout if options.timeout is not None else _DEFAULT_SEARCH_SECONDS,
        with_order=options.with_order,
    )


def _has_only_transactions(trace: Trace, options: VerifyOptions) -> bool:
    if _model(trace, options) not in (None, MULTI_REGISTER.name):
        return False
    conventions = _conventions(trace, options)
    names = {name.lower() for name in operation_names(trace.events, built_in_words(conventions))}
    has_wildcards = assumptions_of(trace, options.initial, conventions).null_is_wildcard
    return bool(names) and names <= TRANSACTION and not has_wildcards


def _linearizability(trace: Trace, options: VerifyOptions) -> TraceFinding:
    """Search, or use the dependency graph of transactions. The length decides only which is tried first."""
    is_long = len(trace.events) >= _LONG_HISTORY
    finding = (_by_dependency_graph(trace, options) if is_long else None) or _search_linearization(trace, options)
    lacks_evidence = finding.outcome is TraceOutcome.ACCEPTED and finding.evidence and finding.evidence.omissions
    if not is_long and (finding.outcome is TraceOutcome.UNKNOWN or lacks_evidence):
        return _by_dependency_graph(trace, options) or finding
    return finding


def _by_dependency_graph(trace: Trace, options: VerifyOptions) -> TraceFinding | None:
    """Decide the linearizability of transactions as strict serializability, if possible."""
    if not _has_only_transactions(trace, options):
        return None
    finding = _check_dependency_graph(trace, replace(options, isolation=STRICT))
    if finding.outcome is TraceOutcome.UNKNOWN or not finding.evidence or finding.evidence.omissions:
        return None
    data = {"object": MULTI_REGISTER.name, "methods": ["dependency graph"], **finding.data}
    counts = {"operations": finding.counts["transactions"], "objects": 1, **finding.counts}
    del counts["transactions"]
    return replace(finding, check=linearizability.CHECK, counts=counts, data=data)


def _search_linearization(trace: Trace, options: VerifyOptions) -> TraceFinding:
    seconds = options.timeout if options.timeout is not None else _DEFAULT_SEARCH_SECONDS
    finding = linearizability.check(
        trace,
        object_name=_model(trace, options),
        initial=options.initial,
        conventions=_conventions(trace, options),
        seconds=seconds,
        timeline=TimelineRequest(options.drawn_from) if options.with_order or options.drawn_from else None,
        with_order=options.with_order,
    )
    unclear = finding.outcome is TraceOutcome.REJECTED and order_is_uncertain(trace)
    if unclear and (confirmed := _violation_in_known_order(_search_linearization, trace, options)):
        return confirmed
    if unclear and _sequential(trace, options).outcome is not TraceOutcome.REJECTED:
        reason = f"{finding.reason}\nHowever, clock skew or equal timestamps may have reordered the operations."
        finding = replace(finding, outcome=TraceOutcome.UNKNOWN, reason=reason, kind="clocks")
    accepted = finding.outcome is TraceOutcome.ACCEPTED
    if (accepted or finding.outcome is TraceOutcome.REJECTED) and (reason := why_unordered(trace, accepted=accepted)):
        finding = replace(
            finding, outcome=TraceOutcome.UNKNOWN, reason=reason, kind="order", events=(), core=(), order=()
        )
    leased = header_value(trace.header, "lease") is not None and finding.data.get("object") in _LOCKS
    if finding.outcome is TraceOutcome.REJECTED and leased:
        reason = f"{finding.reason}\nHowever, a lease may have expired. Record `lock` and `hold` to check leases."
        finding = replace(finding, outcome=TraceOutcome.UNKNOWN, reason=reason, kind="lease")
    return finding


def _sequential(trace: Trace, options: VerifyOptions) -> TraceFinding:
    seconds = options.timeout if options.timeout is not None else _DEFAULT_SEARCH_SECONDS
    return sequential.check(
        in_program_order(trace),
        object_name=_model(trace, options),
        initial=options.initial,
        conventions=_conventions(trace, options),
        seconds=seconds,
    )


def _sessions(trace: Trace, options: VerifyOptions) -> TraceFinding:
    return sessions.check(in_program_order(trace), initial=options.initial, conventions=_conventions(trace, options))


def _could_precede(trace: Trace, options: VerifyOptions) -> TraceFinding:
    if options.could_precede is None:
        return TraceFinding(could_precede.CHECK, TraceOutcome.NOT_ASKED, "no two events were named")
    return _run_module(could_precede, trace, *options.could_precede)


CHECKS: tuple[TraceCheck, ...] = (
    TraceCheck(
        causality.CHECK,
        "The logical clocks are valid, and causes precede their effects.",
        (),
        _by_header(causality),
    ),
    TraceCheck(
        delivery.CHECK, "Each message is received after it is sent, and at most once.", ("delivery",), _delivery
    ),
    TraceCheck(
        mutual_exclusion.CHECK,
        "At most one node holds each lock at a time.",
        (),
        _by_header(mutual_exclusion),
    ),
    TraceCheck(
        single_leader.CHECK,
        "Each term has at most one leader.",
        ("words",),
        lambda trace, options: single_leader.check(trace, _words(trace, options)),
    ),
    TraceCheck(
        linearizability.CHECK,
        "Some legal order of the operations respects real time.",
        ("model", "initial", "timeout"),
        _in_real_time(_linearizability),
        in_real_time=True,
    ),
    TraceCheck(
        isolation.CHECK,
        "The transactions have no anomaly that the isolation level forbids.",
        ("isolation", "initial", "timeout"),
        _in_real_time(_isolation),
        by_name=True,
        in_real_time=True,
    ),
    TraceCheck(
        sequential.CHECK,
        "Some legal order of the operations respects program order.",
        ("model", "initial", "timeout"),
        _sequential,
        by_name=True,
    ),
    TraceCheck(
        sessions.CHECK,
        "Each process sees its own writes, and never an older value than before.",
        ("initial",),
        _sessions,
        by_name=True,
    ),
    TraceCheck(
        clock_bounds.CHECK,
        "The timestamps are consistent with the bounds on clocks and message delays.",
        ("skew", "drift_ppm", "delay_min", "delay_max", "lease"),
        _by_header(clock_bounds),
    ),
    TraceCheck(
        could_precede.CHECK,
        "One event can have happened before another.",
        ("could_precede", "skew", "drift_ppm", "delay_min", "delay_max"),
        _could_precede,
        by_name=True,
    ),
)
NAMES = (*(entry.name for entry in CHECKS), CONFORMANCE)


def chosen_checks(options: VerifyOptions) -> tuple[TraceCheck, ...]:
    """Validate the options, and return the checks to run in registry order, without conformance.

    Raises:
        WrongQuestion: an option is invalid.
    """
    for name in options.checks:
        if name not in NAMES:
            raise WrongQuestion(f"there is no check `{name}`", hint(name, NAMES, f"the checks are {', '.join(NAMES)}"))
    for word in options.delivery:
        if word not in DELIVERY_WORDS:
            raise WrongQuestion(
                f"`{word}` is not a delivery guarantee",
                hint(word, DELIVERY_WORDS, f"choose from {', '.join(DELIVERY_WORDS)}"),
            )
    try:
        for duration in options.durations().values():
            in_unit(duration, "ns")
        if options.model is not None and not names_a_spec(options.model):
            object_named(options.model)
    except ValueError as error:
        raise WrongQuestion(str(error)) from error
    names = set(options.checks) or {check.name for check in CHECKS if not check.by_name}
    if options.isolation is not None:
        _validate_isolation(options.isolation, options)
        names.add(isolation.CHECK)
        if not options.checks:
            names.remove(linearizability.CHECK)
    return tuple(check for check in CHECKS if check.name in names)


def _validate_isolation(level: str, options: VerifyOptions) -> None:
    if level not in ISOLATION_LEVELS:
        choices = f"choose from {', '.join(ISOLATION_LEVELS)}"
        raise WrongQuestion(f"`{level}` is not an isolation level", hint(level, ISOLATION_LEVELS, choices))
    if options.model not in (None, MULTI_REGISTER.name) or options.object is not None:
        raise WrongQuestion("--isolation cannot be combined with --model", "remove one of them")
