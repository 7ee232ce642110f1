"""Lines share a shape only if they differ in nothing but numbers and ids."""

import random
import re

import pytest

from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.shapes import shapes_in


def shapes_of(lines):
    return list(shapes_in(LineBlock("".join(f"{line}\n" for line in lines).encode(), 1, len(lines)), 1))


@pytest.mark.parametrize(
    ("one", "other", "are_alike"),
    [
        ("10:00:01.050 n0 took 12 ms", "23:59:48.950 n7 took 30 ms", True),
        ("id=3f2a9c1b r=req7f3a9c01", "id=a1b2c3d4 r=req00a1b2c3", True),
        ("=8f2c1a9b-1234-4abc-9def-0123456789ab", "=af2c1a90-bbbb-4000-9d0f-cccccccccccc", True),
        ("took 12 ms", "took 120 ms", False),
        ('{"n":17}', '{"n":07}', False),
        ("[1,17]", "[1,07]", False),
        ("lock=1.5", "lock=1.0", False),
        ('{"n":12e345}', '{"n":12a345}', False),
        ("node12345678", "noce12345678", False),
        ("facade", "decade", False),
        ("a1b2c3 | ready", "1a2b3c | ready", False),
    ],
)
def test_shapes_of_two_lines(one, other, are_alike):
    assert (len(shapes_of([one, other])) == 1) == are_alike


def test_shapes_of_random_lines_lose_nothing():
    chance = random.Random(1)
    pieces = ["0", "7", "a", "e", "z", "-", ":", " ", "é", "3f2a9c1b", "8f2c1a9b-1234-4abc-9def-0123456789a"]
    lines = ["".join(chance.choices(pieces, k=chance.randrange(1, 6))) for _ in range(3000)]
    found = {}
    for shape in shapes_of(lines):
        pattern = re.sub(b"[\xfd-\xff]", b"[0-9a-f]", re.escape(shape.masked))
        for index, row in zip(shape.indices.tolist(), shape.matrix, strict=True):
            assert re.fullmatch(pattern, row.tobytes())
            found[index] = row.tobytes().decode()
    assert found == dict(enumerate(lines))
