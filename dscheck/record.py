"""How is a value with named fields declared, so that three hundred kinds of them cost a run almost nothing?

`@record` gives a class what `@dataclass(frozen=True, slots=True)` gives it, and `@mutable` does what
`@dataclass(slots=True)` does. The standard decorator writes up to six methods for each class as text and compiles them:
half a millisecond for each class, in every run of the command. Here most methods are shared. `__init__`, which a large
spec runs a million times, is compiled once for all classes with the same number of fields, and each has a copy with its
own names. It is made when the first object is, and most classes have none in most runs.
"""

import dataclasses
from collections.abc import Callable, Iterable, Iterator
from dataclasses import KW_ONLY, MISSING, Field, FrozenInstanceError, field, fields
from functools import cache, cached_property
from operator import attrgetter
from types import CodeType, FunctionType
from typing import Any, NoReturn, TypeVar, dataclass_transform

_Class = TypeVar("_Class")


@dataclass_transform(frozen_default=True, field_specifiers=(field,))
def record(declared: type[_Class]) -> type[_Class]:
    """Make an immutable value class of `declared`, whose annotations are its fields.

    It works with `field`, `KW_ONLY`, `__post_init__`, `fields`, `replace` and `is_dataclass` of `dataclasses`, with
    `cached_property`, and with `match`.
    """
    return _made(declared, __reduce__=_reduce, __setattr__=_refuse_to_assign, __delattr__=_refuse_to_delete)


@dataclass_transform(field_specifiers=(field,))
def mutable(declared: type[_Class]) -> type[_Class]:
    """Make a class of `declared` as `record` does, whose fields can be assigned to, and which has no hash."""
    return _made(declared, __hash__=None)


def _made(declared: type[_Class], **methods: object) -> type[_Class]:
    """The class with slots that takes the place of `declared`."""
    own = dict(vars(declared))
    slots = {each.name: each for each in _declared_fields(declared, own)}
    known = getattr(declared, "__dataclass_fields__", {}) | slots
    for name in ("__dict__", "__weakref__"):
        own.pop(name, None)
    keeps = any(isinstance(each, cached_property) for each in own.values())
    own["__slots__"] = (*slots, "__dict__") if keeps else tuple(slots)
    own["__dataclass_fields__"] = known
    own["__match_args__"] = tuple(each.name for each in known.values() if not each.kw_only)
    own["__qualname__"] = declared.__qualname__
    own["__init__"] = _initialise_first
    own.setdefault("__repr__", _repr)
    metaclass: Any = type(declared)
    return metaclass(declared.__name__, declared.__bases__, own | methods)  # type: ignore[no-any-return]


def _declared_fields(declared: type, own: dict[str, Any]) -> Iterator[Any]:
    """The fields that the annotations of a class declare, for `dataclasses` too; their defaults leave `own`."""
    by_name = False
    for name, kind in declared.__annotations__.items():
        if kind is KW_ONLY:
            by_name = True
            continue
        default = own.pop(name, MISSING)
        made: Any = default if isinstance(default, Field) else field(default=default)
        made.name, made.type, made._field_type = name, kind, dataclasses._FIELD  # type: ignore[attr-defined]
        made.kw_only = by_name if made.kw_only is MISSING else made.kw_only
        yield made


# --- made with the first object ---------------------------------------------------------------------------------------


def _initialise_first(self: object, *arguments: object, **named: object) -> None:
    """The `__init__` of a class until its first object is made: puts in place what the objects of this class need."""
    made: Any = type(self)
    made.__eq__, hashed = _comparing([each.name for each in fields(made) if each.compare])
    if made.__hash__ is not None:
        made.__hash__ = hashed
    made.__init__ = _initialiser(made)
    made.__init__(self, *arguments, **named)


def _comparing(names: Iterable[str]) -> tuple[Callable[[object, object], Any], Callable[[object], int]]:
    """`__eq__` and `__hash__` of a class whose objects are equal when the fields `names` are."""
    compared: Callable[[object], object] = attrgetter(*names) if names else lambda _: ()

    def equal(self: object, other: object) -> Any:
        if other.__class__ is not self.__class__:
            return NotImplemented
        return compared(self) == compared(other)

    def hashed(self: object) -> int:
        return hash(compared(self))

    return equal, hashed


def _initialiser(made: Any) -> Callable[..., None]:
    """The `__init__` of a class: `def __init__(self, name, span=default): set_name(self, name) …`."""
    given: list[Any] = sorted(fields(made), key=attrgetter("kw_only"))  # those that are given by name only come last
    by_name = sum(each.kw_only for each in given)
    values: dict[str, Any] = {"MISSING": MISSING}
    for number, each in enumerate(given):  # by the slot, since `self.name = …` is refused
        values |= {f"set_{number}": getattr(made, each.name).__set__, f"make_{number}": each.default_factory}
    form = _form(tuple(map(_has_factory, given)), made.__hash__ is None, hasattr(made, "__post_init__"))
    names = {f"_{number}": each.name for number, each in enumerate(given)}
    code = form.replace(
        co_varnames=("self", *names.values()),
        co_names=tuple(names.get(each, each) for each in form.co_names),
        co_argcount=1 + len(given) - by_name,
        co_kwonlyargcount=by_name,
    )
    optional = {each.name: each.default for each in given if each.default is not MISSING or _has_factory(each)}
    defaults = tuple(optional[each.name] for each in given if each.name in optional and not each.kw_only)
    initialise = FunctionType(code, values, "__init__", defaults)
    initialise.__kwdefaults__ = optional
    initialise.__qualname__ = f"{made.__qualname__}.__init__"  # for the message when an argument is missing
    return initialise


def _has_factory(each: Any) -> bool:
    """Is the default of this field made for each object? Until then, MISSING stands for it."""
    return each.default_factory is not MISSING


@cache
def _form(factories: tuple[bool, ...], assigns: bool, completes: bool) -> CodeType:
    """The code of an `__init__` whose fields have numbers for names.

    Args:
        factories: per field, whether its default is made for each object.
        assigns: may fields be assigned to?
        completes: is there something to do afterwards?
    """
    names, lines = [f"_{number}" for number in range(len(factories))], []
    for name, has_factory in zip(names, factories, strict=True):
        value = f"make{name}() if {name} is MISSING else {name}" if has_factory else name
        lines.append(f" self.{name} = {value}\n" if assigns else f" set{name}(self, {value})\n")
    lines.append(" self.__post_init__()\n" if completes else " pass\n")
    made: dict[str, Any] = {}
    exec(f"def __init__({', '.join(['self', *names])}):\n{''.join(lines)}", made)  # noqa: S102  (our own text)
    code: CodeType = made["__init__"].__code__
    return code


# --- shared methods ---------------------------------------------------------------------------------------------------


def _repr(self: Any) -> str:
    shown = (f"{each.name}={getattr(self, each.name)!r}" for each in fields(self) if each.repr)
    return f"{self.__class__.__qualname__}({', '.join(shown)})"


def _reduce(self: Any) -> tuple[Any, ...]:
    """For `copy` and `pickle`, which would assign to the fields of an empty object."""
    return _made_again, (self.__class__, {each.name: getattr(self, each.name) for each in fields(self)})


def _made_again(made: Callable[..., object], values: dict[str, object]) -> object:
    return made(**values)


def _refuse_to_assign(_: object, name: str, __: object) -> NoReturn:
    raise FrozenInstanceError(f"cannot assign to field '{name}'")


def _refuse_to_delete(_: object, name: str) -> NoReturn:
    raise FrozenInstanceError(f"cannot delete field '{name}'")
