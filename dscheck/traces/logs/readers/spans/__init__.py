"""Reads tracing spans, and converts them to events."""
