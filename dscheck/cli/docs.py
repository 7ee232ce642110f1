"""`dscheck docs`: list the pages of the manual, or print one."""

import re
import sys
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

import click

from dscheck.base.diagnostics import UserError
from dscheck.base.source import examples_folder
from dscheck.base.wording import closest
from dscheck.cli.console import reading, with_ascii_fallback, write_stdout
from dscheck.results.verdict import EXIT_MET

_LINK = re.compile(r"\[([^\]]+)\]\(([^)]+\.md)\)")
_SKILL = Path(__file__).parents[1] / ".agents" / "skills" / "dscheck"


class _Page(NamedTuple):
    """An entry of the manual's index."""

    name: str
    title: str
    section: str
    path: Path


def _complete_name(_context: click.Context, _parameter: click.Parameter, prefix: str) -> list[str]:
    return [page.name for page in _pages() if page.name.startswith(prefix)]


@click.command()
@click.argument("name", metavar="[PAGE]", required=False, shell_complete=_complete_name)
def docs(name: str | None) -> int:
    """List the pages of the manual and say where they are, or print PAGE as Markdown.

    \b
    Examples:
      dscheck docs
      dscheck docs tutorial
      dscheck docs quick-reference

    PAGE may also be the target of a link, such as faults.md. On a terminal, the page opens in $PAGER.
    """
    if name is None or Path(name).stem == "index":
        write_stdout(_listing())
        return EXIT_MET
    text = _read(_find_page(name).path)
    if sys.stdout.isatty():
        click.echo_via_pager(with_ascii_fallback(text, sys.stdout))
    else:
        write_stdout(text, document=True)
    return EXIT_MET


def _manual_folder() -> Path:
    """Return the wheel's copy of docs/, or the original in an editable installation."""
    return examples_folder().with_name("docs")


def _read(path: Path) -> str:
    with reading(str(path)):
        return path.read_text("utf-8")


def _pages() -> list[_Page]:
    """Return the installed pages in the order of the index. A wheel omits those for contributors."""
    folder = _manual_folder()
    pages = []
    for section in _read(folder / "index.md").split("\n## ")[1:]:
        heading, _, entries = section.partition("\n")
        for title, target in _LINK.findall(entries):
            path = folder / target
            # Outside docs/, several files are called README.md.
            name = path.stem if not target.startswith("..") else title.lower().replace(" ", "-")
            if path.is_file():
                pages.append(_Page(name, title, heading, path))
    return pages


def _listing() -> str:
    pages = _pages()
    width = max(len(page.name) for page in pages)
    lines = []
    for section, members in groupby(pages, key=lambda page: page.section):
        lines += [section, *(f"  {page.name:<{width}}  {page.title}" for page in members), ""]
    lines += [
        "Read a page with `dscheck docs PAGE`. Start with `tutorial` or `quick-reference`.",
        f"The Markdown files are in {_manual_folder()}",
        "`dscheck examples --all` copies the specs and traces that they mention.",
        f"Instructions for a coding assistant are in {_SKILL}",
    ]
    return "\n".join(lines) + "\n"


def _find_page(name: str) -> _Page:
    """Return the page with this name or link target.

    Raises:
        UserError: there is no such page.
    """
    pages = _pages()
    target = name.partition("#")[0]
    word = Path(target).name.lower().removesuffix(".md").replace("_", "-")
    for page in pages:
        if word == page.name or page.path in (_manual_folder() / target, _manual_folder() / ".." / target):
            return page
    if re.fullmatch(r"ds\d{4}", word):
        raise UserError(f"`{word.upper()}` is an error code, not a page", f"run `dscheck explain {word.upper()}`")
    related = [page.name for page in pages if word and word in f"{page.name} {page.title.lower()}"]
    similar = next(iter(related), "") or closest(word, [page.name for page in pages])
    remedy = f"did you mean `{similar}`?" if similar else "run `dscheck docs` to list the pages"
    raise UserError(f"the manual has no page `{name}`", remedy)
