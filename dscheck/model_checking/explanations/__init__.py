"""Explanations of violations in the names of the spec: causes, disabled steps, lassos, traps and shorter runs."""
