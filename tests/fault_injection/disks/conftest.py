"""Settings of the tracers that these tests start."""

import pytest


@pytest.fixture(autouse=True)
def _kernel_never_syncs_spontaneously(monkeypatch):
    """Keep a slow machine from making data durable by itself. This reaches the tracers that the test forks."""
    pytest.importorskip("fcntl")
    for constant in ("COMMIT_SECONDS", "WRITEBACK_SECONDS"):
        monkeypatch.setattr(f"dscheck.fault_injection.disks.folders.{constant}", 3600)
