"""A template that begins with its entry compares the message from its start, whatever precedes the message."""

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import only_first

LAYOUTS = [
    "2026-03-01 10:00:{time} INFO [{node}] {message}",
    "2026-03-01 10:00:{time} - {node} - INFO - {message}",
    "2026-03-01 10:00:{time} INFO node={node} {message}",
    "Mar  1 10:00:00 {node} app[4101]: {message}",
    '{{"time": "2026-03-01T10:00:{time}Z", "node": "{node}", "msg": "{message}"}}',
]
# The start of the template, and the exit codes for equal commands and for different ones.
STARTS = [("{entry...}", [0, 1]), ("{entry}", [0, 3]), ("... {entry}", [0, 0])]


def exit_codes(folder, layout, start, entries=2, **options):
    """Verify two replicas that agree, and two that differ only in the key of their last command."""
    codes = []
    for last_key in "xy":
        steps = [(index, node, "x") for index in range(1, entries + 1) for node in ("n1", "n2")]
        steps[-1] = (entries, "n2", last_key)
        lines = (
            layout.format(time=f"01.{at:06}", node=node, message=f"SET {key} {index} committed at index {index}")
            for at, (index, node, key) in enumerate(steps)
        )
        (log := folder / f"{last_key}.log").write_text("\n".join(lines) + "\n")
        codes.append(
            dscheck.verify(log, words={f"{start} committed at index {{index}}": "apply"}, **options).exit_code()
        )
    return codes


@pytest.mark.parametrize("layout", only_first(LAYOUTS))
@pytest.mark.parametrize(("start", "codes"), STARTS)
def test_only_the_message_counts(start, codes, layout, tmp_path):
    assert exit_codes(tmp_path, layout, start) == codes


@pytest.mark.parametrize(("start", "codes"), STARTS)
def test_word_beside_a_rule_file(start, codes, tmp_path):
    (rules := tmp_path / "rules.dsc").write_text('rule calm: forall e in events: e.level != "ERROR"\n')
    assert exit_codes(tmp_path, LAYOUTS[0], start, rules=rules) == codes


@pytest.mark.second_tier
@pytest.mark.parametrize(("start", "codes"), STARTS)
def test_long_log_is_read_alike(start, codes, tmp_path):
    assert exit_codes(tmp_path, LAYOUTS[0], start, entries=1500) == codes


@pytest.mark.parametrize("template", ["{entry...}", "{entry...} {index} done", "{lock...} is taken"])
def test_phrase_without_a_clear_end_or_start_is_refused(template, tmp_path):
    (log := tmp_path / "run.log").write_text("SET x 1 done\n")
    with pytest.raises(dscheck.WrongQuestion):
        dscheck.verify(log, words={template: "apply"})
