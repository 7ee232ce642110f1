"""Search engines, state-space reductions, and the strategy that chooses among them."""
