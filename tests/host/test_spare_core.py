"""A spared core is taken from native threads only, and given back."""

import _thread
import os
import queue
import sys
import threading

import pytest

from dscheck.host.spare_core import SpareCore


@pytest.mark.skipif(sys.platform != "linux" or len(os.sched_getaffinity(0)) < 2, reason="needs two cores on Linux")
def test_native_thread_loses_one_core_until_it_is_released():
    allowed = os.sched_getaffinity(0)
    ids, done = queue.SimpleQueue(), threading.Event()
    _thread.start_new_thread(lambda: (ids.put(_thread.get_native_id()), done.wait()), ())
    native = ids.get()
    core = SpareCore()
    try:
        core.clear()
        assert (len(os.sched_getaffinity(native)), os.sched_getaffinity(0)) == (len(allowed) - 1, allowed)
        core.release()
        assert os.sched_getaffinity(native) == allowed
    finally:
        core.release()
        done.set()
