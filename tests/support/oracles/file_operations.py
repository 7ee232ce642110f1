"""Compares what a real loss of power leaves after random file operations with a model of the file system in memory.

The model has two parts. `assert_synced_data_survives` asks only what any program may rely on: the names are those of
some moment since the last sync, and each page of a file is from some moment since that file's last sync.
`assert_is_allowed` asks for one of the states that the manual describes. Since losing little is allowed too, `compare`
also counts which kinds of unsynced change were lost, and `LOSABLE` lists those that must be among them.

    python -m tests.support.oracles.file_operations COUNT
"""

import mmap
import sys
import tempfile
from collections import Counter
from pathlib import Path
from random import Random

from tests.support.fixtures.traced_nodes import contents_of, disk_of, run_traced

PAGE = 4096
KEPT_REPLACEMENTS = 8
PATHS = ("a", "b", "c", "d/a", "d/b", "e/a")
LENGTHS = (1, 30, 30, 4096, 5000, 9000, 70_000)
LOSABLE = {
    "append", "write", "map", "map beside an msync", "moved in",  # data
    "rename", "rewrite", "resize", "punch", "link", "unlink", "swap", "create",  # after or at a replacement
    "first of several replacements", "only the last of several replacements", "replacement after O_DSYNC",
}  # fmt: skip
HELPERS = """
def write(path, offset, data, flags=0):
    file = os.open(path, os.O_WRONLY | os.O_CREAT | flags)
    os.pwrite(file, data, offset)
    os.close(file)
def store(path, offset, data, synced):
    import mmap
    with mmap.mmap(os.open(path, os.O_RDWR), 0) as memory:
        memory[offset : offset + len(data)] = data
        if synced:
            memory.flush(synced[0], synced[1] - synced[0])
def punch(path, offset, length):
    import ctypes
    file = os.open(path, os.O_WRONLY)
    if ctypes.CDLL(None).fallocate(file, 3, ctypes.c_long(offset), ctypes.c_long(length)):
        os.pwrite(file, bytes(length), offset)
        size = os.path.getsize(path)
        os.truncate(path, size + 1)
        os.truncate(path, size)
"""


class File:
    """An inode. `versions` are its contents since its last sync, and `durable` is what the manual promises."""

    def __init__(self, data=b""):
        self.versions = [data]
        self.durable = data
        self.is_written_through = False
        self.unsynced = set()  # the kinds of change that distinguish `data` from `durable`

    @property
    def data(self):
        return self.versions[-1]

    def save(self):
        self.durable = self.data
        self.unsynced = set()

    def write(self, offset, data):
        self.versions.append(self.data[:offset].ljust(offset, b"\0") + data + self.data[offset + len(data) :])


class Replacement:
    """A moment to which the folder may return. `undone` are the kinds of change since then."""

    def __init__(self, file, names):
        self.file = file
        self.names = dict(names)
        self.durable = {one: one.durable for one in names.values()}
        self.undone = set()


