"""Mutants of partial-order reduction. Each replaces a piece of a function's source text."""

import inspect
import sys
import textwrap

from dscheck.engines.reductions import commuting, partial_order, partial_order_passes, visibility

_FIRST, _FIND = commuting.prioritised_states, partial_order._LocalGraph.find_first
_REDUCTION = partial_order_passes.PartialOrderReduction
MISTAKES = {
    "results are not compared": (commuting._commutes, "not in ends", "in ()"),
    "a failure is overtaken": (commuting._commutes, "if fails:", "if False:"),
    "only the next move is asked": (_FIRST, "dependants[reached].append(place)", "pass"),
    "a branch is lost": (_FIRST, "not lost & kept", "True"),
    "what is sent does not count": (commuting._joined, "sent + more", "()"),
    "nothing overtakes in a bag": (_FIND, "self._fifo and other_move", "other_move"),
    "a cycle puts all others off": (partial_order.order_of, "_end_cycles(graphs)", "pass"),
    "a queue is a bag": (commuting._joined, "if fifo else", "if False else"),
    "messages go round": (partial_order._end_cycles, "in circling", "in ()"),
    "guards see nothing": (partial_order.check_applicable, ", *_seen_by_rules(system)", ""),
    "standing still is right": (_REDUCTION.analyse.__func__, "stuttering_invariants(steps)", "()"),
    "properties see nothing": (partial_order.check_applicable, "*_seen_by_properties(system), ", ""),
    "a negation keeps the slope": (visibility._slopes, "(-1,)", "(1,)"),
    "old and new are one": (visibility.local_parts, "}) == 1", "}) >= 1"),
    "an action ends the silence": (partial_order._LocalGraph.candidates, "_silence_matters(self._system)", "False"),
    "a violation is not shortened": (
        partial_order_passes._with_shortest_counterexamples,
        "return whole\n",
        "return result\n",
    ),
    "a witness is not sought": (
        _REDUCTION._with_coverage_and_witnesses,
        "_with_witnesses(self.unreduced, result, explore)",
        "result",
    ),
}


def make(mistake, monkeypatch):
    function, right, wrong = MISTAKES[mistake]
    text, made = textwrap.dedent(inspect.getsource(function)), {}
    assert text.count(right) == 1
    exec(text.replace(right, wrong), vars(sys.modules[function.__module__]), made)
    if hasattr(function, "cache_clear"):
        monkeypatch.setattr(sys.modules[function.__module__], function.__name__, made[function.__name__])
        return
    monkeypatch.setattr(function, "__code__", inspect.unwrap(made[function.__name__]).__code__)
