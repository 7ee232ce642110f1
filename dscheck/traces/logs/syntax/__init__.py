"""What the readers of all formats share: sources, options, and the syntax of lines, fields, clocks and times."""
