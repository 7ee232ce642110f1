"""Consistency of histories of operations: sequential models, linearizability and transaction isolation.

A *history* lists the invocations and completions of the operations of clients. A *model* says what an object does when
its operations happen one at a time. The question is whether some legal order of the operations explains the results:

    p1  write 1   ok
    p2  read      ok 0      invoked after the write had completed

This history is not linearizable for a register, since real time puts the write first. Had the two overlapped, the read
could come first. Had the write timed out, it might take effect at any later time, or never.

The checks that users select are in `traces.checks`, where `histories.prepare` pairs the events and chooses the model.
This package has their algorithms. Read in this order:

    models.object_type      the interface of a model; `models.catalogue` lists the built-in ones
    linearizability         the search for an order of operations, and its polynomial special cases
    isolation               cycles in the dependency graph of transactions; this part is optional
    workloads               Jepsen's checks of sets, queues, counters and the like, which need no search

`drains`, `starting_values` and `versions` serve particular checks, and can be read when one of these needs them.

A change must keep these invariants:

- An operation whose outcome is unknown may have taken effect or not. Both must be allowed for before a rejection.
- States and values are hashable, because the search remembers the states that it has tried.
- A special case gives either the verdict of the general search, or none. The search in Python remains the fallback for
  the one in the C runtime, and its oracle.
- A search that reaches a limit gives an unknown result.
"""
