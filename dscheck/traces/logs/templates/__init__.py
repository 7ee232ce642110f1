"""Finds the events of a log by the templates of a rule file, and proposes templates. Start reading at `reader`."""
