"""Sphinx configuration. Build the site with `sphinx-build -W docs site`."""

import os
import re
from pathlib import Path

from dscheck.editors.pygments_lexer import SpecLexer
from dscheck.version import version as dscheck_version

DOCS = Path(__file__).resolve().parent

project = "dscheck"
release = dscheck_version()
extensions = ["myst_parser"]
source_suffix = {".md": "markdown"}
exclude_patterns = ["examples/*", "_*"]
html_theme = "furo"
html_title = "dscheck"
html_static_path = ["_static"]
html_css_files = ["site.css"]
html_show_copyright = False
html_copy_source = False
myst_heading_anchors = 4
myst_enable_extensions = ["attrs_inline"]

_ERROR_LINK = re.compile(r"^- \[DS\d+\]\((.*?)\).*$", re.MULTILINE)
_LINK = re.compile(r"\[(?P<text>[^\]]*)\]\((?P<path>[^)#:\s]+)(?P<anchor>#[^)]*)?\)")

# Sphinx reads only files under docs/, so each page from elsewhere has a placeholder in project/ that links to it.
_ORIGINS = {
    page: (page.parent / _LINK.search(page.read_text("utf-8"))["path"]).resolve() for page in DOCS.glob("project/*.md")
}
_PLACEHOLDERS = {origin: page for page, origin in _ORIGINS.items()}


def adapt_page(_app, name: str, source: list[str]) -> None:
    """Adapt a page that was written to be read in the repository."""
    page = DOCS / f"{name}.md"
    origin = _ORIGINS.get(page, page)
    text = origin.read_text("utf-8")
    if name == "reference/error-codes":
        text = _ERROR_LINK.sub(_inline_error_page, text)
    text = _LINK.sub(lambda link: _link_on_site(link, origin, page), text)
    source[0] = text + _navigation(text) if name == "index" else text


def _navigation(index: str) -> str:
    """Build the sidebar from the sections and links of the index page."""
    trees = []
    for section in index.split("\n## ")[1:]:
        caption = section.partition("\n")[0]
        pages = "\n".join(f"{link['text']} <{link['path']}>" for link in _LINK.finditer(section))
        trees.append(f"\n```{{toctree}}\n:caption: {caption}\n:hidden:\n\n{pages}\n```\n")
    return "".join(trees)


def _inline_error_page(link: re.Match[str]) -> str:
    text = (DOCS / "reference" / link[1]).read_text("utf-8")
    nested = re.sub(r"^#(?= |#)", "##", text, flags=re.MULTILINE)
    return re.sub(r"^```dsc (wrong|right)$", r"\n\1:\n\n```dsc", nested, flags=re.MULTILINE)


def _link_on_site(link: re.Match[str], origin: Path, page: Path) -> str:
    """Point a link in the file `origin` to a page or download of the site. Links to anything else become plain text."""
    target = (origin.parent / link["path"]).resolve()
    if not target.exists():  # code that only looks like a link, or a broken link for Sphinx to report
        return link[0]
    target = _PLACEHOLDERS.get(target, target)
    if target.is_dir() or (target.suffix == ".md" and not target.is_relative_to(DOCS)):
        return link["text"]
    return f"[{link['text']}]({Path(os.path.relpath(target, page.parent)).as_posix()}{link['anchor'] or ''})"


def setup(app) -> None:
    """Register the spec lexer and the page adapter."""
    app.add_lexer("dsc", SpecLexer)
    app.connect("source-read", adapt_page)
