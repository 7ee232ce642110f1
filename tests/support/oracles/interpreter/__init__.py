"""An independent model checker that interprets the syntax tree of a spec, following docs/reference/semantics.md.

All engines and the reference semantics share one lowering, so comparing them with each other cannot find a bug in it.
The oracle has no intermediate representation, no static intervals and no derived guards. From dscheck it uses only the
front end: the syntax tree, and which process sets send messages to which. `test_oracle.py` enforces this.

`explore` gives the exact state graph of a spec without persistent messages. `verdicts` also decides liveness, and
translates quorum handlers into ordinary messages and tallies, so only its verdicts are comparable. `explore_ticks` and
`verdicts` run a timed protocol in integer ticks. None of them interprets `assume` or the settings of a check. Of
`chance` and `mean`, the oracle computes the extremes that do not depend on fairness.
"""

from tests.support.oracles.interpreter.behaviours import verdicts
from tests.support.oracles.interpreter.search import explore
from tests.support.oracles.interpreter.ticks import explore_ticks
from tests.support.oracles.interpreter.values import Undecided

__all__ = ["Undecided", "explore", "explore_ticks", "verdicts"]
