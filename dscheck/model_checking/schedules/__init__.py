"""Evaluation of `schedule` and `schedules` blocks: happens-before and logical clocks on space-time diagrams."""
