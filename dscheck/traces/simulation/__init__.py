"""Generates traces from a spec, by random runs or from a given run."""
