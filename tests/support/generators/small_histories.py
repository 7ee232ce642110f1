"""Hypothesis strategies for short concurrent histories of each built-in model."""

from typing import Any

from hypothesis import strategies as st

from dscheck.traces.events.event import Event, Place, Trace, TraceHeader

VALUE = st.integers(1, 3)
MAYBE = st.none() | VALUE
TEXT = st.sampled_from(["a", "b", "ab"])
TXN_STEP = st.one_of(
    st.tuples(st.sampled_from(["read", "write"]), st.sampled_from("xy"), st.integers(1, 2)),
    st.tuples(st.just("append"), st.sampled_from("yz"), st.integers(1, 2)),
    st.tuples(st.just("read"), st.sampled_from("yz"), st.sampled_from([None, [], [1], [2], [1, 2]])),
).map(list)

# For each object: function, argument, result.
CALLS: dict[str, st.SearchStrategy[tuple[str, Any, Any]]] = {
    "register": st.tuples(st.just("write"), VALUE, st.none()) | st.tuples(st.just("read"), st.none(), MAYBE),
    "cas-register": st.one_of(
        st.tuples(st.just("write"), VALUE, st.none()),
        st.tuples(st.just("read"), st.none(), MAYBE),
        st.tuples(st.just("cas"), st.tuples(VALUE, VALUE).map(list), st.sampled_from([None, True, False])),
    ),
    "kv": st.one_of(
        st.tuples(st.just("put"), TEXT, st.none()),
        st.tuples(st.just("append"), TEXT, st.none()),
        st.tuples(st.just("get"), st.none(), st.sampled_from([None, "", "a", "b", "ab", "ba", "aab", "abb"])),
        st.tuples(st.just("delete"), st.none(), st.sampled_from([None, True, False])),
        st.tuples(st.just("cas"), st.tuples(TEXT, TEXT).map(list), st.none()),
    ),
    "lock": st.tuples(st.sampled_from(["acquire", "release"]), st.none(), st.sampled_from([None, None, False])),
    "owned-lock": st.tuples(st.sampled_from(["acquire", "release"]), st.none(), st.none()),
    "counter": st.one_of(
        st.tuples(st.just("add"), st.integers(-1, 2), MAYBE),
        st.tuples(st.just("read"), st.none(), st.none() | st.integers(0, 3)),
    ),
    "set": st.one_of(
        st.tuples(st.sampled_from(["add", "add", "remove"]), VALUE, st.sampled_from([None, None, True, False])),
        st.tuples(st.just("contains"), VALUE, st.booleans()),
        st.tuples(st.just("read"), st.none(), st.lists(VALUE, max_size=3, unique=True)),
    ),
    "element-set": st.one_of(
        st.tuples(st.sampled_from(["add", "remove"]), VALUE, st.sampled_from([None, True, False])),
        st.tuples(st.just("contains"), VALUE, st.booleans()),
    ),
    "queue": st.tuples(st.just("enqueue"), VALUE, st.none()) | st.tuples(st.just("dequeue"), st.none(), MAYBE),
    "stack": st.tuples(st.just("push"), VALUE, st.none()) | st.tuples(st.just("pop"), st.none(), MAYBE),
    "multi-register": st.lists(TXN_STEP, min_size=1, max_size=2).map(lambda steps: ("txn", steps, steps)),
}


@st.composite
def traces(draw: st.DrawFn, calls: st.SearchStrategy[tuple[str, Any, Any]], most: int = 5) -> Trace:
    """A history of three processes whose operations overlap; some never return, some fail."""
    events: list[Event] = []
    opened: dict[str, tuple[str, Any, Any]] = {}
    count = 0
    crashed: set[str] = set()
    for line, choice in enumerate(draw(st.lists(st.integers(0, 2), max_size=2 * most + 4)), 1):
        process = f"p{choice}"
        place = Place("h", line)
        if process in crashed:
            continue
        if process in opened:
            function, _, result = opened.pop(process)
            kind = draw(st.sampled_from(["ok", "ok", "ok", "ok", "info", "fail"]))
            events.append(Event(process, line, kind, function=function, value=result, place=place))
            if kind == "info":
                crashed.add(process)
        elif count < most:
            opened[process] = call = draw(calls)
            events.append(Event(process, line, "invoke", function=call[0], value=call[1], place=place))
            count += 1
    return Trace("h", "test", "", TraceHeader(order="total"), tuple(events))
