"""A log that is read with the user's mapping file gets the guesses that the same facts get as dscheck's own fields."""

import re
import shlex

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy

ROLES, SENDS, MODES = "node role term worker", "node kind lc job", "node lock hold mode"
# The keys, of which the mapping lacks the last; the values of each line; the exit codes by mapping and by own fields.
LOGS = {
    "two workers lead one term": (ROLES, "a follower 1 w1; a leader 2 w2; a leader 2 w1; b follower 2 w1", 3, 3),
    "each worker leads its own term": (ROLES, "a follower 1 w1; a leader 2 w2; a leader 3 w1; b follower 3 w1", 0, 0),
    "leaderships cross": ("node role port", "a leader 1; a leader 2; a follower 1; a follower 2; b leader 1", 3, 3),
    "a key may be the group": ("node role term ring", "a leader 2 x; b leader 2 y; c follower 2 y", 3, 3),
    "the group is not mapped": ("node role term group", "a leader 2 x; b leader 2 y; c follower 2 y", 3, 0),
    "the mode is not mapped": (MODES, "a L true read; b L true read; b L false read; a L false read; c L true w", 3, 0),
    "no mode is shared": (MODES, "a L true write; b L true write; a L false write", 1, 1),
    "the term is not mapped": ("node role term", "a leader 1; a follower 1; b leader 1; b follower 1", 3, 1),
    "the term changes nothing": ("node role term", "a leader 1; a follower 2; b leader 2; b follower 2", 0, 0),
    "no key may be the group": ("node role term ring", "a leader 2 x; b leader 2 x", 1, 1),
    "a key suggests a semaphore": ("node lock hold capacity", "a L true 2; b L true 2; a L false 2", 3, 3),
    "a number shows a missing merge": (SENDS, "a send 1 7; a send 5 8; b recv 2 8; b recv 6 7", 3, 3),
    "a number shows each merge": (SENDS, "a send 1 7; a send 5 8; b recv 6 8; b recv 7 7", 0, 0),
    "an id shows a missing merge": (SENDS, "a send 1 x; a send 5 y; b recv 2 y", 3, 1),
}


def verified(folder, keys, lines, *, is_mapped, **options):
    names = ["ts", *keys.split()]
    if is_mapped:
        (mapping := folder / "run.map").write_text("".join(f"{one} = my_{one}\n" for one in names[:-1]), "utf-8")
        names[:-1] = (f"my_{one}" for one in names[:-1])
        options["mapping"] = mapping
    rows = ((f"2025-03-14T10:00:0{at}.5Z", *line.split()) for at, line in enumerate(lines.split("; ")))
    text = "".join(f"level=info {' '.join(map('{}={}'.format, names, row))}\n" for row in rows)
    (path := folder / "run.log").write_text(text, "utf-8")
    return dscheck.verify(path, **options)


@pytest.mark.parametrize(
    ("keys", "lines", "by_mapping", "by_fields"), one_healthy(LOGS.values(), healthy=0, column=2), ids=LOGS
)
def test_mapping_and_own_fields(tmp_path, keys, lines, by_mapping, by_fields):
    assert verified(tmp_path, keys, lines, is_mapped=True).exit_code() == by_mapping
    assert verified(tmp_path, keys, lines, is_mapped=False).exit_code() == by_fields


@pytest.mark.second_tier
@pytest.mark.parametrize("name", [name for name, row in LOGS.items() if row[2] == 3])
def test_each_printed_statement_gives_a_verdict(tmp_path, name):
    keys, lines, *_ = LOGS[name]
    (result,) = verified(tmp_path, keys, lines, is_mapped=True).traces
    text = " ".join((result.advice, *(finding.reason for finding in result.findings)))
    fields = (shlex.split(pair)[0].split("=", 1) for pair in re.findall(r"--field ('[^']*'|[\w=]+)", text))
    options = [{"fields": dict([pair])} for pair in fields]
    options += [{"assume": [doubt]} for doubt in re.findall(r"--assume ([\w-]+)", text)]
    assert options
    for given in options:
        assert verified(tmp_path, keys, lines, is_mapped=True, **given).exit_code() in (0, 1), given
