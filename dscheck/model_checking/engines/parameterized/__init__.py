"""Parameterized verification: proofs that the invariants of a spec hold for every number of processes.

The spec is translated to first-order logic, in which a process set is an uninterpreted sort (an *open* sort).
`vocabulary` declares the symbols; `values`, `counting` and `expressions` translate expressions; `updates`,
`network` and `statements` translate bodies; and `steps` builds the transition relation. `obligations` then checks
with z3 that a set of clauses over `atoms` makes the invariants inductive.

Soundness depends on these modules only. The `inference` package proposes the clauses and is not trusted.

The translation over-approximates the spec, so a proof that depends on one of these details is unknown:

- `network` abstracts the number and the order of messages in flight.
- An enabled fault can occur any number of times. `down up to F` is respected. With an unbounded `F`, `crash up to F`
  limits how many processes are down simultaneously.
- A timer with an `after` clause waits for messages that no guard can block. Other timers fire at any time, and
  `assume` is ignored.
- A quorum threshold below 1 fails whatever the guard.
- A Lamport clock may advance to any later timestamp.
- A queue of processes has its members and its head, but the rest has no order.
- The sizes of at most two sets are related at a time, or a sum of two sizes to a third.
- `quiet` does not imply that a message was delivered if it is persistent or may be duplicated, if links can fail, if
  channels have a capacity, or if its handler uses `defer`. Nor does it always exclude a possible futile retry.
"""
