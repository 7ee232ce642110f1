"""Boolean circuits, in which `sat_proofs` and the inference of invariants build their formulas for a SAT solver.

A circuit is an and-inverter graph. Each *node* has a number, and is an input or an `and` gate with any number of
operands. A `Bit` is the number of a node, or the negated number for its negation, as in the DIMACS format:

    a, b = circuit.new_input(), circuit.new_input()     # 2 and 3
    circuit.either(a, b)                                # -4, where node 4 is the gate (-3, -2)

Equal gates are shared and constants are folded, which keeps the formula small. The *cone* of a bit is the nodes on
which it depends. When a part of a circuit is copied or changed, the *image* of a bit is its counterpart in the result.
"""

from collections.abc import Container, Iterable, Mapping, Sequence
from operator import neg

from dscheck.base.diagnostics import Refused

Bit = int
TRUE: Bit = 1
FALSE: Bit = -1
_MAX_GATES = 3_000_000  # They take about a gigabyte, and the solver would not finish.


class Circuit:
    """A growing set of inputs and gates. A gate has a higher number than its operands.

    Attributes:
        gates: The operands of each node. An input has none, and neither have the unused node 0 and `TRUE`.
    """

    def __init__(self) -> None:
        self.gates: list[tuple[Bit, ...]] = [(), ()]
        self._known: dict[tuple[Bit, ...], Bit] = {}

    def copy(self) -> Circuit:
        """Return a circuit with the same nodes, which grows independently."""
        other = Circuit()
        other.gates = self.gates.copy()
        other._known = self._known.copy()
        return other

    def new_input(self) -> Bit:
        """Add an input."""
        self.gates.append(())
        return len(self.gates) - 1

    def is_input(self, node: int) -> bool:
        """Return whether a node is an input, and no gate or constant."""
        return node > TRUE and not self.gates[node]

    def all(self, bits: Iterable[Bit]) -> Bit:
        """Return the conjunction.

        Raises:
            Refused: The circuit is too large.
        """
        operands = set(bits)
        if FALSE in operands:
            return FALSE
        operands.discard(TRUE)
        if len(operands) < 2:
            return operands.pop() if operands else TRUE
        for bit in operands:
            if -bit in operands:
                return FALSE
        gate = tuple(sorted(operands))
        return self._known.get(gate) or self._new_gate(gate)

    def _new_gate(self, gate: tuple[Bit, ...]) -> Bit:
        node = len(self.gates)
        if node > _MAX_GATES:
            raise Refused("the formula is too large")
        self._known[gate] = node
        self.gates.append(gate)
        return node

    def any(self, bits: Iterable[Bit]) -> Bit:
        """Return the disjunction."""
        return -self.all(map(neg, bits))

    def both(self, first: Bit, second: Bit) -> Bit:
        """Return the conjunction of two bits, as `all` does. Most gates have two operands, and need no set."""
        if first in (TRUE, second):
            return second
        if second == TRUE:
            return first
        if first in (FALSE, -second) or second == FALSE:
            return FALSE
        gate = (first, second) if first < second else (second, first)
        return self._known.get(gate) or self._new_gate(gate)

    def either(self, first: Bit, second: Bit) -> Bit:
        """Return the disjunction of two bits."""
        return -self.both(-first, -second)

    def implies(self, left: Bit, right: Bit) -> Bit:
        """Return the implication."""
        return -self.both(left, -right)

    def equal(self, first: Bit, second: Bit) -> Bit:
        """Return the equivalence."""
        return self.choose(first, second, -second)

    def choose(self, test: Bit, then: Bit, otherwise: Bit) -> Bit:
        """Return the bit that is `then` if `test` is true, and else `otherwise`."""
        if then == otherwise:
            return then
        if then == TRUE:
            return self.either(test, otherwise)
        if otherwise == TRUE:
            return self.either(-test, then)
        return self.either(self.both(test, then), self.both(-test, otherwise))

    def selectors(self, count: int) -> list[Bit]:
        """Return `count` bits that encode a free choice: exactly one of them is true, and new inputs decide which."""
        result = []
        none_so_far = TRUE
        for _ in range(count - 1):
            is_taken = self.new_input()
            result.append(self.both(none_so_far, is_taken))
            none_so_far = self.both(none_so_far, -is_taken)
        return [*result, none_so_far][:count]

    def at_least(self, bits: Iterable[Bit]) -> list[Bit]:
        """Return a unary counter, whose bit at index n says that at least n of the bits are true.

        The counter is monotone: it uses none of the bits negated.
        """
        counter = [TRUE]
        for bit in sorted(bits, key=abs):  # Counters of the same bits share their gates.
            if bit != FALSE:
                pairs = zip(counter, [*counter[1:], FALSE], strict=True)
                counter = [TRUE, *(self.either(enough, self.both(one_less, bit)) for one_less, enough in pairs)]
        return counter

    def at_most(self, bits: Iterable[Bit], limit: int) -> Bit:
        """Return the bit that at most `limit` of the bits are true."""
        counter = self.at_least(bits)
        return -counter[limit + 1] if limit + 1 < len(counter) else TRUE

    def cone(self, roots: Iterable[Bit], skipped: Container[int] = ()) -> list[int]:
        """Return the nodes on which the roots depend, in ascending order. The walk stops at the `skipped` nodes."""
        seen = set()
        stack = [abs(root) for root in roots]
        while stack:
            node = stack.pop()
            if node not in seen and node not in skipped:
                seen.add(node)
                stack.extend(map(abs, self.gates[node]))
        return sorted(seen)

    def copy_into(self, target: Circuit, cone: Sequence[int], given: Mapping[int, Bit]) -> dict[Bit, Bit]:
        """Copy a cone into another circuit, and return the image of each of its bits.

        `given` has the images of some inputs. Each other input becomes a new input of `target`.
        """
        image = {TRUE: TRUE, FALSE: FALSE}
        for node in cone:
            if node == TRUE:
                continue
            gate = self.gates[node]
            if len(gate) == 2:
                copy = target.both(image[gate[0]], image[gate[1]])
            elif gate:
                copy = target.all([image[operand] for operand in gate])
            else:
                copy = given.get(node) or target.new_input()
            image[node] = copy
            image[-node] = -copy
        return image

    def true_bits(self, cone: Iterable[int], true_inputs: Container[int], known: Iterable[Bit] = ()) -> set[Bit]:
        """Evaluate a cone, and return the bits that are true: for each node, either its number or the negated one.

        `known` is an earlier result, whose nodes the cone may omit.
        """
        true = {TRUE, *known}
        for node in cone:
            gate = self.gates[node]
            is_true = true.issuperset(gate) if gate else node in true_inputs or node == TRUE
            true.add(node if is_true else -node)
        return true

    def bits_below(self, roots: Iterable[Bit], skipped: Container[Bit] = ()) -> set[Bit]:
        """Like `cone`, but each node is negated if its path has an odd number of negations, and they have no order."""
        seen = set()
        stack = list(roots)
        while stack:
            bit = stack.pop()
            if bit not in seen and bit not in skipped:
                seen.add(bit)
                operands = self.gates[abs(bit)]
                stack.extend(operands if bit > 0 else map(neg, operands))
        return seen

    def is_monotone(self, roots: Iterable[Bit], inputs: Iterable[int]) -> bool:
        """Return whether each path from a root to one of these inputs has an even number of negations.

        Making such an input true then never makes a root false.
        """
        return self.bits_below(roots).isdisjoint(-node for node in inputs)


