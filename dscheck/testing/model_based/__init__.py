"""Model-based testing: runs an implementation through the steps of its spec and compares their states."""
