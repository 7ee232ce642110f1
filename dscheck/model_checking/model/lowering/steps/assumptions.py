"""Lowers `assume TIMER waits until …` to an additional guard on the timer's timeouts.

Two generated properties keep an assumption from hiding executions. It must not be the only thing that disables a
timeout in a final state, since that would remove the timeout. And some execution must delay a timeout and then
release it, or the assumption is vacuous. `verdicts.vacuity.suppressed_timeouts` extends the first to cycles,
and the second to a delay that pauses before it ends.

A delay ends when the condition reads a variable of a crashed process, which cannot make it true. Evaluation
short-circuits, so `not up(p) or not p.mine` never does. The condition must become true at the latest in the step that
stops the timer.
"""

from dscheck.language import syntax
from dscheck.language.assumptions import assumption_name, owners_of
from dscheck.language.checked import ProcessInfo
from dscheck.model_checking.model.analysis.rewriting import before_step
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Connective,
    Expression,
    Invoke,
    Let,
    Literal,
    Narrow,
    Quantified,
    Read,
)
from dscheck.model_checking.model.lowering.context import (
    BOOL,
    FALSE,
    TRUE,
    Lowering,
    conjunction,
    disjunction,
    enabled_somewhere,
    negation,
)
from dscheck.model_checking.model.lowering.formulas.failure_conditions import exists
from dscheck.model_checking.model.lowering.scope import LoweringScope
from dscheck.model_checking.model.lowering.values.expressions import lower_expression
from dscheck.model_checking.model.system import Assumption, Definition, Property, Rule

DELAYS = "it delays a timeout"
RELEASED = "released"
_STUCK = "stuck"


def assumed(lowering: Lowering) -> dict[tuple[str, str], syntax.Assume]:
    """Return the enabled assumptions by process set and timer."""
    checked = lowering.checked
    on = lowering.configuration.assumptions
    return {
        (owner, node.timer.name): node
        for node in checked.assumes
        for owner in owners_of(node, checked.processes)
        if on is None or assumption_name(node) in on
    }


def assumptions_of(lowering: Lowering) -> tuple[Assumption, ...]:
    """Describe the enabled assumptions for the result."""
    source = lowering.checked.source
    return tuple(
        Assumption(
            name=assumption_name(node),
            condition=source.words(node.condition.span),
            block="" if node.because is None else node.because.name,
            formula=_condition(lowering, process, node),
        )
        for (process, _), node in assumed(lowering).items()
    )


def _condition(lowering: Lowering, process: str, node: syntax.Assume) -> Expression:
    own = Bound("self", lowering.id_domain(process))
    return lower_expression(lowering, node.condition, LoweringScope(lowering.checked.tables, process, {"self": own}))


def assumption_guard(
    lowering: Lowering, info: ProcessInfo, timer: str, scope: LoweringScope, ready: Expression
) -> Expression:
    """Return the guard that an assumption adds to a timeout, or true if its timer has no assumption.

    `ready` is the rest of the timeout's guard. The condition for a delay is recorded in `lowering.delays`.
    """
    node = assumed(lowering).get((info.name, timer))
    if node is None:
        return TRUE
    condition = lower_expression(lowering, node.condition, scope)
    allowed = disjunction(_reads_crashed_process(lowering, condition, scope.local["self"]), condition)
    lowering.delays.setdefault((info.name, timer), []).append(conjunction(ready, negation(allowed)))
    return allowed


def _reads_crashed_process(lowering: Lowering, condition: Expression, own: Expression) -> Expression:
    """Return the formula that evaluating `condition` reads a variable of a crashed process.

    Such a process cannot make the condition true, so without this exception a crash would remove the timeout. The
    formula follows short-circuit evaluation: `holder == none or holder.epoch != grant` reads no process when
    there is no holder.
    """

    def reads(part: Expression) -> Expression:
        match part:
            case Literal() | Bound() | Invoke():
                return FALSE
            case Read(variable, indices):
                process = variable.partition(".")[0]
                inner = [reads(index) for index in indices]
                foreign = process in lowering.checked.processes and indices != (own,)
                return disjunction(*inner, negation(lowering.is_up(process, indices[0])) if foreign else FALSE)
            case Apply(_, arguments):
                return disjunction(*map(reads, arguments))
            case Connective(kind, left, right):
                goes_on = negation(left) if kind == "or" else left
                return disjunction(reads(left), _and(goes_on, reads(right)))
            case Conditional(test, then, otherwise):
                yes, no = reads(then), reads(otherwise)
                either = FALSE if yes == no == FALSE else Conditional(test, yes, no, BOOL)
                return disjunction(reads(test), either)
            case Quantified(_, name, over, body):
                return disjunction(reads(over), exists(name, over, reads(body)))
            case Collected(_, name, over, test, element):
                test_reads = FALSE if test is None else reads(test)
                made = FALSE if element is None else reads(element)
                return disjunction(
                    reads(over), exists(name, over, disjunction(test_reads, made if test is None else _and(test, made)))
                )
            case Let(name, value, body):
                inner_ = reads(body)
                return disjunction(reads(value), FALSE if inner_ == FALSE else Let(name, value, inner_, BOOL))
            case Narrow(value):
                return reads(value)

    return reads(condition)


def _and(first: Expression, then: Expression) -> Expression:
    return FALSE if then == FALSE else conjunction(first, then)


def stuck(rules: list[Rule]) -> Definition:
    """Define the predicate that the state is final, which means that no protocol step is enabled."""
    possible: list[Expression] = []
    for rule in rules:
        if rule.kind not in {"action", "timeout"} or rule.is_fault:
            continue  # `silence` covers deliveries, and faults do not count.
        possible.append(enabled_somewhere(rule))
    return Definition(_STUCK, (), conjunction(Invoke("silence", (), BOOL), negation(disjunction(*possible))))


def assumption_properties(lowering: Lowering) -> list[Property]:
    """Create two properties for each assumption: it removes no timeout, and it releases some delayed timeout.

    The second is a negated step property, so a violation is the desired witness.
    """
    properties: list[Property] = []
    for (process, timer), node in assumed(lowering).items():
        name = assumption_name(node)
        everyone = lowering.all_ids(process)
        delayed = disjunction(*lowering.delays[process, timer])
        someone = Quantified("exists", "self", everyone, delayed, BOOL)
        text = lowering.checked.source.slice(node.span)
        properties.append(
            Property(
                name,
                "assumption",
                disjunction(negation(someone), negation(Invoke(_STUCK, (), BOOL))),
                antecedents=((DELAYS, someone),),
                text=text,
                span=node.span,
            )
        )
        # The same step may stop the timer, because the awaited reply has arrived.
        comes_true = conjunction(before_step(delayed, lowering.definitions), _condition(lowering, process, node))
        release = negation(Quantified("exists", "self", everyone, comes_true, BOOL))
        properties.append(Property(released_name(name), "release", release, text=text, span=node.span))
    return properties


def released_name(assumption: str) -> str:
    """Return the name of the property that tests whether a delayed timeout is released."""
    return f"{assumption} {RELEASED}"
