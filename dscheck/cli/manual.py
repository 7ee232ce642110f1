"""The installed manual: its pages and their sections."""

import re
from pathlib import Path
from typing import NamedTuple

from dscheck.base.source import examples_folder
from dscheck.cli.console import reading

_LINK = re.compile(r"\[([^\]]+)\]\(([^)]+\.md)\)")
_FENCE_OR_HEADING = re.compile(r"^```.*?^```$|^(?P<marks>#+) (?P<heading>[^\n]+)", re.MULTILINE | re.DOTALL)


class Page(NamedTuple):
    """An entry of the manual's index, which lists it under the heading `part`."""

    name: str
    title: str
    part: str
    path: Path


class Section(NamedTuple):
    """A heading of a page. `text` includes the subsections, and `own_text` ends before the first."""

    page: Page
    heading: str
    text: str
    own_text: str

    @property
    def anchor(self) -> str:
        """The name of the heading in a link, as GitHub and the site derive it."""
        return re.sub(r"[^\w -]", "", self.heading.lower()).replace(" ", "-")


def manual_folder() -> Path:
    """Return the wheel's copy of docs/, or the original in an editable installation."""
    return examples_folder().with_name("docs")


def read(path: Path) -> str:
    """Return the text of a file of the manual."""
    with reading(str(path)):
        return path.read_text("utf-8")


def pages() -> list[Page]:
    """Return the installed pages in the order of the index. A wheel omits those for contributors."""
    folder = manual_folder()
    found = []
    for part in read(folder / "index.md").split("\n## ")[1:]:
        heading, _, entries = part.partition("\n")
        for title, target in _LINK.findall(entries):
            path = folder / target
            # Outside docs/, several files are called README.md.
            name = title.lower().replace(" ", "-") if target.startswith("..") else path.stem
            if path.is_file():
                found.append(Page(name, title, heading, path))
    return found


def find_page(name: str) -> Page | None:
    """Return the page with this name or link target, if there is one."""
    folder = manual_folder()
    word = Path(name).name.lower().removesuffix(".md").replace("_", "-")
    from_root = re.sub(r"^(\.\./)+", "", name)
    for page in pages():
        if page.name == word or page.path == folder / ".." / from_root:
            return page
    return None


def sections(page: Page) -> list[Section]:
    """Split a page at its headings. A comment in a code block is no heading."""
    text = read(page.path)
    headings = [match for match in _FENCE_OR_HEADING.finditer(text) if match["heading"]]
    found = []
    for position, match in enumerate(headings):
        later = headings[position + 1 :]
        own_end = later[0].start() if later else len(text)
        end = next((other.start() for other in later if len(other["marks"]) <= len(match["marks"])), len(text))
        found.append(Section(page, match["heading"], text[match.start() : end], text[match.start() : own_end]))
    return found
