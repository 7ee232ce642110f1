"""The questions that the lowering leaves open because an exact formula would be too large.

No verdict may rest on a guess. The lowering takes one answer, and `Configuration.takes_other_answer` selects the
opposite one, so that `pipeline.both_ways` can compare the two.
"""

from typing import Literal as OneOf

from dscheck.base.property_kinds import KINDS, Claim
from dscheck.base.record import record


@record
class Doubt:
    """An open question.

    Attributes:
        question: A clause to follow "whether", such as "`poll` in line 9 sends a persistent message".
        remedy: How to change the spec so that the question is answered.
        affects: The properties that may depend on the answer. `progress` means deadlock and all but safety.
        has_other_answer: Whether the opposite answer can be lowered.
    """

    question: str
    remedy: str
    affects: OneOf["deadlock", "progress", "all"]
    has_other_answer: bool = True

    @property
    def assumption(self) -> str:
        """The text for results that are not decided both ways, such as those of random runs."""
        return f"nothing depends on whether {self.question}"

    def may_decide(self, kind: str) -> bool:
        """Return whether a property of this kind may depend on the answer."""
        if kind == "deadlock" or self.affects == "all":
            return True
        return self.affects == "progress" and KINDS[kind].claim in {Claim.LIVENESS, Claim.QUANTITY}
