"""Random traces of a replicated store in every layout of its fields, and the manual's rules on sets of writes."""

from itertools import permutations

REPLICAS = "abc"
FIELDS = ("dot", "vv", "vv_context", "siblings")


def joined(*vectors):
    return {node: most for node in REPLICAS if (most := max((one.get(node, 0) for one in vectors), default=0))}


def random_trace(rng):
    """A valid trace of one key. Either every writer has read all that its replica stores, or only some have."""
    reads_all = rng.random() < 0.5
    contexts, events, flying = {}, [], []
    stored = {node: [] for node in REPLICAS}

    def vector(*dots):
        return joined(*(one for dot in dots for one in (contexts[dot], dict([dot]))))

    def store(node, *dots):
        dots = dict.fromkeys((*stored[node], *dots))
        stored[node] = [dot for dot in dots if all(contexts[other].get(dot[0], 0) < dot[1] for other in dots)]

    def siblings(node):
        return {"siblings": [vector(dot) if reads_all and rng.random() < 0.4 else dot for dot in stored[node]]}

    def perhaps(fields):
        return fields if rng.random() < 0.6 else {}

    def version(dot):
        layouts = [
            {"dot": dot, "vv_context": contexts[dot]},
            {"dot": dot, "vv_context": contexts[dot], "vv": vector(dot)},
        ]
        if reads_all:
            layouts += [{"vv": vector(dot)}, {"vv": vector(dot), "dot": dot}]
            layouts += [{"vv": vector(dot), "vv_context": contexts[dot]}]
        return rng.choice(layouts if contexts[dot] else [*layouts, {"dot": dot}])

    def operation(node, fields, at_completion):
        if rng.random() < 0.5:
            return [{"node": node, **fields, **at_completion}]
        ends = [{"node": node, "kind": "invoke"}, {"node": node, "kind": "ok", **at_completion}]
        for name, value in fields.items():
            for end in rng.choice((ends, ends[:1], ends[1:])):
                end[name] = value
        return ends

    for step in range(rng.randint(3, 9)):
        node, what = rng.choice(REPLICAS), rng.choice(("put", "put", "get", "send", "send", "recv", "recv"))
        if what == "recv" and flying:
            msg, sender, dots = flying.pop(rng.randrange(len(flying)))
            node = rng.choice(REPLICAS.replace(sender, ""))
            store(node, *dots)
            own = rng.choice(({}, {"vv": vector(*stored[node])}, version(dots[0]) | {"dot": dots[0]}))
            own |= perhaps(siblings(node)) | perhaps({"key": "x"})
            events.append({"node": node, "kind": "recv", "msg": msg, **own})
            if own.keys() & {"vv", "dot", "siblings"} == {"vv"}:
                events[-1] |= {} if len(stored[node]) == 1 and reads_all else siblings(node)
        elif what == "put" or not stored[node]:
            dot = (node, 1 + sum(replica == node for replica, _ in contexts))
            contexts[dot] = vector(*stored[node]) if reads_all or rng.random() < 0.5 else {}
            store(node, dot)
            events += operation(node, {"key": "x", **perhaps({"f": "put"}), **version(dot)}, perhaps(siblings(node)))
        elif what == "get":
            returned = {"vv_context": vector(*stored[node])}
            read = rng.choice((returned, returned | {"dot": stored[node][0]}, {"dot": stored[node][0]}))
            read |= perhaps({"vv": vector(*stored[node])}) if reads_all and "dot" not in read else {}
            events += operation(
                node,
                {"key": "x", "f": "get"},
                read | siblings(node) if "vv" in read else read | perhaps(siblings(node)),
            )
        else:
            is_whole = len(stored[node]) > 1 or rng.random() < 0.5
            flying.append((f"m{step}", node, stored[node]))
            sent = siblings(node) if is_whole else version(stored[node][0])
            events.append({"node": node, "kind": "send", "msg": f"m{step}", "key": "x", **sent})
    return events


def mutate(events, rng):
    """Set, change or remove one version field of one event."""
    dots = [(node, number) for node in REPLICAS for number in (1, 1, 2)]
    event, name = rng.choice(events), rng.choice(FIELDS)
    node, number = dot = rng.choice(dots)
    if name in event and rng.random() < 0.2:
        del event[name]
    elif name == "dot":
        event[name] = dot
    elif name == "siblings":
        kept = [one for one in event.get(name, ()) if rng.random() < 0.7]
        event[name] = kept + rng.choice(([], [dot], [dict([dot])]))
    else:
        event[name] = {**event.get(name, {}), node: rng.choice((0, number))}


