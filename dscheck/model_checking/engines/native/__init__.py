"""The native engine: compiles a transition system to bytecode and searches it in the multithreaded C runtime.

Start reading at `explore`. The compact store, the disk and a cluster share the one search in `partitioned`.

Liveness is checked while the graph grows. `liveness` decides when, by counts and never by time, so that results are
repeatable. Under symmetry each edge records its permutation, and runtime/c/graph/threads.c follows the fairness
obligations through them.
"""
