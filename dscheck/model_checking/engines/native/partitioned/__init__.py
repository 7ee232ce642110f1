"""Hash-partitioned search for large state spaces: in the compact store, on disk or on a cluster."""
