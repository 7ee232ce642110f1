"""A fixture that the tests of the readers share."""

import pytest

import dscheck


@pytest.fixture
def verify(tmp_path):
    """Return a function that verifies some texts as the files `run0.log`, `run1.log` and so on."""

    def verified(*texts, **options):
        paths = [tmp_path / f"run{number}.log" for number in range(len(texts))]
        for path, text in zip(paths, texts, strict=True):
            path.write_text(text)
        return dscheck.verify(paths, **options)

    return verified
