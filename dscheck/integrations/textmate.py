"""Prints the TextMate grammar: `python -m dscheck.integrations.textmate`."""

import sys

from dscheck.editors.textmate import grammar_text

if __name__ == "__main__":
    sys.stdout.write(grammar_text())
