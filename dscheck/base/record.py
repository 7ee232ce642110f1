"""Replacements for `@dataclass` that are much cheaper at import time.

`@record` corresponds to `@dataclass(frozen=True, slots=True)` and `@mutable` to `@dataclass(slots=True)`. The
standard decorator compiles up to six methods per class, and dscheck declares hundreds of classes. With it,
`dscheck check specs/peterson.dsc --check two --workers 1` used 2.3 times the CPU time (median of 15 runs, Python
3.11).

Here most methods are shared. A class with many instances needs a fast `__init__`, so that is compiled, but only once
for all classes of the same shape; each class gets a copy with its own field names.
"""

import dataclasses
from annotationlib import Format, get_annotations
from collections.abc import Callable, Iterable, Iterator
from dataclasses import KW_ONLY, MISSING, Field, FrozenInstanceError, field, fields
from functools import cache, cached_property, partial
from operator import attrgetter
from types import CodeType, FunctionType, SimpleNamespace
from typing import Any, NoReturn, dataclass_transform

_FEW_INSTANCES = 8  # Most classes have no more, and compiling their `__init__` would take a thirtieth of a small check.


@dataclass_transform(frozen_default=True, field_specifiers=(field,))
def record[Class](declared: type[Class]) -> type[Class]:
    """Turn `declared` into an immutable value class whose fields are its annotations.

    Supports `field`, `KW_ONLY`, `__post_init__`, `fields`, `replace` and `is_dataclass` from `dataclasses`, as
    well as `cached_property`, `match` and `pprint`.
    """
    return _build_class(declared, __reduce__=_reduce, __setattr__=_refuse_to_assign, __delattr__=_refuse_to_delete)


@dataclass_transform(field_specifiers=(field,))
def mutable[Class](declared: type[Class]) -> type[Class]:
    """Like `record`, but fields are assignable and instances are unhashable."""
    return _build_class(declared, __hash__=None)


def _build_class[Class](declared: type[Class], **methods: object) -> type[Class]:
    """Build the slotted class that replaces `declared`."""
    namespace = dict(vars(declared))
    slots = {definition.name: definition for definition in _declared_fields(declared, namespace)}
    all_fields = getattr(declared, "__dataclass_fields__", {}) | slots
    for name in ("__dict__", "__weakref__"):
        namespace.pop(name, None)
    needs_dict = cached_property in map(type, namespace.values())
    namespace["__slots__"] = (*slots, "__dict__") if needs_dict else tuple(slots)
    namespace["__dataclass_fields__"] = all_fields
    # `pprint` and dataclass subclasses read these from anything that `is_dataclass` accepts.
    namespace["__dataclass_params__"] = SimpleNamespace(repr=True, frozen="__setattr__" in methods)
    namespace["__match_args__"] = tuple(definition.name for definition in all_fields.values() if not definition.kw_only)
    namespace["__qualname__"] = declared.__qualname__
    namespace["__init__"] = _LazyInit()
    namespace.setdefault("__repr__", _repr)
    metaclass: Any = type(declared)
    return metaclass(declared.__name__, declared.__bases__, namespace | methods)  # type: ignore[no-any-return]


def _declared_fields(declared: type, namespace: dict[str, Any]) -> Iterator[Any]:
    """Yield a `dataclasses.Field` for each annotation, and remove its default from the class namespace."""
    keyword_only = False
    for name, kind in get_annotations(declared, format=Format.FORWARDREF).items():
        if kind is KW_ONLY:
            keyword_only = True
            continue
        default = namespace.pop(name, MISSING)
        definition: Any = default if isinstance(default, Field) else field(default=default)
        definition.name = name
        definition.type = kind
        definition._field_type = dataclasses._FIELD  # type: ignore[attr-defined]
        definition.kw_only = keyword_only if definition.kw_only is MISSING else definition.kw_only
        yield definition


# --- Methods created on demand ---


class _LazyInit:
    """The `__init__` of a class until it has several instances, or until its signature is inspected.

    It also installs `__eq__` and `__hash__`. It changes only its own class, so a subclass keeps its methods.
    """

    def __set_name__(self, owner: Any, _: str) -> None:
        self._class = owner
        self._uses = 0

    def __get__(self, instance: object, owner: type) -> Any:
        cls = self._class
        if not self._uses:
            cls.__eq__, hashed = _make_eq_and_hash([one.name for one in fields(cls) if one.compare])
            if cls.__hash__ is not None:
                cls.__hash__ = hashed
        self._uses += 1
        if self._uses <= _FEW_INSTANCES and isinstance(instance, cls):
            return partial(_initialise_in_loop, cls, instance)
        cls.__init__ = _make_init(cls)
        return cls.__init__.__get__(instance, owner)


