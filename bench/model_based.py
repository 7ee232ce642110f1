"""A model-based test of the manual's box office, with and without `refuses`, beside another installation.

    python bench/model_based.py [--baseline /path/to/other/bin/python] [--runs 3]

Each command starts Python and drives 200 runs of nine steps. Times are the least CPU seconds of the commands.
"""

import argparse
import sys

from peer_models import ROOT
from processes import completed

PROGRAM = """
import sys
import dscheck
from shop_adapter import SPEC, ShopAdapter
ShopAdapter.observe = lambda self: {"Office": vars(self.shop) | {"status": self.shop.status.name.lower()}}
if sys.argv[1] != "with refuses":
    del ShopAdapter.refuses
for _ in range(200):
    dscheck.drive(ShopAdapter(), SPEC, [f"Office {action} (user = ann)" for action in ("hold", "buy", "cancel")] * 3)
"""


def main() -> None:
    """Print a line per variant, with its ratio to the test without `refuses`."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--baseline", help="the `python` of another installation")
    parser.add_argument("--runs", type=int, default=3)
    given = parser.parse_args()
    pythons = {"without refuses": sys.executable, "with refuses": sys.executable}
    if given.baseline:
        pythons["baseline"] = given.baseline
    seconds: dict[str, list[float]] = {name: [] for name in pythons}
    for _ in range(given.runs):
        for name, python in pythons.items():
            seconds[name].append(completed([python, "-c", PROGRAM, name], ROOT / "docs" / "examples").cpu)
    for name, times in seconds.items():
        print(f"{name} | {min(times):.2f} s ({min(times) / min(seconds['without refuses']):.2f}x)")


if __name__ == "__main__":
    main()
