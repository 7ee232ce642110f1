"""Compact descriptions of changes to maps, sets and lists, computed from their printed values."""

from dscheck.results.counterexample import Change

_OPEN = "([{"
_CLOSE = ")]}"


def changed_parts(change: Change) -> list[str]:
    """Describe a change as `forks[Node[0]] = clean` or `votes += {Node[1]}`, or as the whole value if shorter."""
    whole = f"{change.variable} = {change.after}"
    if len(change.before) > len("[]") and change.after.startswith(f"{change.before.removesuffix(']')}, "):
        return [f"{change.variable} += [{change.after[len(change.before) + 1 :]}"]
    if not (change.before.startswith("{") and change.after.startswith("{")):
        return [whole]
    before = _items(change.before)
    after = _items(change.after)
    removed = [item for item in before if item not in after]
    added = [item for item in after if item not in before]
    entries = [_entry(item) for item in (*before, *after)]
    if all(value for _, value in entries):
        keys = {key for key, _ in map(_entry, added)}
        parts = [f"{change.variable}[{key}] = {value}" for key, value in map(_entry, added)]
        lost = [key for key, _ in map(_entry, removed) if key not in keys]
        parts += [f"{change.variable} -= {{{', '.join(lost)}}}"] if lost else []
    else:
        parts = [
            f"{change.variable} {sign} {{{', '.join(part)}}}" for sign, part in (("+=", added), ("-=", removed)) if part
        ]
    return parts if parts and sum(map(len, parts)) < len(whole) else [whole]


def _items(text: str) -> list[str]:
    """Split `{a, b(c, d)}` at its top-level commas."""
    items = []
    depth = 0
    start = 1
    for index, character in enumerate(text):
        depth += (character in _OPEN) - (character in _CLOSE)
        if (character == "," and depth == 1) or (depth == 0 and index > start):
            items.append(text[start:index].strip())
            start = index + 1
    return items


def _entry(item: str) -> tuple[str, str]:
    """Split `key: value`. For a set element, the value is empty."""
    depth = 0
    for index, character in enumerate(item):
        depth += (character in _OPEN) - (character in _CLOSE)
        if depth == 0 and item.startswith(": ", index):
            return item[:index], item[index + 2 :]
    return item, ""
