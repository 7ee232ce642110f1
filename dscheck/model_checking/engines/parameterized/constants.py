"""Integer arithmetic over the constants that are set to `every`, which are called *open*."""

from collections.abc import Mapping

from dscheck.language import syntax
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.engines.parameterized.logic import Untranslatable, and_, call, not_, number
from dscheck.model_checking.engines.parameterized.solver import Arithmetic
from dscheck.model_checking.model.constants import NotConstantError, evaluate_constant
from dscheck.model_checking.model.lowering.context import Lowering


def constant_text(name: str) -> str:
    """Return the SMT-LIB name of an open constant."""
    return f"|const {name}|"


class OpenConstants:
    """The open constants of one check.

    Attributes:
        lowering: The spec and its settings, in which the open constants have the values of one instance.
        least: The minimum of each constant that is set to `every`.
        open: These constants, and those that depend on them.
        sizes: The size of each open sort, as a term.
    """

    def __init__(self, lowering: Lowering, least: Mapping[str, int], given: Mapping[str, syntax.Expression]) -> None:
        """`given` has the definitions of the constants that are not in `least`.

        Raises:
            Untranslatable: The size of a process set is not supported.
        """
        self.lowering = lowering
        self.least = least
        self._given = given
        self.open = set(least)
        while more := {name for name, value in given.items() if name not in self.open and self.is_open(value)}:
            self.open |= more
        self._arithmetic = Arithmetic(("c", "d", *map(constant_text, least)))
        self.sizes = {
            f"|a {name}|": self.arithmetic(info.declaration.size)
            for name, info in lowering.checked.processes.items()
            if info.declaration.size is not None
        }

    def is_open(self, written: syntax.Node) -> bool:
        """Return whether the node mentions an open constant."""
        aliases = self.lowering.checked.aliases
        names = {node.name for node in walk(written) if isinstance(node, syntax.Name | syntax.NamedType)}
        return any(name in self.open or (name in aliases and self.is_open(aliases[name])) for name in names)

    def arithmetic(self, written: syntax.Expression) -> str:
        """Translate a constant integer expression.

        Raises:
            Untranslatable: It reads the state, or applies anything but `+ - *` or division by a positive number to an
                open constant.
        """
        match written:
            case _ if not self.is_open(written):
                try:
                    return number(int(evaluate_constant(written, self.lowering.configuration.constants))).text
                except NotConstantError:
                    raise Untranslatable(
                        written.span, "filter a constant range: `{i for i in 0..N if i <= x}`"
                    ) from None
            case syntax.Name(name):
                return constant_text(name) if name in self.least else self.arithmetic(self._given[name])
            case syntax.Binary("+" | "-" | "*" as sign, left, right):
                return call(sign, self.arithmetic(left), self.arithmetic(right))
            case syntax.Binary("/", left, right) if not self.is_open(right) and self.lowering.constant(right) > 0:
                return call("div", self.arithmetic(left), self.arithmetic(right))
        raise Untranslatable(written.span, "use only `+`, `-`, `*` and `/`: `N % 2` is `N - N / 2 * 2`")

    def minima(self) -> list[str]:
        """Return the formulas that bound the open constants from below."""
        return [call(">=", constant_text(name), number(least).text) for name, least in self.least.items()]

    def always(self, claim: str, sort: str = "") -> bool:
        """Return whether `claim` holds for all values of the constants and all subset sizes `c` and `d` of a sort."""
        ranges = [f"(<= 0 {name} {self.sizes.get(sort, name)})" for name in "cd"]
        return self._arithmetic.refutes(and_(*ranges, *self.minima(), not_(claim)))
