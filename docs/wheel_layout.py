"""Place the manual and the examples in a wheel, for dscheck/build_hook.py.

A wheel has only the folder `dscheck`, so links that were written for the repository would lead nowhere. From docs/,
`../traces/a.log` must become `../example_traces/a.log`, and `../dscheck/language` must become `../language`.
"""

import os
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
_MANUAL = ("docs/**/*.md", "docs/*.json", "docs/examples/*.*", "docs/pictures/*.*")
_OTHER_PAGES = ("README.md", "CHANGELOG.md", "bench/README.md")
_EXAMPLES = {"specs": "specs", "traces": "example_traces"}  # The package has a folder `traces` of its own.
_LINK = re.compile(r"\[(?P<text>[^\]]*)\]\((?P<path>[^)#:\s]+)(?P<anchor>#[^)]*)?\)")


def added_files() -> dict[Path, Path]:
    """Map each file that a wheel takes from outside the package to its path in the wheel."""
    places = {}
    for pattern in (*_MANUAL, *_OTHER_PAGES):
        for path in ROOT.glob(pattern):
            if path.parent != ROOT / "docs" / "project":  # placeholders for the site
                places[path] = "dscheck" / path.relative_to(ROOT)
    for folder, name in _EXAMPLES.items():
        for path in (ROOT / folder).rglob("*"):
            if path.is_file() and "__pycache__" not in path.parts:
                places[path] = Path("dscheck", name, path.relative_to(ROOT / folder))
    return places


def files_to_include(scratch: Path) -> dict[str, str]:
    """Map files to their paths in the wheel. A page whose links must change is rewritten into `scratch`."""
    added = added_files()
    places = added | {path: path.relative_to(ROOT) for path in (ROOT / "dscheck").rglob("*")}
    for path, place in added.items():
        if path.parent != ROOT:
            places[path.parent] = place.parent
    included = {}
    for path, place in places.items():
        source = path
        if path.suffix == ".md":
            text = path.read_text("utf-8")
            adapted = _with_links_in_wheel(text, path, places)
            if adapted != text:
                source = scratch / place
                source.parent.mkdir(parents=True, exist_ok=True)
                source.write_text(adapted, "utf-8", newline="\n")
        if path in added or source != path:
            included[str(source)] = place.as_posix()
    return included


def _with_links_in_wheel(text: str, page: Path, places: dict[Path, Path]) -> str:
    """Point each link at the installed copy of its target. A link to a file that is not installed becomes text."""

    def adapt(link: re.Match[str]) -> str:
        target = Path(os.path.normpath(page.parent / link["path"]))
        if not target.exists():  # code that only looks like a link
            return link[0]
        if target not in places:
            return link["text"]
        path = Path(os.path.relpath(places[target], places[page].parent)).as_posix()
        return f"[{link['text']}]({path}{link['anchor'] or ''})"

    return _LINK.sub(adapt, text)
