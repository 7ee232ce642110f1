"""Reads and validates a run file, with the overrides of `--set`. Begin at `read_config` in `reading`."""
