"""Runs the trace checks. Start at `verification`, which lists the steps at which a verdict can change."""
