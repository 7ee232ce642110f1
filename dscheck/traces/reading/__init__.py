"""The fast path of the log readers: a prefilter for irrelevant lines, and a plan for each shape of the others."""
