"""The reference semantics of transition systems. Every engine is tested against it."""
