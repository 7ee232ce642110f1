"""A fixture that runs the explorer's server."""

import threading

import pytest

from dscheck.base.options import Limits
from dscheck.explorer.server import ExplorerServer


@pytest.fixture
def spec(lock_spec):
    return lock_spec


@pytest.fixture
def server(spec):
    with ExplorerServer(spec, Limits(max_states=10_000)) as made:
        thread = threading.Thread(target=made.serve_forever, args=(0.01,))
        thread.start()
        yield made
        made.shutdown()
        thread.join()