def _initialise_in_loop(cls: Any, self: Any, /, *arguments: object, **named: object) -> None:
    definitions = cls.__dataclass_fields__
    values = dict(zip(cls.__match_args__, arguments, strict=False), **named)
    has_surplus = len(values) < len(arguments) + len(named)
    for name, definition in definitions.items():
        if name not in values and (definition.default is not MISSING or _has_factory(definition)):
            values[name] = definition.default_factory() if definition.default is MISSING else definition.default
    if has_surplus or values.keys() != definitions.keys():
        cls.__init__(self, *arguments, **named)  # The compiled method reports the wrong arguments.
        return
    for name, value in values.items():
        object.__setattr__(self, name, value)
    if hasattr(cls, "__post_init__"):
        self.__post_init__()


def _make_eq_and_hash(names: Iterable[str]) -> tuple[Callable[[object, object], Any], Callable[[object], int]]:
    """Return `__eq__` and `__hash__` over the fields `names`."""
    compared: Callable[[object], object] = attrgetter(*names) if names else lambda _: ()

    def equal(self: object, other: object) -> Any:
        if other.__class__ is not self.__class__:
            return NotImplemented
        return self is other or compared(self) == compared(other)

    def hashed(self: object) -> int:
        return hash(compared(self))

    return equal, hashed


def _make_init(cls: Any) -> Callable[..., None]:
    """Build `def __init__(self, name, span=default): set_name(self, name) …` for a class."""
    parameters: list[Any] = sorted(fields(cls), key=attrgetter("kw_only"))  # keyword-only fields come last
    keyword_count = sum(definition.kw_only for definition in parameters)
    values: dict[str, Any] = {"MISSING": MISSING}
    for number, item in enumerate(parameters):  # use slot descriptors, since `__setattr__` raises
        values |= {f"set_{number}": getattr(cls, item.name).__set__, f"make_{number}": item.default_factory}
    template = _init_template(tuple(map(_has_factory, parameters)), cls.__hash__ is None, hasattr(cls, "__post_init__"))
    names = {f"_{number}": definition.name for number, definition in enumerate(parameters)}
    code = template.replace(
        co_varnames=("self", *names.values()),
        co_names=tuple(names.get(name, name) for name in template.co_names),
        co_argcount=1 + len(parameters) - keyword_count,
        co_kwonlyargcount=keyword_count,
    )
    optional = {
        definition.name: definition.default
        for definition in parameters
        if definition.default is not MISSING or _has_factory(definition)
    }
    defaults = tuple(
        optional[definition.name] for definition in parameters if definition.name in optional and not definition.kw_only
    )
    initialise = FunctionType(code, values, "__init__", defaults)
    initialise.__kwdefaults__ = optional
    initialise.__qualname__ = f"{cls.__qualname__}.__init__"  # appears in TypeError messages
    return initialise


def _has_factory(definition: Any) -> bool:
    """Return whether a field has a default factory. Its parameter then defaults to MISSING."""
    return definition.default_factory is not MISSING


@cache
def _init_template(factories: tuple[bool, ...], is_mutable: bool, has_post_init: bool) -> CodeType:
    """Compile an `__init__` whose fields are named `_0`, `_1` and so on.

    Args:
        factories: For each field, whether it has a default factory.
        is_mutable: Whether plain attribute assignment is allowed.
        has_post_init: Whether to call `__post_init__`.
    """
    names = [f"_{number}" for number in range(len(factories))]
    lines = []
    for name, has_factory in zip(names, factories, strict=True):
        value = f"make{name}() if {name} is MISSING else {name}" if has_factory else name
        lines.append(f" self.{name} = {value}\n" if is_mutable else f" set{name}(self, {value})\n")
    lines.append(" self.__post_init__()\n" if has_post_init else " pass\n")
    scope: dict[str, Any] = {}
    exec(f"def __init__({', '.join(['self', *names])}):\n{''.join(lines)}", scope)  # noqa: S102  (our own text)
    code: CodeType = scope["__init__"].__code__
    return code


# --- Shared methods ---


def _repr(self: Any) -> str:
    shown = (f"{definition.name}={getattr(self, definition.name)!r}" for definition in fields(self) if definition.repr)
    return f"{self.__class__.__qualname__}({', '.join(shown)})"


# `pprint` prints one field per line only if `__repr__` wraps a function named like those that `dataclasses` generates.
_generated_repr = FunctionType(_repr.__code__, globals())
_generated_repr.__qualname__ = "__create_fn__.<locals>.__repr__"
vars(_repr)["__wrapped__"] = _generated_repr


def _reduce(self: Any) -> tuple[Any, ...]:
    """Support `copy` and `pickle`, which by default would assign to frozen fields."""
    return _reconstruct, (
        self.__class__,
        {definition.name: getattr(self, definition.name) for definition in fields(self)},
    )


def _reconstruct(cls: Callable[..., object], values: dict[str, object]) -> object:
    return cls(**values)


def _refuse_to_assign(_: object, name: str, __: object) -> NoReturn:
    raise FrozenInstanceError(f"cannot assign to field '{name}'")


def _refuse_to_delete(_: object, name: str) -> NoReturn:
    raise FrozenInstanceError(f"cannot delete field '{name}'")
