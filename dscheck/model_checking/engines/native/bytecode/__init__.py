"""Translation of a transition system to the bytecode that the C runtime interprets."""
