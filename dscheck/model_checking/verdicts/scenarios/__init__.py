"""Scenarios: runs that the user writes down step by step. Start reading at `replay.check_scenario`."""
