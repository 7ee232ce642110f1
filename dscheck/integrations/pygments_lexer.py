"""The entry point of the Pygments lexer."""

from dscheck.editors.pygments_lexer import SpecLexer

__all__ = ["SpecLexer"]
