"""SVG rendering of a cycle of transaction dependencies: a column of transactions, with an edge back to the first."""

from collections.abc import Sequence

from dscheck.base.record import record
from dscheck.report.diagrams.markup import element, escaped
from dscheck.report.diagrams.text_measure import wrapped
from dscheck.traces.finding import TraceFinding

_RELATIONS = {
    "ww": "ww (write dependency)",
    "wr": "wr (read dependency)",
    "rw": "rw (anti-dependency)",
    "realtime": "real-time order",
    "session": "session order",
}
_ASSUMED = "; assumed, but every other version order has a cycle too"
_SIZE = 13
_LINE = 18
_LEFT = 52  # The edge back to the first transaction runs left of this.
_BOX_WIDTH = 680
_EDGE_X = _LEFT + 30
_BACK_X = 22


@record
class CycleStep:
    """A transaction in a cycle, and why it must precede the next one.

    Attributes:
        name: its name in the explanation, such as `T1`.
        place: its source location.
        text: its client and operations.
        relation: the kind of dependency, with its usual abbreviation.
        reason: the reads and writes that prove the dependency.
    """

    name: str
    place: str
    text: str
    relation: str
    reason: str


def cycle_of(finding: TraceFinding) -> tuple[CycleStep, ...]:
    """Return the dependency cycle of an isolation anomaly, or nothing for any other finding."""
    edges = finding.data.get("cycle")
    if not isinstance(edges, list) or len(edges) > len(finding.core):
        return ()
    if not all(isinstance(edge, dict) and {"type", "reason"} <= edge.keys() for edge in edges):
        return ()
    steps = []
    for witness, edge in zip(finding.core, edges, strict=False):
        relation = _RELATIONS.get(str(edge["type"]), str(edge["type"])) + (_ASSUMED if edge.get("assumed") else "")
        steps.append(CycleStep(witness.role, str(witness.place), witness.text, relation, str(edge["reason"])))
    return tuple(steps)


class CycleDrawing:
    """The drawing of a cycle.

    Attributes:
        width: its width in pixels.
        height: its height in pixels.
    """

    def __init__(self, steps: Sequence[CycleStep]) -> None:
        self._parts: list[str] = []
        top = y = 8.0
        for step in steps:
            box_bottom = self._transaction(step, y)
            y = self._dependency(step, box_bottom)
            if step is steps[-1]:
                path = f"M{_EDGE_X} {box_bottom:g}V{y - 8:g}q0 8 -8 8H{_BACK_X + 8}q-8 0 -8 -8V{top + 26:g}q0 -8 8 -8"
                self._edge(f"{path}H{_LEFT - 8}", f"M{_LEFT - 1} {top + 18:g}l-10 -5v10Z")
            else:
                self._edge(f"M{_EDGE_X} {box_bottom:g}V{y - 8:g}", f"M{_EDGE_X} {y - 1:g}l-5 -10h10Z")
        self.width = float(_LEFT + _BOX_WIDTH + _BACK_X)
        self.height = y + 18

    def drawing(self) -> str:
        """Return the elements, without an enclosing `svg`."""
        return "".join(f"{part}\n" for part in self._parts)

    def _transaction(self, step: CycleStep, top: float) -> float:
        """Draw a transaction's box, and return its bottom edge."""
        places = wrapped(step.place, _SIZE, _BOX_WIDTH - 64)
        lines = wrapped(step.text, _SIZE, _BOX_WIDTH - 64)
        height = _LINE * (len(places) + len(lines)) + 14
        box = {"class": "head", "x": _LEFT, "y": top, "width": _BOX_WIDTH, "height": height, "rx": 6}
        self._parts.append(element("rect", box))
        self._text("head", _EDGE_X, top + 2, [step.name])
        self._text("value", _LEFT + 56, self._text("name", _LEFT + 56, top + 2, lines), places)
        return top + height

    def _dependency(self, step: CycleStep, top: float) -> float:
        """Draw the text beside an edge, and return where the edge ends."""
        y = self._text("note", _LEFT + 56, top + 6, [step.relation])
        return self._text("name", _LEFT + 56, y, wrapped(step.reason, _SIZE, _BOX_WIDTH - 56)) + 18

    def _edge(self, line: str, head: str) -> None:
        self._parts.append(element("path", {"class": "dependency", "d": line}))
        self._parts.append(element("path", {"class": "dependency-head", "d": head}))

    def _text(self, role: str, x: float, y: float, lines: Sequence[str]) -> float:
        """Draw lines below the baseline `y`, and return the baseline of the last one."""
        for number, line in enumerate(lines, start=1):
            self._parts.append(element("text", {"class": role, "x": x, "y": y + number * _LINE}, escaped(line)))
        return y + len(lines) * _LINE
