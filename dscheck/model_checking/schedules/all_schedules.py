"""Bounded exhaustive checking of a `schedules` block: evaluates its formulas on every schedule, smallest first."""

from collections.abc import Iterator, Mapping, Sequence

from dscheck.base.limits import Deadline, DeadlineExceeded
from dscheck.base.options import Limits
from dscheck.base.record import record
from dscheck.base.source import SourceFile
from dscheck.base.wording import counted
from dscheck.language import syntax
from dscheck.language.blocks.all_schedules import extent_of
from dscheck.language.blocks.schedules import formulas_of
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.schedules.claims import ClaimContext, assignment, premise_doubt, result_of, with_facts
from dscheck.model_checking.schedules.drawing import diagram_of
from dscheck.model_checking.schedules.enumeration import schedules_within
from dscheck.model_checking.schedules.execution import ClockKind, Execution, clocks_of
from dscheck.model_checking.schedules.formulas import (
    Events,
    Vocabulary,
    evaluator_of,
    interpret,
    matcher_of,
    vocabulary_of,
)
from dscheck.model_checking.schedules.vacuity import Premise, premises_of
from dscheck.results.claims import block_of
from dscheck.results.verdict import BlockResult, Caution, ClaimResult

Claim = syntax.ScheduleForall | syntax.Find


@record
class _Search:
    """The outcome of an enumeration.

    Attributes:
        schedules: The number of schedules checked.
        events: The number of events in the last one.
        stopped_by: The limit that ended the enumeration early; empty if none did.
        interrupted: Whether the user ended it.
        decided: By claim index, the schedule and events that refute a `forall` or witness a `find`.
        unexercised: The premises that were never true.
    """

    schedules: int
    events: int
    stopped_by: str
    interrupted: bool
    decided: Mapping[int, tuple[Execution, Events]]
    unexercised: frozenset[Premise]


def check_all_schedules(
    source: SourceFile, block: syntax.Schedules, above: Sequence[syntax.Schedule], limits: Limits
) -> BlockResult:
    """Check formulas on all schedules within the block's bounds, up to isomorphism.

    Args:
        source: The file, for the text and location of each line.
        block: A block without static errors.
        above: The file's `schedule` blocks, whose clocks and formulas a block without lines inherits.
        limits: `timeout` applies to the whole block, and `max_states` counts schedules. Undecided claims are
            UNKNOWN.
    """
    lines = list(dict.fromkeys(formulas_of(block, above)))  # two schedules may have the same line
    clocks = clocks_of(lines)
    claims = [line for line in lines if not isinstance(line, syntax.ScheduleClock)]
    # These count only local events or only sends, so they distinguish local events from sends of lost messages.
    lost = next((kind for kind in ("version", "delivery") if kind in clocks.values()), "")
    premises = [premise for claim in claims for premise in premises_of(source, claim)]
    extent = extent_of(block)
    search = _search(schedules_within(extent, lost=bool(lost)), claims, premises, clocks, limits)
    notes = [] if block.lines else list(_omissions(source, above, formulas_of(block, above)))
    if lost:
        notes.append(f"lost messages are included, because a {lost} vector distinguishes their sends from local events")
    named = {node.name for node in walk(tuple(claims)) if isinstance(node, syntax.Name)}
    if "total_order" in named and (extent.max_processes < 4 or extent.max_events < 6):
        notes.append(
            "no process receives its own messages here, so breaking `total_order` with two senders takes "
            "4 processes and 6 events"
        )
    results = tuple(_result(source, claim, search, number, clocks) for number, claim in enumerate(claims))
    return block_of(
        block.name.name,
        "schedules",
        results,
        counted={"schedules": search.schedules},
        interrupted=search.interrupted,
        notes=tuple(notes),
        warnings=tuple(_vacuity_warnings(source, claims, search)),
    )


def _omissions(source: SourceFile, above: Sequence[syntax.Schedule], inherited: Sequence[syntax.Node]) -> Iterator[str]:
    """Describe the `expect` lines that quantify over events, but are not inherited."""
    spans = {line.span for line in inherited}
    for schedule in above:
        for line in schedule.lines:
            quantifies = any(isinstance(node, syntax.EventQuantifier) for node in walk(line))
            if isinstance(line, syntax.Expect) and quantifies and line.span not in spans:
                yield f"`{source.words(line.span)}` is checked on `{schedule.name.name}` only"


