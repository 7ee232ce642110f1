"""The division of a state into the local states by which guided search ranks it. See `runtime/c/guided/novelty.h`."""

from collections.abc import Hashable
from itertools import product

from dscheck.model_checking.engines.native.bytecode.compiler import Compiled
from dscheck.model_checking.model.domains import (
    Bag,
    Bool,
    Domain,
    Enum,
    Id,
    Int,
    List,
    Map,
    Optional,
    Record,
    Set,
    Tuple,
    inner_domains,
)
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.system import Variable

_NO_COMPONENT = 2**32 - 1
_GLOBAL_COMPONENT = 0
_SHAPE_OPAQUE = 0
_SHAPE_ID = 1
_LOCAL_ROLES = {"variable", "timer", "up", "honest"}


class FeatureMap:
    """The tables of `struct feature_map`.

    Each process is a component, and so is each shared collection. The fault budgets and the scalar shared variables
    form one more. The network and the clocks belong to none.

    The *plain* view omits collections of process IDs, such as the votes received, which have many similar values.

    Attributes:
        slots: the fields of `struct slot_feature`, for one slot after another.
        components: the number of each component.
    """

    def __init__(self, compiled: Compiled) -> None:
        system = compiled.system
        self.slots: list[int] = []
        self.shapes = [_SHAPE_OPAQUE, _SHAPE_ID]
        self.components: dict[Hashable, int] = {None: _GLOBAL_COMPONENT}
        self._anonymous = system.symmetric | system.rings
        numbers = {variable.name: number for number, variable in enumerate(system.variables)}
        keys: dict[Hashable, int] = {}
        for variable, indices in layout_of(system).slots:
            dimensions = compiled.cells.dimensions[variable.name]
            domains = [*variable.indices, *(dimension.key_domain for dimension in dimensions)]
            component = self._component(variable, indices)
            shape = self._shape(dimensions[-1].cell_domain if dimensions else variable.domain)
            is_plain = not _is_tally(variable.domain)
            for cell in product(*(dimension.keys for dimension in dimensions)):
                path = zip(domains, (*indices, *cell), strict=True)
                key = (variable.name, *(index for domain, index in path if not self._is_anonymous(domain)))
                self.slots += (component, numbers[variable.name], keys.setdefault(key, len(keys)), shape, is_plain)

    def _component(self, variable: Variable, indices: tuple[int, ...]) -> int:
        if variable.role in _LOCAL_ROLES and indices:
            return self.components.setdefault((variable.indices[0].process, indices[0]), len(self.components))
        if variable.role in {"budget", "shared"} and isinstance(variable.domain, Bool | Enum | Int):
            return _GLOBAL_COMPONENT
        if variable.role in {"variable", "shared"}:
            return self.components.setdefault(variable.name, len(self.components))
        return _NO_COMPONENT

    def _is_anonymous(self, domain: Domain) -> bool:
        return isinstance(domain, Id) and domain.process in self._anonymous

    def _shape(self, domain: Domain) -> int:
        match domain:
            case Optional(inner):
                return self._shape(inner)
            case Set(element) | Bag(element) | List(element):
                group = [self._shape(element)]
            case Map(key, image):
                group = [self._shape(key), self._shape(image)]
            case Record(items=items) | Tuple(items):
                group = [self._shape(item) for item in items]
            case _:
                return _SHAPE_ID if self._is_anonymous(domain) else _SHAPE_OPAQUE
        if all(shape == _SHAPE_OPAQUE for shape in group):
            return _SHAPE_OPAQUE
        start = len(self.shapes)
        self.shapes += (isinstance(domain, List), len(group), *group)
        return start


def _is_tally(domain: Domain) -> bool:
    match domain:
        case Set(Id()) | Map(Id()):
            return True
    return any(map(_is_tally, inner_domains(domain)))
