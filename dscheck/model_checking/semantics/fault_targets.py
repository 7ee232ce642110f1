"""Says which of several equal messages a loss or a duplication hits. The note of the step has only its value."""

from dscheck.model_checking.model.system import CHOSEN_COPY, QUEUE_POSITION
from dscheck.model_checking.semantics.step import Transition


def queue_position(fault: Transition) -> int | None:
    """Return the position of the message in a FIFO channel, or None if its channel is unordered."""
    return next((int(binding.value) for binding in fault.bindings if binding.name == QUEUE_POSITION), None)


def chosen_copy(fault: Transition) -> int:
    """Return how many equal messages in an unordered channel are older. It is 0 if the network has no delay."""
    choices = (binding for binding in fault.bindings if binding.name.startswith(f"{CHOSEN_COPY} "))
    return next((int(binding.value) for binding in choices), 0)
