"""The observable actions of a run, kept to find the place where a repetition diverges from it."""

import sys

from dscheck.testing.asyncio_simulation.isolation import with_user_frames

Entry = tuple[str, str, object]  # who did what, with which value
_END: Entry = ("the run", "ended", "")
_CONTEXT = 60  # characters on each side of a difference


class Journal:
    """Compares each action with that of an earlier run while it happens, so that the stack still shows the place.

    Attributes:
        position: describes the step that is being executed.
        divergence: describes the first difference; None if there is none so far.
    """

    def __init__(self, expected: list[Entry] | None) -> None:
        self.entries: list[Entry] = []
        self.position: tuple[int, tuple[str, str], float] | None = None
        self.divergence: str | None = None
        self._expected = expected

    def add(self, subject: str, verb: str, value: object) -> bool:
        """Note an action. Return whether it is the first that differs."""
        entry = (subject, verb, value)
        self.entries.append(entry)
        if self._expected is None:
            return False
        earlier = self._expected[len(self.entries) - 1]
        if entry == earlier:
            return False
        self._expected = None
        self.divergence = with_user_frames(self._describe(earlier, entry), sys._getframe())
        return True

    def close(self) -> list[Entry]:
        """Note the end of the run, and return all its actions."""
        self.add(*_END)
        self._expected = None
        return self.entries.copy()

    def _describe(self, earlier: Entry, later: Entry) -> str:
        texts = [f"{subject} {verb} {value}".rstrip() for subject, verb, value in (earlier, later)]
        differences = (index for index, (a, b) in enumerate(zip(*texts, strict=False)) if a != b)
        common = next(differences, min(map(len, texts)))
        first, second = (_excerpt(text, common) for text in texts)
        place = "before the first step"
        if self.position is not None:
            number, choice, now = self.position
            place = f"in step {number:,} ({' '.join(choice).strip()}), at {now:g} s of virtual time"
        return f"they diverged {place}:\n  first:  {first}\n  second: {second}"


def _excerpt(text: str, index: int) -> str:
    head = text[:index] if index <= 2 * _CONTEXT else f"{text[:_CONTEXT]} … {text[index - _CONTEXT : index]}"
    return head + text[index : index + _CONTEXT] + (" …" if len(text) > index + _CONTEXT else "")
