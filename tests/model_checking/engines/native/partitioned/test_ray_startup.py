"""Every way of starting a head disables the cloud metadata probe. A stand-in replaces Ray, so nothing is started."""

import os
import sys
from types import SimpleNamespace

import pytest

from dscheck.model_checking.engines.native.partitioned.ray_startup import connect


@pytest.fixture
def events(monkeypatch):
    """Install a stand-in that resolves addresses as `ray.init` does, and return the list of what it did."""
    events = []

    class Node:
        def start_api_server(self):
            events.append("probe")

    def init(address, **options):
        if address == "auto":
            address = os.environ.get("RAY_ADDRESS") or address
        events.append("head" if address == "local" else "connection")
        if address == "local":
            Node().start_api_server()
            events.extend(["probe"] * (options.get("resources") != {"TPU": 0}))

    private = SimpleNamespace(worker=SimpleNamespace(), node=SimpleNamespace(Node=Node))
    ray = SimpleNamespace(init=init, is_initialized=lambda: False, _private=private)
    for name, module in {"ray": ray, "ray._private": private, "ray._private.node": private.node}.items():
        monkeypatch.setitem(sys.modules, name, module)
    monkeypatch.setattr(os, "environ", {})
    return events


@pytest.mark.parametrize(
    ("address", "variable", "expected"),
    [("local:2", "", "head"), ("auto", "local", "head"), ("auto", "", "connection")],
)
def test_no_head_starts_with_the_probe(events, address, variable, expected):
    os.environ["RAY_ADDRESS"] = variable
    assert connect(address)
    assert events == [expected]
