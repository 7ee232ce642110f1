"""Fixtures for tests that compile C: a private cache folder, and faulty compilers."""

import shlex
from pathlib import Path

import pytest


@pytest.fixture
def cache_folder(tmp_path, monkeypatch):
    """The folder in which compiled libraries are kept during the test."""
    monkeypatch.setenv("DSCHECK_CACHE", str(tmp_path / "cache"))
    return tmp_path / "cache" / "native"


@pytest.fixture
def fake_compiler(tmp_path, monkeypatch):
    """`fake_compiler("exit 1")` installs that shell script as the C compiler, and returns its path."""

    def install(script: str, name: str = "fake cc") -> Path:
        program = tmp_path / name
        program.write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o755)
        monkeypatch.setenv("CC", shlex.quote(str(program)))
        return program

    return install
