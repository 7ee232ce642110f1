"""The lines that the processes of a run print: their log, what they show so far, and which of them a report quotes."""
