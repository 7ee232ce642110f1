"""Rule files: templates that find events in a log, and formulas over those events."""
