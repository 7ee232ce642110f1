"""The language server (LSP) for specs."""
