"""Whether the command has its process to itself. A program that calls it, such as a test runner, may have threads."""

is_own = False  # Set by the entry point. Only then are workers forked.
