"""Probabilistic model checking: extreme reachability probabilities and expected costs, over fair schedulers."""
