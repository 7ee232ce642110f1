"""No sidecar is skipped because of the case of its suffix."""

import pytest

from dscheck.testing.pytest_support.trace_detection import is_read_with_trace


@pytest.mark.parametrize(
    ("files", "is_read"),
    [(["x.TRACE.JSONL"], True), ([], False), (["x.trace.jsonl", "x.trace.toml"], False)],
    ids=["its trace", "no trace", "another sidecar"],
)
def test_sidecar_is_left_to_a_trace_only_if_that_reads_it(tmp_path, files, is_read):
    for name in ("x.trace.TOML", *files):
        (tmp_path / name).touch()
    if len(list(tmp_path.iterdir())) <= len(files):
        pytest.skip("this file system ignores the case of names")
    assert is_read_with_trace(tmp_path / "x.trace.TOML") is is_read
