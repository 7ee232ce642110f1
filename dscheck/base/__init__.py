"""Small shared modules: value types, source text, diagnostics, options, limits and the z3 session."""
