"""Recorded names match enum values in any case, unless they have another meaning."""

from enum import Enum, IntEnum

import pytest

from dscheck.conformance.typed_values import TypedValues
from dscheck.model_checking.model import domains

STATUS = domains.Enum(("sold", "Nil", "some", "ok", "OK"))


@pytest.mark.parametrize(
    ("recorded", "expected"),
    [
        *((name, ("sold",)) for name in ("SOLD", ":sold", ":Sold", "Sold(1)", {"tag": "Sold"}, {"Sold": None})),
        (Enum("Status", "SOLD").SOLD, ("sold",)),
        (IntEnum("Status", "SOLD").SOLD, ("sold",)),
        ("OK", ("OK",)),
        ("Ok", ()),
        ("SOLD_OUT", ()),
        ("nil", (None,)),
        ("Nil", ("Nil",)),
        ("Some(SOLD)", ("sold",)),
    ],
)
def test_a_name_matches_at_most_one_value(recorded, expected):
    domain = domains.Optional(STATUS)
    typed = TypedValues(None)
    assert tuple(value for value in domains.members(domain) if typed.agrees(recorded, value, domain)) == expected
    assert typed.values(recorded, domain) == expected
