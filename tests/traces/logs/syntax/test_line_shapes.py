"""Lines share a shape only if they differ in nothing but numbers and ids, or in free text that was cut out."""

import random
import re

import pytest

from dscheck.traces.logs.meaning.slot_trials import SLOT
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.shapes import shapes_in


def shapes_of(lines, **options):
    return list(shapes_in(LineBlock("".join(f"{line}\n" for line in lines).encode(), 1, len(lines)), 1, **options))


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


@pytest.mark.parametrize(
    ("one", "other", "are_alike"),
    [
        ("10:00:01 INFO job 7 is done user=bob", "10:00:02 INFO lease has expired user=alice", True),
        ('{"msg": "job done", "took": 7}', '{"msg": "lease has expired", "took": 1250.5}', True),
        ("job done (id 7f) for 'bob'", "user left (no reason) for 'x'", True),
        ("INFO job done", "WARN job done", False),
        ("job done user=bob", "job done name=bob", False),
        ("job done leader=bob", "job done leader=None", False),
        ('{"ts": 12}', '{"ts": 1773482401}', False),
        ('{"ok": true}', '{"ok": false}', False),
        ("job done at noon", "job done at 12:00", False),
    ],
)
def test_shapes_of_two_lines_without_their_free_text(one, other, are_alike):
    assert (len(shapes_of([one, other], cuts_free_text=True)) == 1) == are_alike


def random_lines():
    chance = random.Random(1)
    pieces = [
        *["0", "7", "a", "job", "None", "-", ":", "=", "é", "\\", "{", '"', "'", "[", ".", "\u2028", "\x00"],
        " ",
        " ",
        "job " * 70,
        "a=1 " * 70,
    ]
    return ["".join(chance.choices(pieces, k=chance.randrange(1, 9))) for _ in range(2000)]


def test_free_text_of_random_lines_can_be_put_back():
    lines = random_lines()
    shapes = shapes_of(lines, cuts_free_text=True)
    shapes += [narrower for shape in shapes for narrower in shape.with_next_words([0, 2], 1)]
    for shape in shapes:
        slots = [slot.start() for slot in SLOT.finditer(shape.masked)]
        expected = "".join(lines[index] for index in shape.indices)
        assert shape.free_text.filled(shape.matrix, slots, shape.indices).decode() == expected
    assert len(shapes) > 1000
