"""Runs short scripts under a tracer, cuts the power, and compares the folder with what ext4 can leave."""

import os
import signal
import subprocess
from pathlib import Path

import pytest

from dscheck.fault_injection.messages import RunEnded
from dscheck.run_results.runs import ProblemKind, RunOutcome
from tests.support.fixtures.run_files import eventually
from tests.support.fixtures.traced_nodes import contents_of, disk_of, require_tracing, run_traced, start_traced

OLD, NEW = {"f": b"old"}, {"f": b"new"}
MAP = "import mmap; m = mmap.mmap(os.open('f', os.O_RDWR), 3); m[:] = b'new'"
LIBC = "import ctypes; libc = ctypes.CDLL(None)"
# `os.pwritev` takes no flags if Python was built for an old glibc, as by conda-forge.
RWF_HIPRI, RWF_DSYNC = 1, 2
PWRITEV2 = (
    f"{LIBC}; part = (ctypes.c_char_p * 2)(b'new', 3); assert libc.pwritev2({{}}, part, 1, ctypes.c_long(0), {{}}) == 3"
).format
REPLACE = "put('t', b'new', True); os.rename('t', 'f')"
UNDONE = OLD | {"t": b"new"}
LOCK = "g = os.open('../g', os.O_CREAT | os.O_RDWR | os.O_DSYNC); os.write(g, b'1')"
PAGES = "import mmap; put('g', bytes(3 << 16), True); m = mmap.mmap(os.open('g', os.O_RDWR), 2 << 16, offset=1 << 16)"
# Each script finds the file `f` with `old`.
CASES = {
    "append": ("put('f', b'new', flags=os.O_APPEND)", OLD),
    "another file is synced": ("put('f', b'new', flags=0); fsync()", OLD),
    "fsync": ("put('f', b'new', True, 0)", NEW),
    "O_DSYNC": ("put('f', b'new', flags=os.O_DSYNC)", NEW),
    "mapped": (MAP, OLD),
    "msync": (f"{MAP}; m.flush()", NEW),
    "msync of the adjacent mapping": (
        (
            f"{LIBC}; P = ctypes.c_void_p; libc.mmap.restype = P; put('g', b'old', True)\n"
            "start = libc.mmap(None, 1 << 17, 0, 0x22, -1, P(0))\n"
            "for path, address in ('g', start), ('f', start + (1 << 16)):\n"
            "    ctypes.memmove(libc.mmap(P(address), 1 << 16, 3, 0x11, os.open(path, os.O_RDWR), P(0)), b'new', 3)\n"
            "assert libc.msync(P(start), 1 << 16, 4) == 0"
        ),
        OLD | {"g": b"new"},
    ),
    "rename without a sync of the folder": (REPLACE, UNDONE),
    "rename without a sync of the file": ("put('t', b'new'); os.rename('t', 'f'); fsync()", NEW),
    "rename to a new name": ("put('t', b'new'); os.rename('t', 'g'); fsync()", OLD | {"g": b""}),
    "truncation to the present size": ("put('f', b'newer', flags=0); os.ftruncate(os.open('f', os.O_RDWR), 5)", OLD),
    "calls that do not sync": (
        (
            f"{MAP}; {LIBC}; import fcntl; f = os.open('f', os.O_RDWR)\n"
            "assert libc.ftruncate(os.open('f', os.O_RDONLY), 1) == -1\n"
            "assert libc.msync(ctypes.byref(ctypes.c_char.from_buffer(m)), 3, 1) == 0  # MS_ASYNC\n"
            f"{PWRITEV2('f', RWF_HIPRI)}; fcntl.fcntl(f, fcntl.F_SETFL, os.O_NONBLOCK)"
        ),
        OLD,
    ),
    "msync of another page": (
        f"{PAGES}; m[0] = m[1 << 16] = m[(1 << 16) + 9] = 1; m.flush(1 << 16, 1)",
        OLD | {"g": bytes(2 << 16) + b"\1" + bytes(8) + b"\1" + bytes((1 << 16) - 10)},
    ),
    "idle file with O_DSYNC": (f"{LOCK}; {REPLACE}", UNDONE),
    "O_DSYNC commits names": (f"{LOCK}; {REPLACE}; os.pwrite(g, b'2', 0)", NEW),
    "moved in": ("put('../t', b'new'); os.rename('../t', 'f')", OLD),
    "moved in under a new name": ("put('../t', b'new'); os.rename('../t', 'g'); fsync()", OLD | {"g": b""}),
    "rewrite": ("put('f', b'new')", {"f": b""}),
    "hard link outside": ("os.link('f', '../outside'); put('f', b'new', flags=0)", NEW),
    "io_uring": (f"{LIBC}; assert libc.syscall(425, 1, ctypes.create_string_buffer(120)) == -1", OLD),
}
MORE_CASES = {
    "O_SYNC": ("put('f', b'new', flags=os.O_SYNC)", NEW),
    "O_DSYNC of a deleted file commits names": (
        f"{LOCK}; {REPLACE}; os.write(g, b'2'); os.unlink('../g'); put('../h', b'', flags=os.O_DSYNC)",
        NEW,
    ),
    "O_DSYNC of one of many files commits names": (
        f"for n in range(70): put(f'../{{n}}.log', b'', flags=os.O_DSYNC)\n{LOCK}; {REPLACE}; os.write(g, b'2')",
        NEW,
    ),
    "RWF_DSYNC commits names": (f"{REPLACE}; {PWRITEV2("os.open('../g', 0o101)", RWF_DSYNC)}", NEW),
    "RWF_DSYNC": (PWRITEV2("os.open('f', os.O_WRONLY)", RWF_DSYNC), NEW),
    "O_DIRECT by fcntl": (
        (
            "import contextlib, fcntl; f = os.open('f', os.O_WRONLY); os.write(f, b'new')\n"
            "with contextlib.suppress(OSError): fcntl.fcntl(f, fcntl.F_SETFL, os.O_DIRECT)"
        ),
        NEW,
    ),
    "sync by a child": ("put('f', b'new', flags=0); os.system('sync f')", NEW),
    "sync by a thread": (
        "put('f', b'new', flags=0); import threading; threading.Thread(target=fsync, args='f').start()",
        NEW,
    ),
    "syncfs": (f"put('f', b'new', flags=0); {LIBC}; libc.syncfs(-1)", NEW),
    "msync after a rename": (f"{MAP}; os.link('f', 'g'); os.unlink('f'); m.flush()", {"g": b"new"}),
    "sync by a name outside": (
        "put('f', b'new', flags=0); os.link('f', '../g'); fsync('../g'); os.unlink('../g')",
        NEW,
    ),
    "sync by a symbolic link": ("put('f', b'new', flags=0); os.symlink('1/f', '../g'); fsync('../g')", NEW),
    "names after a replacement": (
        f"put('g', b'log', True); {REPLACE}; os.unlink('g'); os.mkdir('d'); put('d/h', b'')",
        UNDONE | {"g": b"log"},
    ),
    "deleted folder": (
        f"os.mkdir('d'); put('d/g', b'log', True); {REPLACE}; os.unlink('d/g'); os.rmdir('d')",
        UNDONE | {"d/g": b"log"},
    ),
    "many deleted files": (
        f"{REPLACE}\nfor n in range(40): put('x', b'x'); os.unlink('x')",
        UNDONE,
    ),
    "failed rename": (
        "os.mkdir('d')\ntry: os.rename('f', 'd')\nexcept OSError: put('g', b'')",
        OLD | {"g": b""},
    ),
    "rewrite and a later sync": ("put('f', b'new'); fsync()", NEW),
    "sync in the middle of a rewrite": ("f = open('f', 'wb'); fsync(); f.write(b'new'); f.close(); fsync()", NEW),
    "append after a rewrite": ("put('f', b'new'); fsync(); put('f', b'er', flags=os.O_APPEND); fsync()", NEW),
    "deletion": ("os.unlink('f'); put('g', b'new')", {"g": b""}),
    "resizing": ("os.truncate('f', 2)", {"f": b"ol"}),
    "read-only by now": ("put('f', b'new', flags=0); os.chmod('f', 0o400)", OLD),
    "unreadable": (
        "f = os.open('g', os.O_CREAT | os.O_WRONLY, 0); os.fsync(f); os.chmod('g', 0o600)",
        OLD | {"g": b""},
    ),
    "failed rename after a replacement": (
        f"os.mkdir('d'); {REPLACE}\ntry: os.rename('f', 'd')\nexcept OSError: pass",
        UNDONE,
    ),
    "resizing after a replacement": (f"put('g', b'log', True); {REPLACE}; os.truncate('g', 1)", UNDONE | {"g": b"log"}),
    "resizing of a file that was never opened": (
        "put('g', b''); put('t', b'new', True); os.rename('t', 'g'); os.truncate('f', 1)",
        {"f": b"o", "g": b"new"},
    ),
    "synced and moved in": ("put('../t', b'new', True); os.rename('../t', 'g')", OLD | {"g": b"new"}),
    "moved in without a sync of the folder": ("put('../t', b'new', True); os.rename('../t', 'f')", OLD),
    "moved in with a later sync": ("put('../t', b'new'); os.rename('../t', 'f'); fsync()", NEW),
    "moved in from a synced folder": ("put('../t', b'new'); fsync('..'); os.rename('../t', 'f')", NEW),
    "moved in after syncfs": (
        f"put('../t', b'new'); {LIBC}; libc.syncfs(-1); os.rename('../t', 'g')",
        OLD | {"g": b"new"},
    ),
    "moved in with O_DSYNC": (
        "put('../t', b''); put('../t', b'new', flags=os.O_DSYNC); os.rename('../t', 'g')",
        OLD | {"g": b"new"},
    ),
    "folder moved in": (
        "os.mkdir('../d'); put('../d/a', b'a'); put('../d/b', b'b', True); os.rename('../d', 'd')",
        OLD | {"d/a": b"", "d/b": b"b"},
    ),
    "linked in": ("put('../g', b'g'); os.link('../g', 'g'); os.unlink('../g')", OLD | {"g": b""}),
    "O_TMPFILE without a sync": (
        (
            "t = os.open('.', os.O_TMPFILE | os.O_WRONLY); os.write(t, b'g');"
            "os.link(f'/proc/self/fd/{t}', 'g', src_dir_fd=t)"
        ),
        OLD | {"g": b""},
    ),
    "moved out": (f"{REPLACE}; os.rename('f', '../f')", {}),
    "O_TMPFILE": (
        (
            "t = os.open('.', os.O_TMPFILE | os.O_WRONLY); os.write(t, b'new'); os.fsync(t); os.unlink('f');"
            "os.link(f'/proc/self/fd/{t}', 'f', src_dir_fd=t)"
        ),
        NEW,
    ),
    "signals during syncs": (
        (
            "import signal; signal.signal(signal.SIGALRM, lambda *_: None); signal.setitimer(0, 0.002, 0.002)\n"
            f"{LIBC}; f = os.open('f', os.O_WRONLY); os.write(f, b'new')\n"
            "assert not any(libc.fdatasync(f) for _ in range(200)); signal.setitimer(0, 0)"
        ),
        NEW,
    ),
}


