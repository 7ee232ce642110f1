"""Numbers the entries of replicas that log no index, and that may recover from a snapshot or replay their log.

    n1: a b c d
    n2: a | c d e        `|` is a recovery. `c d e` fits the common sequence from its third entry on.

A *stretch* is what one replica applies between two recoveries. The first of each replica counts from 1. Any stretch
would fit after the end of the common sequence, where nothing is compared. So it is put there only if it begins with a
new entry, and its replica has applied all the others.
"""

from collections.abc import Hashable, Sequence


def numbered(replicas: Sequence[Sequence[Sequence[Hashable]]]) -> tuple[list[list[int]], bool]:
    """Place the stretches of each replica. Only the first stretch of a replica may be empty.

    Returns:
        For each replica, the index of the first entry of each stretch; and whether that is certain: a stretch that
        differs from the others at its start can lie nowhere else.
    """
    codes: dict[Hashable, str] = {}

    def encoded(stretch: Sequence[Hashable]) -> str:
        """Return a character for each entry, so that the search for a stretch is that for a substring."""
        return "".join(codes.setdefault(entry, chr(len(codes) % 0x110000)) for entry in stretch)

    stretches = [list(map(encoded, own)) for own in replicas]
    common = max((own[0] for own in stretches), key=len)
    offsets = [[0] for _ in stretches]
    is_certain = True
    while waiting := [at for at, own in enumerate(stretches) if len(offsets[at]) < len(own)]:
        following = {at: stretches[at][len(offsets[at])] for at in waiting}
        ends = {at: offsets[at][-1] + len(stretches[at][len(offsets[at]) - 1]) for at in waiting}
        placed = _next_that_fits(common, following, ends)
        if placed is None:
            replica = waiting[0]
            stretch = following[replica]
            offset = common.find(stretch[0]) if stretch[0] in common else ends[replica]
            is_anchored = not set(stretch).isdisjoint(common)
            # With repeated commands, it may begin with an old entry by chance, or an earlier placement may be wrong.
            is_certain &= is_anchored and len(set(common)) == len(common)
        else:
            replica, offset = placed
            if offset == len(common):  # Another stretch that begins with a new entry may belong before this one.
                known = set(common + following[replica])
                unplaced = (
                    stretch for own, done in zip(stretches, offsets, strict=True) for stretch in own[len(done) :]
                )
                is_certain &= all(stretch[0] in known for stretch in unplaced)
            common += following[replica][len(common) - offset :]
        offsets[replica].append(offset)
    return [[offset + 1 for offset in own] for own in offsets], is_certain


def _next_that_fits(common: str, stretches: dict[int, str], ends: dict[int, int]) -> tuple[int, int] | None:
    """Return a replica, and the offset of its next stretch. The placements that assume the least come first."""
    for replica, stretch in stretches.items():
        if common.startswith(stretch, ends[replica]):
            return replica, ends[replica]
        if stretch in common:
            return replica, common.find(stretch)
    for replica, stretch in stretches.items():
        offset = common.find(stretch[0], max(len(common) - len(stretch), 0))
        while offset >= 0 and not stretch.startswith(common[offset:]):
            offset = common.find(stretch[0], offset + 1)
        if offset >= 0:
            return replica, offset
    for replica, stretch in stretches.items():
        if ends[replica] == len(common) and stretch[0] not in common:
            return replica, len(common)
    return None
