"""How long does a proof for every size take to be found, and to be confirmed from its certificate?

    python bench/every_size.py [--keep] [SPEC …]

`--keep` puts the new certificates in the place of those in `specs/`.
"""

import json
import re
import shutil
import sys
import tempfile
import time
from pathlib import Path

from dscheck.cli.commands import run

SPECS = Path(__file__).resolve().parents[1] / "specs"


def seconds(spec: Path, *more: str) -> float:
    """CPU seconds for its proofs; the searches of small instances are part of them."""
    checks = re.findall(r"^check (\w+): .*= every.* holds$", spec.read_text("utf-8"), re.MULTILINE)
    begun = time.process_time()
    if run(["check", str(spec), *more, "-o", str(spec.with_suffix(".txt")), *(f"--check={each}" for each in checks)]):
        sys.exit(spec.with_suffix(".txt").read_text("utf-8"))
    return time.process_time() - begun


def main(names: list[str], *, keep: bool) -> None:
    """Print a row for each spec, or for all that have a certificate."""
    print("| spec | clauses | found | confirmed | ratio |\n|---|--:|--:|--:|--:|")
    for name in names or sorted(each.name.partition(".")[0] for each in SPECS.glob("*.proofs.json")):
        with tempfile.TemporaryDirectory() as folder:
            spec = Path(shutil.copy(SPECS / f"{name}.dsc", folder))
            found, confirmed = seconds(spec, "--certify"), seconds(spec)
            clauses = json.loads(spec.with_suffix(".proofs.json").read_text("utf-8"))["never together"]["all"]
            print(
                f"| `{name}` | {len(clauses)} | {found:.1f} | {confirmed:.1f} | {found / confirmed:.0f} |", flush=True
            )
            if keep:
                shutil.copy(spec.with_suffix(".proofs.json"), SPECS)


if __name__ == "__main__":
    main([each for each in sys.argv[1:] if each != "--keep"], keep="--keep" in sys.argv)
