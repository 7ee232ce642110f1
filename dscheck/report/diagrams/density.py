"""The horizontal measures of a space-time diagram, in a roomy and a narrow variant."""

from dscheck.base.record import record


@record
class Density:
    """Horizontal measures in pixels.

    Attributes:
        min_gap: the minimum distance between two lanes.
        event_width: the width at which an event's label wraps.
        message_width: the width at which a message's label wraps.
        message_margin: the space that a message's label leaves for its arrow, between adjacent lanes.
        aside: the horizontal extent of a stub.
        stacks_receivers: whether the label of a stub has its receiver on a separate line.
    """

    min_gap: float
    event_width: float
    message_width: float
    message_margin: float
    aside: float
    stacks_receivers: bool


ROOMY = Density(150, 200, 190, 56, 44, stacks_receivers=False)
NARROW = Density(100, 125, 150, 30, 22, stacks_receivers=True)
MAX_ROOMY_WIDTH = 860  # Wider diagrams use the narrow measures, so that they stay legible when scaled to a page.
