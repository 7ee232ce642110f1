"""Keeps the moments to which a loss of power can return a folder: its *replacements* since the last commit.

ext4 may commit at any time, but need not. After two renames, each of these states is therefore possible:

    write t, rename t over f, write t, rename t over f
           ^ f is old                ^ f has the first new contents

The durable copies of the files are always those of the latest replacement. When one changes without a commit, the
latest replacement keeps the earlier copy, like an undo log.
"""

from random import Random

from dscheck.fault_injection.disks.files import Copy, DurableFile
from dscheck.fault_injection.disks.names import Names, files_of

_MAX_KEPT = 8  # the oldest and the latest ones. Each keeps the files of its moment open.
_OLDEST_SHARE = 0.5  # It loses the most.


class Replacement:
    """The moment before `file` was renamed over another, or after it was emptied.

    Attributes:
        names: those of the folder at that moment.
        files: the regular files among them, each with one of its paths.
        commit_time: when the kernel commits it spontaneously, by `time.monotonic`.
        earlier_copies: the durable copies of that moment which have changed before the next replacement.
    """

    def __init__(self, file: DurableFile, names: Names, commit_time: float) -> None:
        self.file = file
        self.names = names
        self.files = files_of(names)
        self.commit_time = commit_time
        self.earlier_copies: dict[DurableFile, Copy] = {}


class Replacements:
    """The uncommitted replacements of one folder.

    Attributes:
        kept: some of them, from the oldest to the latest.
    """

    def __init__(self) -> None:
        self.kept: list[Replacement] = []

    def add(self, replacement: Replacement) -> None:
        """Append the latest replacement."""
        self.kept.append(replacement)
        if len(self.kept) > _MAX_KEPT:
            self.remove(self.kept[1])

    def remove(self, replacement: Replacement) -> None:
        """Never return to a replacement. The earlier ones remain possible."""
        if replacement not in self.kept:
            return
        index = self.kept.index(replacement)
        del self.kept[index]
        earlier = self.kept[:index]
        for file, copy in replacement.earlier_copies.items():
            if _needs_copy(earlier, file):
                earlier[-1].earlier_copies[file] = copy
            else:
                copy.close()

    def clear(self) -> None:
        """Forget all replacements, which have been committed."""
        while self.kept:
            self.remove(self.kept[0])

    def can_restore(self, file: DurableFile) -> bool:
        """Return whether a file had a name at some replacement."""
        return any(file in replacement.files for replacement in self.kept)

    def has_earlier_copy(self, file: DurableFile) -> bool:
        """Return whether the durable copy of a file has changed since some replacement."""
        return any(file in replacement.earlier_copies for replacement in self.kept)

    def keep_copy(self, file: DurableFile) -> None:
        """Keep the durable copy of a file for the replacements so far. The file must be saved next."""
        if _needs_copy(self.kept, file):
            self.kept[-1].earlier_copies[file] = file.exchange_copy(Copy())

    def return_to_one(self, random: Random) -> Replacement | None:
        """Draw a replacement, and give its files the durable copies of that moment. Return None if there is none."""
        if not self.kept:
            return None
        index = 0
        if len(self.kept) > 1 and random.random() >= _OLDEST_SHARE:
            index = random.randrange(1, len(self.kept))
        drawn = self.kept[index]
        for later in self.kept[index + 1 :]:
            self.remove(later)
        for file in drawn.files.keys() & drawn.earlier_copies.keys():
            file.exchange_copy(drawn.earlier_copies.pop(file)).close()
        return drawn


def _needs_copy(replacements: list[Replacement], file: DurableFile) -> bool:
    """Return whether the last of some replacements has to keep a file's durable copy, which is about to change."""
    return any(file in one.files for one in replacements) and file not in replacements[-1].earlier_copies