def _search(
    schedules: Iterator[Execution],
    claims: Sequence[Claim],
    premises: Sequence[Premise],
    clocks: Mapping[str, ClockKind],
    limits: Limits,
) -> _Search:
    """Check schedules until every claim is decided or a limit is reached."""
    undecided = {
        number: matcher_of(_names(claim), claim.condition, Vocabulary(clocks), wanted=isinstance(claim, syntax.Find))
        for number, claim in enumerate(claims)
    }
    unexercised = {premise: evaluator_of(premise.formula, (), Vocabulary(clocks)) for premise in premises}
    decided: dict[int, tuple[Execution, Events]] = {}
    deadline = Deadline(limits.timeout)
    count = 0
    events = 0
    stopped_by = ""
    interrupted = False
    try:
        for execution in schedules:
            stopped_by = _reached(limits, count, deadline)
            if stopped_by or not undecided:
                break
            interpretation = interpret(execution, clocks, deadline)
            for number, matcher in list(undecided.items()):
                if (binding := next(matcher(interpretation), None)) is not None:
                    decided[number] = execution, binding
                    del undecided[number]
            unexercised = {premise: test for premise, test in unexercised.items() if not test(interpretation, ())}
            count, events = count + 1, len(execution.events)
    except DeadlineExceeded:
        stopped_by = _time_limit(deadline)
    except KeyboardInterrupt:  # the claims decided so far are still reported
        stopped_by = "an interruption"
        interrupted = True
    return _Search(count, events, stopped_by if undecided else "", interrupted, decided, frozenset(unexercised))


def _reached(limits: Limits, count: int, deadline: Deadline) -> str:
    """Describe the limit that has been reached, or return an empty string."""
    if limits.max_states is not None and count >= limits.max_states:
        return f"the limit of {counted(limits.max_states, 'schedule')}"
    return "" if deadline.left else _time_limit(deadline)


def _time_limit(deadline: Deadline) -> str:
    return f"the time limit of {deadline.seconds:g} s"


def _result(
    source: SourceFile, claim: Claim, search: _Search, number: int, clocks: Mapping[str, ClockKind]
) -> ClaimResult:
    finds = isinstance(claim, syntax.Find)
    if number in search.decided:
        execution, events = search.decided[number]
        context = ClaimContext(source, vocabulary_of(execution, clocks), interpret(execution, clocks))
        facts = with_facts(context, _names(claim), events, claim.condition)
        note = f"{_size(execution)}: {facts}" if finds else f"fails in a schedule with {_size(execution)}, for {facts}"
        title = f"the smallest schedule that {'satisfies' if finds else 'violates'} it"
        diagram = diagram_of(execution, f"{title}: {assignment(context, _names(claim), events)}", clocks)
        return result_of(source, claim, finds, note, diagrams=(diagram,))
    if search.stopped_by:
        so_far = f"{'found in none' if finds else 'true in each'} of the first {counted(search.schedules, 'schedule')}"
        note = f"{so_far}, of up to {counted(search.events, 'event')}; then {search.stopped_by} ended the search"
        if not search.schedules:
            note = f"{search.stopped_by} ended the search in the first schedule"
        return result_of(source, claim, None, note)
    seen = f"on {'none of' if finds else 'all'} {counted(search.schedules, 'schedule')}"
    if search.schedules == 1:
        seen = f"{'not ' if finds else ''}on the only schedule"
    return result_of(source, claim, not finds, seen)


def _names(claim: Claim) -> list[str]:
    return [name.name for name in claim.names]


def _size(execution: Execution) -> str:
    """Format the size of an execution, such as `3 events and 1 message`."""
    return f"{counted(len(execution.events), 'event')} and {counted(len(execution.messages), 'message')}"


def _vacuity_warnings(source: SourceFile, claims: Sequence[Claim], search: _Search) -> Iterator[Caution]:
    """Yield a doubt for each `forall` that holds although one of its premises is never true."""
    for number, claim in enumerate(claims):
        premise = next((premise for premise in premises_of(source, claim) if premise in search.unexercised), None)
        if premise is None or search.stopped_by or number in search.decided:
            continue
        text = f"no schedule has {len(premise.names)} events, so `{premise.quantifier}` holds vacuously"
        if premise.antecedent:
            text = f"the antecedent `{premise.antecedent}` is false in every schedule"
        yield premise_doubt(source, claim, premise, text)
