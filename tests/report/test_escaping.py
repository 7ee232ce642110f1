"""The text of a log survives the formats that other programs parse."""

import json
from xml.etree import ElementTree as ET

import pytest

from dscheck.cli.commands import run


@pytest.fixture
def report_as(tmp_path, capsys):
    (tmp_path / "run.log").write_text("node a calls hooks[1](2) \\[3] now\n", "utf-8")
    rules = 'event call = "node {node} calls"\nrule silent: forall e in call: false\n'
    (tmp_path / "rules.dsc").write_text(rules, "utf-8")

    def render(name):
        run(["verify", str(tmp_path / "run.log"), "--rules", str(tmp_path / "rules.dsc"), "--format", name])
        return capsys.readouterr().out

    return render


def test_junit_message_keeps_its_line_breaks(report_as):
    assert "\n" in ET.fromstring(report_as("junit")).find(".//failure").get("message")


def test_sarif_message_has_no_links(report_as):
    (result,) = json.loads(report_as("sarif"))["runs"][0]["results"]
    assert r"hooks\[1\](2) \\\[3\]" in result["message"]["text"]
