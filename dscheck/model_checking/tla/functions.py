"""Translation of a function with statements, as the one outcome of their symbolic execution."""

from collections.abc import Callable
from dataclasses import replace

from dscheck.language import syntax, types
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Context, Hazard
from dscheck.model_checking.tla.expressions import translate
from dscheck.model_checking.tla.flow import Flow, Fork, Leaf, as_outcomes
from dscheck.model_checking.tla.scope import ExportScope
from dscheck.model_checking.tla.statements import Body


def function_value(scope: ExportScope, node: syntax.FunctionBody) -> str:
    """Translate the statements of a function, and record in `scope` when they fail."""
    body = _FunctionBody(scope.context, scope.tables.type_of[id(node)])
    start = replace(scope.assuming(), store={**scope.store, body.result: tla.NONE, body.has_returned: tla.FALSE})
    flow = body.run(start, node.statements)
    lines = as_outcomes(flow, lambda leaf: tla.record_of([("value", leaf.scope.read(body.result))])).splitlines()
    outcomes = f"({' '.join(line.strip() for line in lines)})"
    outcome = body.name(scope, "outcome")
    if flow.contains(Hazard):
        fails = tla.exists(outcome, outcomes, rf'"failure" \in DOMAIN {outcome}')
        scope.add(Hazard(fails, tla.image(outcome, outcomes, f"{outcome}.failure")))
    return rf"(CHOOSE {outcome} \in {outcomes} : TRUE).value"


class _FunctionBody(Body):
    """Translates one call. Its names are its own, since the text may end up inside any other definition.

    Attributes:
        result: The key of the returned value in the store.
        has_returned: The key of the flag with which a loop skips its remaining iterations.
    """

    def __init__(self, context: Context, static: types.Type) -> None:
        super().__init__(context)
        self._static = static
        self.result = context.document.derive("result")
        self.has_returned = context.document.derive("returned")

    def name(self, scope: ExportScope, stem: str) -> str:
        return self.context.document.derive(super().name(scope, stem))

    def leave(self, scope: ExportScope, node: syntax.Return) -> Flow:
        assert node.value is not None, "the type checker requires a value in a function"
        values = {self.result: translate(scope, node.value, self._static).text, self.has_returned: tla.TRUE}
        return self.assign(scope, values).then(lambda end: Flow((), Leaf(end, returned=True)))

    def for_loop(self, scope: ExportScope, node: syntax.For, iteration: Callable[[ExportScope], Flow]) -> Flow:
        if not any(isinstance(part, syntax.Return) for part in walk(node)):
            return super().for_loop(scope, node, iteration)

        def unless_returned(inner: ExportScope) -> Flow:
            running = iteration(inner.assuming()).graft(lambda leaf: Flow.of(leaf.scope))
            return Flow((), Fork(inner.read(self.has_returned), Flow.of(inner), running))

        def after(end: ExportScope) -> Flow:
            return Flow((), Fork(end.read(self.has_returned), Flow((), Leaf(end, returned=True)), Flow.of(end)))

        return super().for_loop(scope, node, unless_returned).then(after)
