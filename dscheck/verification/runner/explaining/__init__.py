"""Adds diagrams, quoted lines, notes and excerpts to the findings of `dscheck verify`."""
