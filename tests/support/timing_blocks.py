"""Helpers that solve a timing block given as text."""

from collections.abc import Mapping

from dscheck.language import syntax
from dscheck.options import Limits
from dscheck.results.verdict import BlockResult, ClaimResult
from dscheck.source import SourceFile
from dscheck.timing.runner import check_timing
from tests.support.parsing import parse_text


def block_of(lines: str) -> tuple[SourceFile, syntax.Timing]:
    """The block with these lines, which begins on line 3 of its file."""
    body = "".join(f"    {line.strip()}\n" for line in lines.strip().splitlines() if line.strip())
    text = f"protocol Test\n\ntiming block:\n{body}"
    block = next(declaration for declaration in parse_text(text).declarations if isinstance(declaration, syntax.Timing))
    return SourceFile("<text>", text), block


def solve_block(lines: str, *, timeout: float | None = None, constants: Mapping[str, int] | None = None) -> BlockResult:
    """Return the result of the block with these lines."""
    source, block = block_of(lines)
    return check_timing(source, block, constants or {}, Limits(timeout=timeout))


def claim(result: BlockResult, name: str) -> ClaimResult:
    """The claim of the query `name`."""
    return next(claim for claim in result.claims if claim.name == name)


def values(result: BlockResult) -> dict[str, str]:
    """Return the values of the queries, by name."""
    return {claim.name: claim.value for claim in result.claims if claim.kind == "query"}
