"""Warnings that a property holds for the wrong reason, and the additional searches that find them."""
