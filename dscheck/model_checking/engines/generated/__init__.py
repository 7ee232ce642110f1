"""The `reference` engine, which compiles a transition system to Python successor functions."""
