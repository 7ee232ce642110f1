"""Runs a shell command as a worker would, but without a private network, and prints what the timekeeper has done."""

import json
import subprocess
import sys

from dscheck.fault_injection import preloading
from dscheck.fault_injection.idle_time import run_clock
from dscheck.fault_injection.idle_time.timekeeper import Timekeeper
from dscheck.host.linux import adopt_orphans

preloading.leave_out_worker_library()
timekeeper = Timekeeper()
adopt_orphans()
timekeeper.start()
results = []
for command in sys.argv[1:]:
    before = run_clock.skipped_seconds()
    done = subprocess.run(command, shell=True, stdout=subprocess.PIPE, text=True, check=False)
    skipped = run_clock.skipped_seconds() - before
    results.append([done.returncode, done.stdout.splitlines(), skipped, timekeeper.obstacle])
timekeeper.close()
print(json.dumps(results))
