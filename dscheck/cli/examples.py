"""`dscheck examples`: list the example specs that ship with dscheck, or copy one."""

import os
import re
from contextlib import ExitStack
from pathlib import Path

import click

from dscheck.base.diagnostics import UserError
from dscheck.base.source import examples_folder
from dscheck.base.wording import closest
from dscheck.cli.console import os_error_text, write_stdout
from dscheck.host.terminal import dscheck_command
from dscheck.results.verdict import EXIT_MET

_RULES = "rules"  # the subfolder of the rule files
_INDEX_ROW = re.compile(r"\| \[(\w+)\]\((?:rules/)?\1\.dsc\) \| (.*) \|")


def _complete_name(_context: click.Context, _parameter: click.Parameter, prefix: str) -> list[str]:
    return [name for name in _names() if name.startswith(prefix)]


@click.command()
@click.argument("name", metavar="[NAME]", required=False, shell_complete=_complete_name)
def examples(name: str | None) -> int:
    """\b
    dscheck examples
    dscheck examples paxos

    List the example specs by topic, or copy the example NAME into the current folder. Its certificate is copied too,
    if it has one. Existing files are never overwritten.
    """
    if name is None:
        write_stdout(_listing())
        return EXIT_MET
    files = _files_of(name.removesuffix(".dsc"))
    _copy_here(files)
    command = dscheck_command("check", [files[0].name])
    if files[0].parent.name == _RULES:
        command = f"edit its templates, and run {dscheck_command('verify', ['LOG', '--rules', files[0].name])}"
    write_stdout(f"wrote {' and '.join(file.name for file in files)}\nnext:  {command}\n")
    return EXIT_MET


def _paths() -> dict[str, Path]:
    folders = (examples_folder(), examples_folder() / _RULES)
    return {path.stem: path for folder in folders for path in folder.glob("*.dsc")}


def _names() -> list[str]:
    return sorted(_paths())


def _listing() -> str:
    """Format the topics and descriptions in the README of the examples."""
    width = max(map(len, _names()))
    lines = []
    for line in (examples_folder() / "README.md").read_text("utf-8").splitlines():
        if line.startswith("## "):
            lines += ["", line.removeprefix("## ")]
        elif row := _INDEX_ROW.fullmatch(line):
            lines.append(f"  {row[1]:<{width}}  {row[2]}")
    return "\n".join(lines).lstrip() + "\n\nCopy one into this folder with `dscheck examples NAME`.\n"


def _files_of(name: str) -> list[Path]:
    """Return an example's spec or rule file, followed by its certificate if it has one."""
    if name not in _names():
        word = name.lower().replace("-", "_")
        containing = sorted((known for known in _names() if word in known), key=len)
        similar = next(iter(containing), "") or closest(word, _names())
        remedy = f"did you mean `{similar}`?" if similar else "run `dscheck examples` to list them"
        raise UserError(f"there is no example `{name}`", remedy)
    paths = (_paths()[name], examples_folder() / f"{name}.proofs.json")
    return [path for path in paths if path.exists()]


def _copy_here(files: list[Path]) -> None:
    """Copy either all the files into the current folder or none of them."""
    with ExitStack() as undo:
        for file in files:
            if os.path.lexists(file.name):
                raise UserError(f"{file.name} already exists", "rename it or use another folder; nothing was written")
            target = Path(file.name)
            try:
                with target.open("xb") as copy:
                    undo.callback(target.unlink)
                    copy.write(file.read_bytes())
            except OSError as error:
                raise UserError(f"cannot write {target}: {os_error_text(error)}") from error
        undo.pop_all()
