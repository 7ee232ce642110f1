"""The rules for version vectors and dotted version vectors."""
