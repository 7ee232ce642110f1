"""The syntax of service logs: envelopes, preambles and `key=value` pairs."""
