"""The manual as a wheel lays it out."""

import posixpath
import re
import runpy
from pathlib import Path, PurePosixPath

import pytest

from tests.support.fixtures.manual import BLOCK, ROOT

pytestmark = pytest.mark.second_tier


def test_every_link_leads_to_an_installed_file(tmp_path):
    included = runpy.run_path(str(ROOT / "docs" / "wheel_layout.py"))["files_to_include"](tmp_path)
    sources = {path.relative_to(ROOT).as_posix(): path for path in (ROOT / "dscheck").rglob("*")}
    sources |= {place: Path(source) for source, place in included.items()}
    folders = {str(PurePosixPath(place).parent) for place in sources}
    targets = set()
    for place, source in sources.items():
        if place.endswith(".md"):
            prose = BLOCK.sub("", source.read_text("utf-8"))
            links = re.findall(r"\]\(([^)#:\s]+)(?:#[^)]*)?\)", prose)
            targets |= {(place, posixpath.normpath(f"{place}/../{link}")) for link in links}
    assert ("dscheck/docs/reference/error-codes.md", "dscheck/language/errors/DS0201.md") in targets
    assert not [(page, target) for page, target in targets if target not in sources and target not in folders]
