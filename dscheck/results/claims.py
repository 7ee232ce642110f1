"""Constructors for the results of schedules and timing blocks, and of their individual claims."""

from collections.abc import Sequence
from typing import Any

from dscheck.base.source import SourceFile, Span
from dscheck.results.verdict import BlockKind, BlockResult, ClaimKind, ClaimResult, Outcome

_OUTCOMES = {True: Outcome.HOLDS, False: Outcome.VIOLATED, None: Outcome.UNKNOWN}


def claim_of(
    source: SourceFile, span: Span, kind: ClaimKind, met: bool | None, *, name: str = "", text: str = "", **fields: Any
) -> ClaimResult:
    """Build the result of one claim.

    Args:
        source: the spec.
        span: the location of the claim.
        kind: the kind of statement.
        met: whether the expectation is met; None if unknown.
        name: the name of a query.
        text: text to display instead of the source line.
        fields: other fields of `ClaimResult`.
    """
    return ClaimResult(kind, name, text or source.words(span), source.line_of(span), _OUTCOMES[met], met, **fields)


def block_of(name: str, kind: BlockKind, claims: Sequence[ClaimResult], **fields: Any) -> BlockResult:
    """Build the result of a block, which is met if all its claims are.

    The reason comes from a failed claim, or else from an unknown one. `fields` are passed on to `BlockResult`.
    """
    worst = min(
        claims, key=lambda claim: (claim.met is not False, claim.met is not None, claim.kind != "solve"), default=None
    )
    met = worst is None or worst.met
    reason = ""
    if worst is not None and not met:
        line = "" if worst.kind == "given" else f"`{worst.text}`"  # A `given` claim concerns the whole block.
        reason = ": ".join(filter(None, (line, worst.note)))
    return BlockResult(name, kind, _OUTCOMES[met], met, reason, tuple(claims), **fields)
