"""A simulation can be stopped, stepped and continued in a debugger."""

import json
import subprocess
import sys
from itertools import count
from types import SimpleNamespace

import pytest

from dscheck.testing.asyncio_simulation.stand_ins.debuggers import debugger_replacements

PROGRAM = """import asyncio, sys, time, dscheck

def work(seconds):
    seconds += 1
    return seconds

async def main(node):
    start = time.monotonic()
    seconds = work(1)
    await asyncio.sleep(seconds)
    print("slept")
    await asyncio.to_thread(work, 5)
    assert round(time.monotonic() - start, 3) == 2

dscheck.assert_explored(lambda world: world.node("a", main), samples=0, bound=0)
print("passed")
"""


def debug(script, breakpoints, commands):
    """Act as an editor that answers each stop with the next command. Return the lines of the stops, and the output."""
    lines = []
    output = ""
    numbers = count(1)
    commands = iter(commands)
    words = [sys.executable, "-m", "debugpy.adapter"]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as adapter:

        def send(command, **arguments):
            body = json.dumps({"seq": next(numbers), "type": "request", "command": command, "arguments": arguments})
            adapter.stdin.write(f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
            adapter.stdin.flush()

        send("initialize", adapterID="test", pathFormat="path", linesStartAt1=True, columnsStartAt1=True)
        send("launch", program=str(script), rules=[{"module": "dscheck", "include": False}])
        while header := adapter.stdout.readline():
            adapter.stdout.readline()
            message = json.loads(adapter.stdout.read(int(header.split()[1])))
            assert message.get("success", True), message
            match message.get("event") or message["command"]:
                case "initialized":
                    send("setBreakpoints", source={"path": str(script)}, breakpoints=breakpoints)
                    send("configurationDone")
                case "stopped":
                    thread = message["body"]["threadId"]
                    send("stackTrace", threadId=thread)
                case "stackTrace":
                    lines.append(message["body"]["stackFrames"][0]["line"])
                    send("evaluate", expression="time.time()", frameId=message["body"]["stackFrames"][0]["id"])
                case "evaluate":
                    send(next(commands, "continue"), threadId=thread)
                case "output":
                    output += message["body"]["output"]
                case "terminated":
                    break
    return lines, output


@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "breakpoints", "commands", "expected"),
    [
        (PROGRAM, [{"line": 8}], ["next", "stepIn", "stepOut", "next", "next"], [8, 9, 4, 9, 10, 11]),
        (
            PROGRAM,
            [{"line": 4, "condition": "seconds == 5"}, {"line": 10, "logMessage": "{seconds}"}],
            ["next"],
            [4, 5],
        ),
        (PROGRAM.replace('print("slept")', "breakpoint()"), [], [], [12]),
    ],
    ids=["steps", "job and logpoint", "call of breakpoint"],
)
def test_a_run_passes_under_debugpy(tmp_path, program, breakpoints, commands, expected):
    pytest.importorskip("debugpy")
    script = tmp_path / "program.py"
    script.write_text(program, "utf-8")
    lines, output = debug(script, breakpoints, commands)
    assert "passed" in output, output
    assert lines[: len(expected)] == expected


@pytest.mark.second_tier
def test_a_run_passes_under_pdb(tmp_path):
    script = tmp_path / "program.py"
    script.write_text(PROGRAM.replace("start = ", "breakpoint(); start = "), "utf-8")
    commands = "next\ncontinue\n" * 5
    result = subprocess.run([sys.executable, script], input=commands, capture_output=True, text=True, check=True)
    assert "(Pdb)" in result.stdout


@pytest.mark.parametrize("module", [None, SimpleNamespace(), SimpleNamespace(PyDB=object)])
def test_a_debugger_without_the_known_methods_is_left_alone(monkeypatch, module):
    monkeypatch.setitem(sys.modules, "pydevd", module)
    monkeypatch.setitem(sys.modules, "_pydevd_bundle.pydevd_comm", None)
    assert not list(debugger_replacements())
