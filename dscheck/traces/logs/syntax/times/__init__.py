"""Parses timestamps, and puts those of several files on one time axis."""
