"""The line that counts the events of a violated or undecided rule, such as `violated for 2 of 9 wins`."""

VIOLATED_SUMMARY = "violated"
UNDECIDED_SUMMARY = "undecided"


def is_rule_summary(line: str) -> bool:
    """Return whether a line of a reason is such a summary. Each is built from one of the two constants."""
    return line.startswith((VIOLATED_SUMMARY, UNDECIDED_SUMMARY))
