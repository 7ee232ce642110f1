"""Printed commands in a real shell, and the lifetime of child processes."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from dscheck.host.processes import run_dependent
from dscheck.host.terminal import shell_command

pytestmark = pytest.mark.skipif(sys.platform == "win32" or not shutil.which("bash"), reason="needs a POSIX shell")


@pytest.mark.second_tier
@given(st.lists(st.text(st.characters(min_codepoint=1, codec="utf-8")) | st.just("caf\udce9\n'1"), min_size=1))
def test_a_shell_reads_back_the_quoted_words(words):
    command = shell_command(["printf", r"%s\0", *words])
    assert command.isprintable()
    output = subprocess.run(["bash", "-c", command], capture_output=True, check=True).stdout
    assert output.decode(errors="surrogateescape").split("\0")[:-1] == words


def test_a_dependent_program_is_stopped_at_its_deadline():
    with Path(os.devnull).open("wb") as output:
        assert run_dependent(["true"], Path(), output, None)
        assert not run_dependent(["sleep", "600"], Path(), output, 0)


PARENT = """
import sys
from dscheck.host.processes import run_dependent
run_dependent(["sh", "-c", "sleep 1; echo started; sleep 600; true"], ".", sys.stdout, None)
"""


@pytest.mark.slow
def test_a_dependent_program_ends_when_its_parent_is_killed():
    with subprocess.Popen([sys.executable, "-c", PARENT], stdout=subprocess.PIPE) as parent:
        assert parent.stdout.readline() == b"started\n"
        parent.kill()
        assert parent.communicate(timeout=60)[0] == b""  # The pipe stays open while any descendant lives.