@pytest.fixture
def folder(tmp_path):
    require_tracing()
    (tmp_path / "1").mkdir()
    (tmp_path / "1" / "f").write_bytes(b"old")
    return tmp_path / "1"


@pytest.fixture
def disk(folder):
    with disk_of(folder, folder / "trace") as disk:
        disk.save_all()
        yield disk


@pytest.mark.parametrize(
    ("script", "expected"),
    [pytest.param(*case, id=name) for name, case in CASES.items()]
    + [pytest.param(*case, id=name, marks=pytest.mark.second_tier) for name, case in MORE_CASES.items()],
)
def test_what_survives(disk, folder, script, expected):
    run_traced(disk, folder, script)
    disk.lose(1)
    assert contents_of(folder) == expected


@pytest.mark.second_tier
def test_loss_returns_to_the_oldest_or_a_late_replacement(disk, folder):
    script = "put('f', b'0', True)\nfor n in range(1, 21): put('t', b'%d' % n); os.rename('t', 'f')"
    states = []
    for seed in range(8):
        run_traced(disk, folder, script)
        disk.lose(seed)
        states.append(int(contents_of(folder)["f"]))
    assert min(states) == 0
    assert 13 <= min(filter(None, states)) <= max(states) < 20


@pytest.mark.parametrize("step", ["os.unlink('job')", "put('job', b'', flags=0)"])
@pytest.mark.second_tier
def test_job_of_a_client_is_not_lost_with_an_earlier_replacement(disk, folder, step):
    second = "put('t', b'done'); os.rename('t', 'f')"
    steps = [second, step] if "unlink" in step else [step, second]
    script = f"{REPLACE}; print(flush=True); input(); " + "; ".join(steps)
    with start_traced(disk, folder, script, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as node:
        node.stdout.readline()
        (folder / "job").write_bytes(b"job")
        node.communicate(b"\n")
    disk.lose(1)
    assert contents_of(folder) == NEW | {"t": b"", "job": b"job"}


@pytest.mark.second_tier
def test_file_of_another_process_is_not_lost_by_moving_it_in(disk, folder, tmp_path):
    (tmp_path / "job").write_bytes(b"new")
    run_traced(disk, folder, "os.rename('../job', 'f')")
    disk.lose(1)
    assert contents_of(folder) == NEW


def test_losses_name_the_file_and_the_bytes(disk, folder):
    run_traced(disk, folder, f"put('log', b'12', True); {REPLACE}; put('log', b'345', flags=os.O_APPEND)")
    assert disk.lose(1) == [("undoes the replacement of", "f", 3), ("loses bytes 2-4 of", "log", 3)]
    assert disk.lose(1) == []


def test_files_outside_the_folder_never_change(disk, folder, tmp_path):
    script = (
        "os.mkdir('../d'); os.symlink('../d', 'link'); put('link/a', b'a'); put('../b', b'b', True);"
        "put('c', b'c'); os.rename('c', '../c'); put('../e', b'e', True); put('trace', b't', True);"
        f"os.mkdir('d'); put('d/a', b'inner', True); {REPLACE}; put('trace', b'race', flags=os.O_APPEND);"
        "os.unlink('d/a'); os.rmdir('d'); os.symlink('../d', 'd')"
    )
    run_traced(disk, folder, script)
    disk.lose(1)
    inside = {"1/f": b"old", "1/t": b"new", "1/d/a": b"inner", "1/trace": b"trace"}
    assert contents_of(tmp_path) == inside | {"d/a": b"a", "b": b"b", "c": b"c", "e": b"e"}
    assert [Path(path).name for path in disk.activity().outside] == ["b", "e"]


@pytest.mark.second_tier
def test_folder_that_becomes_a_link_is_not_followed(disk, folder, tmp_path):
    run_traced(disk, folder, "put('f', b'new', flags=0); os.rename('../1', '../moved'); os.symlink('moved', '../1')")
    assert disk.lose(1) == []
    assert contents_of(tmp_path / "moved") == NEW


@pytest.mark.parametrize(
    ("script", "has_changed", "outside"),
    [
        ("put('log', b'x', flags=os.O_DSYNC)", True, []),
        ("put('trace', b'x', True); put('../log', b'x', flags=os.O_DSYNC)", False, ["log"]),
        pytest.param("put('log', b'x', True)", True, [], marks=pytest.mark.second_tier),
        pytest.param("put('f', b'', flags=os.O_DSYNC); fsync(); fsync('f')", False, [], marks=pytest.mark.second_tier),
        pytest.param("put('../t', b'', True); os.rename('../t', 't')", False, [], marks=pytest.mark.second_tier),
        pytest.param(
            "put('../t', b'', True); os.rename('../t', 't'); put('../u', b'', True);"
            "put('../v', b'', True); fsync('../v')",
            False,
            ["v"],
            marks=pytest.mark.second_tier,
        ),
    ],
)
def test_activity_tells_why_nothing_was_lost(disk, folder, script, has_changed, outside):
    run_traced(disk, folder, script)
    assert disk.lose(1) == []
    activity = disk.activity()
    assert (activity.has_changed, [Path(path).name for path in activity.outside]) == (has_changed, outside)


PLAIN, DSYNC = "p = os.open('f', os.O_RDWR)", "d = os.open('f', os.O_WRONLY | os.O_DSYNC)"
WRITERS = [
    (f"{PLAIN}; {DSYNC}; os.write(p, b'newer')", ("f",)),
    (f"{DSYNC}; {PLAIN}; os.write(p, b'newer')", ("f",)),
    (f"{PLAIN}; {LIBC}; libc.fcntl(p, 4, os.O_DIRECT); os.ftruncate(p, 9)", ("f",)),
    (f"{PLAIN}; {DSYNC}", ()),
    (f"{PLAIN}; os.close(p); {DSYNC}; os.write(d, b'newer')", ()),
    (f"os.open('f', os.O_RDONLY); {DSYNC}; os.write(d, b'newer')", ()),
]


@pytest.mark.parametrize(
    ("script", "untested"), [WRITERS[0], *(pytest.param(*case, marks=pytest.mark.second_tier) for case in WRITERS[1:])]
)
def test_spared_file_is_untested_if_its_writes_need_a_sync(disk, folder, script, untested):
    run_traced(disk, folder, script)
    assert (disk.lose(1), disk.activity().untested) == ([], untested)


@pytest.mark.second_tier
def test_what_another_process_writes_survives(disk, folder):
    (folder / "f").write_bytes(b"client")
    run_traced(disk, folder, "put('f', b'node', flags=os.O_APPEND); put('g', b'old', True); put('g', b'new')")
    (folder / "inbox").write_bytes(b"job")
    disk.lose(1)
    assert contents_of(folder) == {"f": b"client", "g": b"new", "inbox": b"job"}


def test_state_of_the_clock_is_no_data_of_the_node(disk, folder):
    run_traced(disk, folder, "put('../wall_clock.so.run', b'time'); put('../data', b'new')")
    assert [path.name for path in disk.written_outside()] == ["data"]


def test_all_is_durable_before_the_first_fault(folder):
    with disk_of(folder) as disk:
        run_traced(disk, folder, "put('t', b'new'); os.rename('t', 'f')")
        disk.save_all()
        assert (disk.lose(1), contents_of(folder), disk.activity().has_changed) == ([], NEW, False)


@pytest.mark.second_tier
@pytest.mark.parametrize(("constant", "log"), [("COMMIT_SECONDS", b""), ("WRITEBACK_SECONDS", b"x")])
def test_data_becomes_durable_with_time(folder, monkeypatch, constant, log):
    monkeypatch.setattr(f"dscheck.fault_injection.disks.folders.{constant}", 0.01)
    with disk_of(folder) as disk:
        disk.save_all()
        run_traced(disk, folder, f"{REPLACE}; put('log', b'x'); import time; time.sleep(0.02)")
        disk.lose(1)
    assert contents_of(folder) == NEW | {"log": log}


@pytest.mark.second_tier
def test_restored_file_keeps_its_owner_and_permissions(disk, folder):
    (folder / "f").chmod(0o640)
    if os.geteuid() == 0:
        os.chown(folder / "f", 65534, 65534)
    before = (folder / "f").stat()
    run_traced(disk, folder, REPLACE)
    disk.lose(1)
    after = (folder / "f").stat()
    assert (after.st_mode, after.st_uid, after.st_mtime_ns) == (before.st_mode, before.st_uid, before.st_mtime_ns)


def test_stalled_sync_makes_nothing_durable(disk, folder):
    disk.stall(1)
    with start_traced(disk, folder, "put('g', b'g', True); put('f', b'new', True, 0)") as node:
        try:
            assert eventually(disk.has_stalled)
        finally:
            node.kill()
    disk.lose(1)
    assert contents_of(folder) == OLD | {"g": b"g"}
    assert not disk.has_stalled()


@pytest.mark.second_tier
def test_node_dies_with_its_tracer(disk, folder):
    with start_traced(disk, folder, "import time; time.sleep(600)") as node:
        os.kill(disk.pid, signal.SIGKILL)
        assert node.wait(120) == -signal.SIGKILL
    for notice in (disk.catch_up, disk.require_alive):  # Only the first waits until the tracer is gone.
        with pytest.raises(RunEnded) as ended:
            notice()
        assert ended.value.verdict.outcome is RunOutcome.UNKNOWN


def assert_unsupported(action):
    with pytest.raises(RunEnded) as ended:
        action()
    verdict = ended.value.verdict
    assert (verdict.outcome, verdict.problem_kind) == (RunOutcome.INVALID, ProblemKind.UNSUPPORTED)
    assert verdict.notes


@pytest.mark.parametrize("call", ["install_filter", "attach"])
def test_forbidden_mechanism_is_refused(folder, monkeypatch, call):
    def refuse(_):
        raise PermissionError

    monkeypatch.setattr(f"dscheck.host.tracing.{call}", refuse)
    with disk_of(folder) as disk:
        assert_unsupported(disk.require_support)


def test_call_of_another_architecture_is_refused(folder, monkeypatch):
    monkeypatch.setattr("dscheck.host.tracing._ARCHITECTURE", 0)
    with disk_of(folder) as disk:
        assert_unsupported(disk.require_support)


@pytest.mark.may_skip
def test_program_that_hides_from_its_tracer_is_refused(disk, folder):
    if os.geteuid() == 0:
        pytest.skip("nothing is hidden from root")
    run_traced(disk, folder, f"f = os.open('f', os.O_WRONLY); {LIBC}; libc.prctl(4, 0, 0, 0, 0); os.fsync(f)")
    assert_unsupported(lambda: disk.lose(1))


@pytest.mark.may_skip
@pytest.mark.second_tier
def test_program_with_32_bits_is_refused(disk, tmp_path):
    program = tmp_path / "exits"
    source = ".globl _start\n_start: mov $1, %eax; xor %ebx, %ebx; int $0x80\n"
    build = ["cc", "-m32", "-nostdlib", "-static", "-x", "assembler", "-", "-o", program]
    try:
        subprocess.run(build, input=source, text=True, capture_output=True, check=True)
        subprocess.run([program], check=True)
    except OSError, subprocess.SubprocessError:
        pytest.skip("needs a compiler and a kernel for 32-bit x86")
    subprocess.run([program], preexec_fn=disk.enter, check=True)
    assert_unsupported(lambda: disk.lose(1))


def test_full_disk_makes_the_run_unknown(folder, monkeypatch):
    def fail(**_):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr("tempfile.TemporaryFile", fail)
    with disk_of(folder) as disk:
        disk.save_all()
        run_traced(disk, folder, "put('g', b'g', True)")
        with pytest.raises(RunEnded) as ended:
            disk.lose(1)
    assert ended.value.verdict.outcome is RunOutcome.UNKNOWN
    assert contents_of(folder) == OLD | {"g": b"g"}


@pytest.mark.slow
def test_memory_does_not_grow_with_the_data(disk, folder):
    def peak_kilobytes():
        status = Path(f"/proc/{disk.pid}/status").read_text("ascii")
        return int(status.partition("VmHWM:")[2].split()[0])

    peaks = []
    for megabytes in (2, 200):
        append = "put('f', os.urandom(1 << 20), flags=os.O_APPEND)"
        run_traced(disk, folder, f"for n in range({megabytes}):\n {append}\n if n == {megabytes // 2}: fsync('f')")
        disk.lose(1)
        peaks.append(peak_kilobytes())
    assert peaks[1] - peaks[0] < 4000
