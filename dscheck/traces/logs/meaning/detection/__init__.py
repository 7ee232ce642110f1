"""Recognizes the fields, the node and the system of a log that comes without a mapping file."""
