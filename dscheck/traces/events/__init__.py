"""The events of a trace, stored as columns, with the values that they record and the operations that they form."""
