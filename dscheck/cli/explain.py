"""`dscheck explain`: print the documentation of an error code."""

import re
from importlib.resources import files

import click

from dscheck.base.diagnostics import UserError
from dscheck.base.wording import closest
from dscheck.cli.console import write_stdout
from dscheck.results.verdict import EXIT_MET

_CODE = re.compile(r"(?:ds)?0*(\d{1,4})", re.IGNORECASE)


@click.command()
@click.argument(
    "code",
    required=False,
    metavar="[CODE]",
    shell_complete=lambda _context, _argument, incomplete: [
        name for name in pages() if name.startswith(incomplete.upper())
    ],
)
def explain(code: str | None) -> int:
    """Explain an error code, with an incorrect and a corrected example.

    \b
    Examples:
      dscheck explain DS0201
      dscheck explain

    Without CODE, list all codes.
    """
    known = pages()
    if code is None:
        write_stdout("".join(f"{name}  {_title(text)}\n" for name, text in known.items()))
        return EXIT_MET
    match = _CODE.fullmatch(code.strip())
    name = f"DS{int(match[1]):04}" if match else code.strip().upper()
    if name in known:
        write_stdout(known[name].rstrip() + "\n")
        return EXIT_MET
    close = closest(name, known)
    hint = f"did you mean {close}?" if close else "`dscheck explain` lists all codes"
    raise UserError(f"there is no error code {code}", hint)


def pages() -> dict[str, str]:
    """Return the text of every error page, keyed and sorted by code."""
    folder = files("dscheck.language") / "errors"
    entries = [entry for entry in folder.iterdir() if entry.name.startswith("DS") and entry.name.endswith(".md")]
    return {
        entry.name.removesuffix(".md"): entry.read_text(encoding="utf-8")
        for entry in sorted(entries, key=lambda entry: entry.name)
    }


def _title(page: str) -> str:
    """Extract the title from a heading of the form `# DS0201 · title`."""
    head = page.partition("\n")[0].lstrip("# ")
    return head.partition("·")[2].strip() or head