class Model:
    """The folders `d` and `e` always exist. Each operation returns the statement that performs it for real."""

    def __init__(self, contents, links):
        files = {}
        self.names = {path: files.setdefault(links[path], File(data)) for path, data in contents.items()}
        self.history = [dict(self.names)]  # the names since the last sync
        self.replacements = []  # since the last commit
        self.emptied = set()  # the files that have had no data at any commit since their truncation
        self.has_used_dsync = False

    def write_new_contents(self):
        for file in [one.file for one in self.replacements[-1:]] + list(self.emptied):
            file.save()
        self.emptied = {file for file in self.emptied if not file.data}

    def commit(self):
        self.write_new_contents()
        self.replacements = []

    def replace_by(self, file):
        self.write_new_contents()
        self.replacements.append(Replacement(file, self.names))
        if self.has_used_dsync:
            self.note("replacement after O_DSYNC")

    def note(self, change):
        for replacement in self.replacements:
            replacement.undone.add(change)

    def sync(self, file=None):
        self.commit()
        self.history = []
        if file:
            file.versions = [file.data]
            file.save()

    def sync_range(self, file, start, end):
        def with_range(old):
            return old[:start].ljust(start, b"\0") + file.data[start:end] + old[end:]

        self.sync()
        file.versions = list(map(with_range, file.versions))
        file.durable = with_range(file.durable)
        file.unsynced = {"map beside an msync"}

    def resize(self, file, data):
        file.versions.append(data)
        if file.is_written_through:
            self.commit()
        file.save()
        if not data:
            self.replace_by(file)
            self.emptied.add(file)

    def step(self, random):
        statement = self._operation(random)
        self.history.append(dict(self.names))
        return statement

    def _operation(self, random):
        path, other = random.sample(PATHS, 2)
        file = self.names.get(path)
        length = random.choice(LENGTHS)
        byte = bytes([random.randrange(256)])
        data, text = byte * length, f"{byte!r} * {length}"
        kinds = "append append write map map sync folder resize rewrite punch rename rename link unlink swap move"
        kind = random.choice(kinds.split()) if file else "append"
        if not file:
            self.note("create")
        file = self.names.setdefault(path, file or File())
        size = len(file.data)
        if kind in ("append", "write"):
            offset = size if kind == "append" else random.choice((0, random.randint(0, size), size + 200_000))
            file.write(offset, data)
            file.unsynced.add(kind)
            if file.is_written_through or random.random() > 0.04:
                return self._plain_write(file, f"write({path!r}, {offset}, {text})")
            self.sync(file)
            file.is_written_through = self.has_used_dsync = True
            return f"write({path!r}, {offset}, {text}, os.O_DSYNC)"
        if kind in ("map", "punch") and size >= length and not file.is_written_through:
            offset = random.randint(0, size - length)
            if kind == "punch":
                file.write(offset, bytes(length))
                self.note(kind)
                self.resize(file, file.data)
                return f"punch({path!r}, {offset}, {length})"
            file.write(offset, data)
            file.unsynced.add(kind)
            synced = None
            if random.random() < 0.5:
                start = random.choice((0, random.randrange(0, size, mmap.PAGESIZE)))
                synced = (start, random.choice((size, min(size, start + mmap.PAGESIZE))))
                self.sync_range(file, *synced)
            return f"store({path!r}, {offset}, {text}, {synced})"
        if kind == "resize":
            size = random.choice((0, random.randint(0, size), size, size + length))
            if size == 0 or size != len(file.data):
                self.note(kind)
                self.resize(file, file.data[:size].ljust(size, b"\0"))
            return f"os.truncate(os.open({path!r}, os.O_WRONLY), {size})"
        if kind == "rewrite":
            self.resize(file, b"")
            file.write(0, data)
            self.note(kind)
            return self._plain_write(file, f"put({path!r}, {text})")
        if kind == "move":
            moved = File()
            moved.write(0, data)
            moved.unsynced.add("moved in")
            if other in self.names:
                self.replace_by(moved)
            self.names[other] = moved
            return f"put('../draft', {text}); os.rename('../draft', {other!r})"
        if kind == "rename" and self.names.get(other) is not file:
            if other in self.names:
                self.replace_by(file)
            self.note(kind)
            self.names[other] = self.names.pop(path)
            return f"os.rename({path!r}, {other!r})"
        if kind == "link" and other not in self.names:
            self.note(kind)
            self.names[other] = file
            return f"os.link({path!r}, {other!r})"
        if kind == "unlink":
            self.note(kind)
            del self.names[path]
            return f"os.unlink({path!r})"
        if kind == "swap":
            self.note(kind)
            swapped = {"d": "e", "e": "d"}
            self.names = {swapped.get(name[0], name[0]) + name[1:]: one for name, one in self.names.items()}
            return "os.rename('d', 'x'); os.rename('e', 'd'); os.rename('x', 'e')"
        if kind == "folder":
            self.sync()
            return "fsync()"
        self.sync(file)
        return f"fsync({path!r})"

    def _plain_write(self, file, statement):
        if file.is_written_through:  # The tracer cannot tell this from a write with O_DSYNC.
            self.commit()
        return statement

    def assert_synced_data_survives(self, contents):
        def is_from(data, versions):
            if not min(map(len, versions)) <= len(data) <= max(map(len, versions)):
                return False
            for start in range(0, len(data), PAGE):
                page = data[start : start + PAGE]
                if not any(one[start : start + len(page)].ljust(len(page), b"\0") == page for one in versions):
                    return False
            return True

        assert any(
            names.keys() == contents.keys() and all(is_from(contents[path], names[path].versions) for path in names)
            for names in self.history
        )

    def assert_is_allowed(self, contents):
        """Return the kinds of change that the contents lack, and "whole" or "torn" if some file is."""
        if self.replacements:
            return self._assert_is_of_replacement(contents)
        assert contents.keys() == self.names.keys()
        found = set()
        for path, file in self.names.items():
            if contents[path] == file.data:
                assert file.is_written_through or file.data == file.durable, path
                found.add("whole")
            elif contents[path] == file.durable:
                assert not file.is_written_through, path
                found |= file.unsynced
            else:
                assert contents[path] in _torn_states(file), path
                found.add("torn")
        return found

    def _assert_is_of_replacement(self, contents):
        def state_at(replacement):
            durable = replacement.durable
            return {
                path: one.data if one.is_written_through else durable[one] for path, one in replacement.names.items()
            }

        kept = self.replacements[:1] + self.replacements[1:][1 - KEPT_REPLACEMENTS :]
        matching = [one for one in kept if state_at(one) == contents]
        assert matching
        found = set(matching[-1].undone)
        if len(kept) > 1 and matching == kept[:1]:
            found.add("first of several replacements")
        if len(kept) > 1 and matching == kept[-1:]:
            found.add("only the last of several replacements")
        return found


def _torn_states(file):
    """Yield the durable contents with the first of the changed pages, with the first two, and so on; never with all."""
    old = file.durable.ljust(len(file.data), b"\0")
    ends = [end for end in range(PAGE, len(old) + PAGE, PAGE) if old[end - PAGE : end] != file.data[end - PAGE : end]]
    for end in ends[:-1]:
        yield file.data[:end] + file.durable[end:]


def compare(seed: int, root: Path, rounds: int = 4) -> Counter:
    """Cut the power several times in one folder, and return how often each kind of change was lost."""
    random = Random(seed)
    folder = root / "1"
    for name in "de":
        (folder / name).mkdir(parents=True)
    counts = Counter()
    with disk_of(folder) as disk:
        disk.save_all()
        for _ in range(rounds):
            contents = contents_of(folder)
            model = Model(contents, {path: (folder / path).stat().st_ino for path in contents})
            script = "\n".join(model.step(random) for _ in range(random.randint(1, 40)))
            run_traced(disk, folder, HELPERS + script)
            before = contents_of(folder)
            assert before == {path: file.data for path, file in model.names.items()}
            losses = disk.lose(random.getrandbits(32))
            after = contents_of(folder)
            try:
                model.assert_synced_data_survives(after)
                counts.update(model.assert_is_allowed(after))
                assert bool(losses) == (after != before) or model.replacements
            except AssertionError as error:
                error.add_note(f"seed {seed}:\n{script}")
                raise
    return counts


if __name__ == "__main__":
    total = Counter()
    for number in range(int(sys.argv[1])):
        with tempfile.TemporaryDirectory() as name:
            total += compare(number, Path(name))
    print(dict(total))
