"""Mapping files, which translate the records of a log to events, and the named mappings in `systems/`."""
