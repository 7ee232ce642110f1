"""Consistency of histories of operations: sequential models, linearizability and transaction isolation."""