def records_of(events):
    """Merge the ends of each operation. Return None if those of a write disagree."""
    records = []
    for event in events:
        if event.get("kind") != "ok":
            records.append(dict(event))
            continue
        call = records.pop()
        if "get" in (call.get("f"), event.get("f")):
            records += [call | {"f": "get"}, event | {"f": "get"}]
        elif any(
            name in call and name in event and joined_if_vector(call[name]) != joined_if_vector(event[name])
            for name in FIELDS[:3]
        ):
            return None
        else:
            records.append(call | event)
    return records


def joined_if_vector(value):
    return joined(value) if isinstance(value, dict) else value


def entries_of(record):
    versions = (record.get("dot"), record.get("vv"), record.get("vv_context"), *record.get("siblings", ()))
    return [entry for one in versions if one for entry in (joined(one).items() if isinstance(one, dict) else [one])]


def broken_rule(events):
    """Name a rule that the trace certainly breaks, or return None."""
    if any(one.get("kind") == "invoke" and "siblings" in one for one in events):
        return None  # They may be those before the operation, or after it.
    if (records := records_of(events)) is None:
        return "the ends of a write disagree"
    sends = {one["msg"]: at for at, one in enumerate(records) if one.get("kind") == "send"}
    contexts, writes, pasts, last, greatest = {}, {}, [], {}, {node: {} for node in REPLICAS}
    for at, one in enumerate(records):
        node, kind, dot, vv = one["node"], one.get("kind"), one.get("dot"), one.get("vv")
        causes = [*([last[node]] if node in last else []), *([sends[one["msg"]]] if kind == "recv" else [])]
        pasts.append({earlier for cause in causes for earlier in (cause, *pasts[cause])})
        last[node], seen = at, greatest[node]
        named = [entry for cause in (at, *causes) for entry in entries_of(records[cause])]
        greatest[node] = joined(seen, *(dict([entry]) for entry in named))
        is_new = dict([dot] if dot else vv or {}).get(node, 0) > seen.get(node, 0)
        one["writes"] = (
            bool(dot or vv is not None)
            and kind != "recv"
            and (one["f"] == "put" if "f" in one else is_new or (dot and kind != "send"))
        )
        if not one["writes"]:
            continue
        read = one.get("vv_context", {} if dot else seen)
        if vv is not None and joined(vv, read, dict([dot] if dot else [])) != joined(vv):
            return "a vector lacks what its writer had read"
        if dot is None and vv.get(node, 0) <= read.get(node, 0):
            return None  # It writes on behalf of another node, so its entry is a matter of choice.
        own = dot or (node, vv[node])
        if own in writes or read.get(own[0], 0) >= own[1]:
            return "a dot is repeated, or in its own context"
        writes[own] = at
        contexts[own] = read if vv is None or (dot and "vv_context" in one) else {**vv, own[0]: own[1] - 1}

    def history(version):
        if isinstance(version, dict):
            return {dot for dot in writes if dot[1] <= version.get(dot[0], 0)}
        return {version} | history(contexts[version])

    def includes(upper, lower):
        return history(lower) <= history(upper) if isinstance(lower, dict) else lower in history(upper)

    def versions(one):
        return one["siblings"] if "siblings" in one else [one[name] for name in ("dot", "vv") if name in one][:1]

    for at, one in enumerate(records):
        dots = [dot for dot in (one.get("dot"), *one.get("siblings", ())) if isinstance(dot, tuple)]
        if any(dot not in writes for dot in dots) or any(
            not any(node == other and number <= most for other, most in writes) for node, number in entries_of(one)
        ):
            return "a write never happened"
        included = history(joined(*(dict([entry]) for entry in entries_of(one)))).union(*map(history, dots))
        if any(at in pasts[writes[dot]] for dot in included):
            return "a write is later"
    held = {node: [] for node in REPLICAS}  # what a node must keep
    known = {node: [] for node in REPLICAS}  # what it may store
    for one in records:
        node = one["node"]
        sent = versions(records[sends[one["msg"]]]) if one.get("kind") == "recv" else []
        own = [one[name] for name in ("dot", "vv") if name in one]
        held[node] += [*sent, *own[: bool(one["writes"])]]
        known[node] += [*sent, records[sends[one["msg"]]].get("vv", {})] if sent else own
        if (
            sent
            and one.keys() & {"vv", "dot", "siblings"} == {"vv"}
            and not all(includes(one["vv"], it) for it in sent)
        ):
            return "a delivery lacks what was sent"
        if "siblings" not in one:
            continue
        stored = one["siblings"]
        if any(includes(*pair) for pair in permutations(stored, 2)):
            return "a sibling supersedes another"
        if not all(any(includes(kept, had) for kept in stored) for had in held[node]):
            return "a sibling is lost"
        if (sent or one["writes"]) and not set().union(*map(history, stored)) <= set().union(
            *map(history, known[node])
        ):
            return "a sibling is added"
        held[node], known[node] = list(stored), list(stored)
    return None
