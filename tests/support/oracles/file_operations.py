"""Compares what a real loss of power leaves after random file operations with a model of the file system in memory.

The model has two parts. `assert_synced_data_survives` asks only what any program may rely on: the names are those of
some moment since the last sync, and each page of a file is from some moment since that file's last sync.
`assert_is_allowed` asks for exactly the states that the manual describes, so it also notices a fault that loses too
little.

    python -m tests.support.oracles.file_operations COUNT
"""

import sys
import tempfile
from collections import Counter
from pathlib import Path
from random import Random

from tests.support.fixtures.traced_nodes import contents_of, disk_of, run_traced

PAGE = 4096
PATHS = ("a", "b", "c", "d/a", "d/b", "e/a")
LENGTHS = (1, 30, 30, 4096, 5000, 9000, 70_000)
HELPERS = """
def write(path, offset, data, flags=0):
    file = os.open(path, os.O_WRONLY | os.O_CREAT | flags)
    os.pwrite(file, data, offset)
    os.close(file)
def store(path, offset, data, sync):
    import mmap
    with mmap.mmap(os.open(path, os.O_RDWR), 0) as memory:
        memory[offset : offset + len(data)] = data
        if sync:
            memory.flush()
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

    @property
    def data(self):
        return self.versions[-1]

    def write(self, offset, data):
        self.versions.append(self.data[:offset].ljust(offset, b"\0") + data + self.data[offset + len(data) :])


class Model:
    """The folders `d` and `e` always exist. Each operation returns the statement that performs it for real."""

    def __init__(self, contents, links):
        files = {}
        self.names = {path: files.setdefault(links[path], File(data)) for path, data in contents.items()}
        self.history = [dict(self.names)]  # the names since the last sync
        self.replacement = None
        self.emptied = set()  # the files that have had no data at any commit since their truncation
        self.has_hidden_syncs = False

    def commit(self):
        if self.replacement:
            file, _ = self.replacement
            file.durable = file.data
        self.replacement = None
        for file in self.emptied:
            file.durable = file.data
        self.emptied = {file for file in self.emptied if not file.data}

    def sync(self, file=None):
        self.commit()
        self.history = []
        if file:
            file.versions = [file.data]
            file.durable = file.data

    def resize(self, file, data):
        file.versions.append(data)
        self.commit()
        file.durable = data
        if not data:
            self.replacement = (file, dict(self.names))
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
        kinds = "append append append write map sync sync folder resize rewrite punch rename rename link unlink swap"
        kind = random.choice(kinds.split()) if file else "append"
        file = self.names.setdefault(path, file or File())
        size = len(file.data)
        if kind in ("append", "write"):
            offset = size if kind == "append" else random.choice((0, random.randint(0, size), size + 200_000))
            file.write(offset, data)
            if random.random() > 0.02:
                return f"write({path!r}, {offset}, {text})"
            self.sync(file)
            file.is_written_through = self.has_hidden_syncs = True
            return f"write({path!r}, {offset}, {text}, os.O_DSYNC)"
        if kind in ("map", "punch") and size >= length:
            offset = random.randint(0, size - length)
            if kind == "punch":
                file.write(offset, bytes(length))
                self.resize(file, file.data)
                return f"punch({path!r}, {offset}, {length})"
            file.write(offset, data)
            if is_synced := random.random() < 0.5:
                self.sync(file)
            return f"store({path!r}, {offset}, {text}, {is_synced})"
        if kind == "resize":
            size = random.choice((0, random.randint(0, size), size, size + length))
            if size == 0 or size != len(file.data):
                self.resize(file, file.data[:size].ljust(size, b"\0"))
            return f"os.truncate({path!r}, {size})"
        if kind == "rewrite":
            self.resize(file, b"")
            file.write(0, data)
            return f"put({path!r}, {text})"
        if kind == "rename" and self.names.get(other) is not file:
            if other in self.names:
                self.commit()
                self.replacement = (file, dict(self.names))
            self.names[other] = self.names.pop(path)
            return f"os.rename({path!r}, {other!r})"
        if kind == "link" and other not in self.names:
            self.names[other] = file
            return f"os.link({path!r}, {other!r})"
        if kind == "unlink":
            del self.names[path]
            return f"os.unlink({path!r})"
        if kind == "swap":
            swapped = {"d": "e", "e": "d"}
            self.names = {swapped.get(name[0], name[0]) + name[1:]: one for name, one in self.names.items()}
            return "os.rename('d', 'x'); os.rename('e', 'd'); os.rename('x', 'e')"
        if kind == "folder":
            self.sync()
            return "fsync()"
        self.sync(file)
        return f"fsync({path!r})"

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

    def assert_is_allowed(self, contents, counts):
        if self.has_hidden_syncs:
            self.commit()
        names = self.replacement[1] if self.replacement else self.names
        counts["undone"] += names != self.names
        assert contents.keys() == names.keys()
        for path, file in names.items():
            if file.is_written_through:
                assert contents[path] == file.data, path
            elif contents[path] == file.durable:
                counts["lost" if file.durable != file.data else "whole"] += 1
            else:
                assert not self.replacement, path
                assert contents[path] in _torn_states(file), path
                counts["torn"] += 1


def _torn_states(file):
    """Yield the durable contents with the first of the changed pages, with the first two, and so on; never with all."""
    old = file.durable.ljust(len(file.data), b"\0")
    ends = [end for end in range(PAGE, len(old) + PAGE, PAGE) if old[end - PAGE : end] != file.data[end - PAGE : end]]
    for end in ends[:-1]:
        yield file.data[:end] + file.durable[end:]


def compare(seed: int, root: Path, rounds: int = 4) -> Counter:
    """Cut the power several times in one folder, and return how often each kind of state was left."""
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
                model.assert_is_allowed(after, counts)
                assert bool(losses) == (after != before) or model.replacement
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
