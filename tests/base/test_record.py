"""Tests that `record` and `mutable` behave like the corresponding dataclasses."""

import copy
import pickle
from collections.abc import Callable
from dataclasses import KW_ONLY, FrozenInstanceError, astuple, dataclass, field, fields, is_dataclass, replace
from functools import cached_property
from inspect import signature
from pprint import pformat
from typing import Any

import pytest

from dscheck.base.record import _FEW_INSTANCES, mutable, record


class Point:
    """Has every kind of field."""

    x: int
    y: int = 0
    remark: str = field(default="", compare=False, repr=False)
    seen: dict[str, int] = field(default_factory=dict, compare=False)
    _: KW_ONLY
    bold: bool = False

    def moved(self, by: int) -> Point:
        return replace(self, x=self.x + by)


class Nothing:
    """Has no field at all."""


class Spoken:
    """Has a custom `__repr__`."""

    name: str

    def __repr__(self) -> str:
        return f"<{self.name}>"


class Positive:
    """Validates its value."""

    number: int = 1

    def __post_init__(self) -> None:
        if self.number <= 0:
            raise ValueError(f"{self.number} is not positive")


def _standard(declared: type) -> Any:
    return dataclass(frozen=True, slots=True)(type(declared.__name__, (), dict(vars(declared))))


def _copied(declared: type) -> Any:
    return record(type(declared.__name__, (), dict(vars(declared))))


STANDARD = {cls.__name__: _standard(cls) for cls in (Point, Nothing, Spoken, Positive)}
RECORDS = {cls.__name__: _copied(cls) for cls in (Point, Nothing, Spoken, Positive)}
Pair = record(
    type("Pair", (), {"__annotations__": {"left": int, "right": int}, "__module__": __name__, "__doc__": "-"})
)


@pytest.mark.parametrize(
    "made",
    [
        lambda kinds: kinds["Point"](1),
        lambda kinds: kinds["Point"](1, 2, "here", {"a": 1}, bold=True),
        lambda kinds: kinds["Point"](y=3, x=1),
        lambda kinds: kinds["Point"](1).moved(2),
        lambda kinds: kinds["Nothing"](),
        lambda kinds: kinds["Spoken"]("Ann"),
        lambda kinds: kinds["Positive"](),
    ],
)
def test_repr_matches_the_dataclass(made: Callable[[dict[str, Any]], Any]) -> None:
    kinds = {cls.__name__: _copied(cls) for cls in (Point, Nothing, Spoken, Positive)}
    ours, standard = made(kinds), made(STANDARD)
    assert repr(ours) == repr(standard)
    assert pformat(ours, width=5) == pformat(standard, width=5)
    for expected_field in fields(standard):
        assert getattr(ours, expected_field.name) == getattr(standard, expected_field.name)
    assert [field.name for field in fields(ours)] == [field.name for field in fields(standard)]
    assert type(ours).__match_args__ == type(standard).__match_args__
    assert type(ours).__slots__ == type(standard).__slots__
    assert is_dataclass(ours)
    for _ in range(_FEW_INSTANCES + 1):  # Later instances take a different path.
        later = made(kinds)
        assert (later, hash(later), astuple(later)) == (ours, hash(ours), astuple(standard))
    assert ours != standard


@pytest.mark.parametrize("kinds", [RECORDS, STANDARD], ids=["record", "dataclass"])
def test_equality_uses_compared_fields_and_class(kinds: dict[str, Any]) -> None:
    point = kinds["Point"]
    assert point(1, 2, "here") == point(1, 2, "there")
    assert len({point(1, 2, "here"), point(1, 2, "there"), point(1, 3)}) == 2
    assert point(1, 2) != point(1, 2, bold=True)
    assert point(1, 2) != (1, 2)
    assert kinds["Nothing"]() == kinds["Nothing"]()
    assert kinds["Nothing"]() != kinds["Spoken"]("")


