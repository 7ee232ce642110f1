"""The report for a log with one seeded error names its line, in at most twenty lines."""

import re
from pathlib import Path

import pytest

import dscheck
from tests.support.fixtures.seeded_logs import LOGS, ROOT


@pytest.mark.second_tier
@pytest.mark.parametrize("name", LOGS)
def test_report_names_the_wrong_line(name, golden, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    log, file = LOGS[name], Path(f"{name}.jsonl")
    file.write_text(log.text(seeded=False), "utf-8")
    assert dscheck.verify(file, checks=[log.check]).ok
    file.write_text(log.text(seeded=True), "utf-8")
    report = dscheck.verify(file, checks=[log.check])
    assert report.exit_code() == 1
    text = re.sub(r",\s+[\d.]+ s$", "", str(report), flags=re.MULTILINE) + "\n"
    golden(f"causes/{name}.txt", text)
    assert str(ROOT) not in text
    assert len(text.splitlines()) <= 20
    assert re.search(rf":{log.line}\b", text)
    if log.change != {"kind": "fail"}:  # that line is wrong only by what a later one reads
        verdict = next(line for line in text.splitlines() if line.startswith("REJECTED"))
        assert verdict.endswith(f"{file}:{log.line}")
