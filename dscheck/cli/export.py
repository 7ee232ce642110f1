"""`dscheck export`: translate the checks of a spec to TLA+."""

from collections.abc import Mapping
from pathlib import Path

import click

from dscheck.base.diagnostics import UserError
from dscheck.base.options import CheckOptions
from dscheck.base.source import SourceFile
from dscheck.cli.check_runner import SET_OPTION
from dscheck.cli.completion import check_names
from dscheck.cli.console import os_error_text, reading, write_stderr, write_stdout
from dscheck.model_checking.pipeline.tla import export_spec
from dscheck.results.verdict import EXIT_MET


@click.command()
@click.argument("file", metavar="FILE", type=click.Path())
@click.option("--to", type=click.Choice(["tla"]), expose_value=False, help="The target language: TLA+, the default.")
@click.option(
    "--check",
    "checks",
    multiple=True,
    metavar="NAME",
    shell_complete=check_names,
    help="Export only this check. May be repeated.",
)
@SET_OPTION
@click.option(
    "-o",
    "--output",
    "directory",
    required=True,
    metavar="DIR",
    type=click.Path(file_okay=False, path_type=Path),
    help="Write the files to DIR, replacing files with the same names.",
)
def export(file: str, checks: tuple[str, ...], constants: Mapping[str, str], directory: Path) -> int:
    """Write a TLA+ module and a TLC configuration for each check of a spec.

    \b
    Examples:
      dscheck examples paxos
      dscheck export paxos.dsc --to tla -o tla
      dscheck export paxos.dsc --check two -o tla

    Prints the path of each module. Whatever is not exported is listed with its line on standard error.
    """
    with reading(file):
        exports = export_spec(SourceFile.read(Path(file)), CheckOptions(checks=checks, constants=constants))
    for exported in exports:
        try:
            directory.mkdir(parents=True, exist_ok=True)
            path = exported.write(directory)
        except OSError as error:
            message = f"cannot write to {directory}: {os_error_text(error)}"
            raise UserError(message, "choose another directory with -o") from error
        write_stdout(f"{path}\n")
    for note in dict.fromkeys(note for exported in exports for note in exported.notes):
        names = [exported.name for exported in exports if note in exported.notes]
        write_stderr(f"note: {note}" if len(names) == len(exports) else f"note on {', '.join(names)}: {note}")
    omissions = {(omission.line, omission.text) for exported in exports for omission in exported.omissions}
    for line, text in sorted(omissions):
        write_stderr(f"{file}:{line}: not exported: {text}")
    return EXIT_MET