@pytest.mark.parametrize("declare", [_copied, _standard], ids=["record", "dataclass"])
@pytest.mark.parametrize(
    ("arguments", "named"),
    [((), {}), ((), {"y": 1}), ((1, 2, "", {}, True), {}), ((1,), {"x": 1}), ((1,), {"z": 1}), ((), {"z": 1})],
)
def test_wrong_arguments_are_refused(
    declare: Callable[[type], Any], arguments: tuple[object, ...], named: dict[str, int]
) -> None:
    point = declare(Point)
    for _ in range(2):  # the first instantiation takes a different path
        with pytest.raises(TypeError, match="argument"):
            point(*arguments, **named)
        point(1)


@pytest.mark.parametrize("kinds", [RECORDS, STANDARD], ids=["record", "dataclass"])
def test_record_is_immutable(kinds: dict[str, Any]) -> None:
    point = kinds["Point"](1)
    with pytest.raises(FrozenInstanceError, match="cannot assign to field 'x'"):
        point.x = 2
    with pytest.raises(FrozenInstanceError, match="cannot delete field 'x'"):
        del point.x
    assert point.x == 1
    assert not hasattr(point, "__dict__")


def test_each_object_has_its_own_default() -> None:
    first, second = RECORDS["Point"](1), RECORDS["Point"](1)
    first.seen["a"] = 1
    assert second.seen == {}


def test_record_supports_match_copy_and_pickle() -> None:
    pair = Pair(1, [2])
    match pair:
        case Pair(left, right):
            assert (left, right) == (1, [2])
        case _:
            pytest.fail("no match")
    deep = copy.deepcopy(pair)
    assert deep == pickle.loads(pickle.dumps(pair)) == copy.copy(pair) == pair
    assert deep.right is not pair.right


@pytest.mark.parametrize("kinds", [RECORDS, STANDARD], ids=["record", "dataclass"])
def test_post_init_can_reject_a_value(kinds: dict[str, Any]) -> None:
    with pytest.raises(ValueError, match="-1 is not positive"):
        kinds["Positive"](-1)
    with pytest.raises(ValueError, match="0 is not positive"):
        replace(kinds["Positive"](), number=0)


def test_cached_property_is_computed_once() -> None:
    class Circle:
        radius: int

        @cached_property
        def places(self) -> list[int]:
            return [self.radius]

    circle = _copied(Circle)(2)
    assert circle.places is circle.places == [2]
    with pytest.raises(FrozenInstanceError):
        circle.radius = 3


def test_mutable_record_is_assignable_and_unhashable() -> None:
    made = mutable(type("Notes", (), dict(vars(Point))))
    notes, other = made(1), made(2)
    assert notes != other
    notes.x, notes.remark = 2, "here"
    assert notes == other
    assert copy.deepcopy(notes) == notes
    assert repr(notes) == repr(other)
    with pytest.raises(TypeError, match="unhashable"):
        hash(notes)
    with pytest.raises(AttributeError):
        notes.z = 1


def test_record_inherits_fields() -> None:
    below = record(type("Below", (), {"__annotations__": {"left": int}, "left": 1}))
    above = record(type("Above", (below,), {"__annotations__": {"right": int}, "right": 2}))
    assert [field.name for field in fields(above(right=3))] == ["left", "right"]
    assert (above(5).left, above().right) == (5, 2)
    assert above() == above(1, 2) != above(1, 3)


def test_subclass_keeps_its_own_methods() -> None:
    class Diagonal(_copied(Point)):
        def __init__(self, at):
            super().__init__(at, at)

        def __eq__(self, other):
            return self.x == other

        __hash__ = None

    points = [Diagonal(at) for at in range(3 * _FEW_INSTANCES)]
    assert points == [point.y for point in points] == list(range(3 * _FEW_INSTANCES))


def test_signature_names_the_fields_before_the_first_instance() -> None:
    point = _copied(Point)
    assert list(signature(point).parameters) == list(signature(STANDARD["Point"]).parameters)
    assert point(1) == point(1)
