"""Offers a new command to each server of raft.py, five times a second."""

import itertools
import time
from pathlib import Path

for number in itertools.count():
    for stdin in Path("..").glob("*/stdin"):
        stdin.write_text(f"c{number}\n")
    time.sleep(0.2)
