"""Finds the lines whose messages have fields that matter, such as `node=n1`. Most, like `took=3ms`, do not."""

import re
from collections.abc import Collection, Iterable, Sequence

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.meaning.entries import layout_of_keys
from dscheck.traces.logs.meaning.entry_blocks import EntryBlock, are_plain_fields
from dscheck.traces.logs.meaning.inner_lines import HOST_OBJECTS

# `key=` and `"key":` backwards, since `re` is many times faster if a pattern begins with a literal.
_REVERSED_KEYS = (lazy_pattern(r"= ?([\w.@/-]++)"), lazy_pattern(r""":\s*+["']\\?([\w.@/-]++)"""))


def keys_in(texts: Iterable[str]) -> set[str]:
    """Return all words that may be the key of a pair or of a member of an object.

    >>> sorted(keys_in(["done id=7", 'sent {"to": 2}']))
    ['id', 'to']
    """
    backwards = "\0".join(texts)[::-1]
    return {key[::-1] for pattern in _REVERSED_KEYS for key in set(pattern.findall(backwards))}


class MessageKeys:
    """The keys in the messages of some lines of one log.

    Args:
        wanted: the fields that are read from these lines.
    """

    def __init__(self, wanted: Collection[str]) -> None:
        self._wanted = wanted
        self._harmless: set[str] = set()
        self._relevant: set[str] = set()
        self._are_plain: dict[tuple[str, ...], bool] = {}

    def examine(self, block: EntryBlock, indices: Sequence[int]) -> None:
        """Make a block parse the fields that matter in some lines.

        The first line with each new key is marked irregular, and so is parsed in full. A rule that misspells the key
        can then be given a suggestion.
        """
        if block.has_all_fields:
            return
        texts = block.texts
        indices = [at for at in indices if "=" in texts[at] or "{" in texts[at]]
        new = keys_in(map(texts.__getitem__, indices)) - self._harmless
        relevant = new & self._relevant
        new -= relevant
        for at in indices:
            if not new:
                break
            for key in new & keys_in([texts[at]]):
                block.irregular.add(at)
                new.remove(key)
                (self._harmless if self._is_harmless(key) else relevant).add(key)
        self._relevant |= relevant
        if relevant:
            has_key = pair_pattern(relevant).search
            block.read_fields([at for at in indices if has_key(texts[at])], self._are_plain)

    def _is_harmless(self, key: str) -> bool:
        """Return whether a key changes no part of an entry, and is in no wanted field."""
        is_wanted = any(name.endswith(key) or name.startswith(f"{key}.") for name in self._wanted)
        may_name_writer = bool(layout_of_keys((key,)).writer) or key in HOST_OBJECTS
        return are_plain_fields((key,)) and not may_name_writer and not is_wanted


def pair_pattern(keys: Iterable[str]) -> re.Pattern[str]:
    """Return a pattern for one of some keys with its value, as in `node=n1` and `"node": "n1"`."""
    names = "|".join(map(re.escape, sorted(keys)))
    return re.compile(rf"""({names})(?: ?=|\\?["']\s*+:) *+("[^"]*+"|[^\s,]*+)""")
