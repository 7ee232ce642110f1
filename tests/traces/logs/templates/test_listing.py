"""The templates that are listed for whole lines, with their preambles."""

import json
from pathlib import Path

import pytest

from dscheck.language.rules.templates import template_of
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.templates.listing import listing
from tests.support.rule_logs import verified

TIME = "2025-04-02 08:00:01,123"
SYSLOG = "Apr  2 08:00:01 db1 shop[12]:"


def listed(folder: Path, lines: list[str]) -> dict[str, int]:
    (folder / "app.log").write_text("\n".join(lines) + "\n", "utf-8")
    return {kind.template: kind.count for kind in listing([str(folder / "app.log")], None, ReadOptions())}


@pytest.mark.second_tier
@pytest.mark.parametrize("value", ["order-17", "ORD17", "17", "9f30c2aa-17"])
@pytest.mark.parametrize(
    "preamble",
    ["{} INFO [{}] shop.pay -", "{} [INFO] [{}] -", "{} [pool-1-thread-2] [{}] INFO a.Shop -", "[{}] [cart: {}] INFO"],
)
def test_id_in_brackets_can_be_captured(tmp_path: Path, preamble: str, value: str) -> None:
    line = f"{preamble.format(TIME, value)} payment accepted"
    (template,) = listed(tmp_path, [line])
    assert template_of("", template.replace("{_}", "{id}"), 0).exact.search(line).groupdict() == {"id": value}


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([f"{TIME} INFO [{name}] a.Shop - cart saved" for name in ("main", "Thread-7")], {"cart saved": 2}),
        ([f"{TIME} INFO [{name}] a.Shop - cart saved" for name in ("-", "r7")], {"[{_}] ... cart saved": 2}),
        ([f"{TIME} INFO {name}a.Shop - cart saved" for name in ("", "[7] ")], {"cart saved": 2}),
        ([f"{SYSLOG} {name}: no route" for name in ("send", "bind")], {"send: no route": 1, "bind: no route": 1}),
        ([f"{TIME} INFO pool resized from=1, to=2"], {"pool resized from={_}, to={_}": 1}),
        ([f"{TIME} INFO pool resized to=2{rest}" for rest in ("", " by=ann")], {"pool resized": 2}),
    ],
)
def test_templates_match_the_lines_that_they_count(tmp_path: Path, lines: list[str], expected: dict[str, int]) -> None:
    assert listed(tmp_path, lines) == expected
    for template, count in expected.items():
        assert verified(tmp_path, f'event e = "{template}"\nrule all_found: len(e) == {count}', " ; ".join(lines)).ok


@pytest.mark.parametrize("label", ["pod", "k8s_pod_name"])
def test_equal_lines_of_an_export_keep_their_own_labels(tmp_path: Path, label: str) -> None:
    streams = [
        {"stream": labels, "values": [[f"174358080{second}000000000", "job 7 done"]]}
        for second, labels in enumerate([{label: "a"}, {label: "b"}, {label: "a", "queue": "slow"}])
    ]
    path = tmp_path / "loki.json"
    path.write_text(json.dumps({"status": "success", "data": {"resultType": "streams", "result": streams}}), "utf-8")
    (kind,) = listing([str(path)], None, ReadOptions())
    assert (kind.count, kind.fields) == (3, (label, "queue"))


def test_keys_that_differ_only_in_digits_are_all_listed(tmp_path: Path) -> None:
    path = tmp_path / "app.log"
    path.write_text("".join(f"{TIME} INFO disks checked disk{number}=ok\n" for number in (1, 2)), "utf-8")
    (kind,) = listing([str(path)], None, ReadOptions())
    assert kind.fields == ("disk1", "disk2")