class Substitution:
    """Replaces some inputs or gates of a circuit by other bits of it, in all that depends on them."""

    def __init__(self, circuit: Circuit, replacements: Mapping[Bit, Bit]) -> None:
        self._circuit = circuit
        self._images: dict[Bit, Bit] = {}  # of the bits that change
        self._visited: set[int] = set()
        for old, new in replacements.items():
            self.replace(old, new)

    def replace(self, old: Bit, new: Bit) -> None:
        """Add a replacement. No earlier image may depend on the old bit."""
        self._images[old] = new
        self._images[-old] = -new

    def image(self, bit: Bit) -> Bit:
        """Return a bit as it is after the replacements."""
        self.visit(self._circuit.cone([bit], self._visited))
        return self.known_image(bit)

    def known_image(self, bit: Bit) -> Bit:
        """Like `image`, if every gate below the bit that depends on a replaced one has been visited."""
        return self._images.get(bit, bit)

    def visit(self, cone: Sequence[int]) -> None:
        """Compute the images of a cone. If the caller knows one, that saves `image` the walk."""
        circuit, images = self._circuit, self._images
        changed = images.keys()
        for node in cone:
            gate = circuit.gates[node]
            if not changed.isdisjoint(gate) and node not in changed:
                self.replace(node, circuit.all([images.get(operand, operand) for operand in gate]))
        self._visited.update(cone)
