"""`dscheck show`: print an intermediate representation of a spec."""

from collections.abc import Mapping
from pathlib import Path

import click

from dscheck.base.diagnostics import Refused, UserError
from dscheck.base.options import CheckOptions
from dscheck.base.source import SourceFile
from dscheck.cli.check_runner import SET_OPTION
from dscheck.cli.completion import check_names
from dscheck.cli.console import reading, write_stderr, write_stdout
from dscheck.language.analysis import read_spec
from dscheck.language.inputs import split_check_names
from dscheck.model_checking.pipeline.show import show_generated, show_ir, show_reductions, show_syntax
from dscheck.results.verdict import EXIT_MET


@click.command()
@click.argument("file", metavar="FILE", type=click.Path())
@click.option("--syntax", "stage", flag_value="syntax", help="Print the syntax tree.")
@click.option("--ir", "stage", flag_value="ir", default="ir", help="Print the transition system (default).")
@click.option("--python", "stage", flag_value="python", help="Print the Python code that the reference engine runs.")
@click.option("--c", "stage", flag_value="c", help="Print the native engine's bytecode as C data.")
@click.option(
    "--reductions", "stage", flag_value="reductions", help="Print which state-space reductions apply, or why none does."
)
@SET_OPTION
@click.option("--check", "name", metavar="NAME", shell_complete=check_names, help="Use the settings of this check.")
def show(file: str, stage: str, constants: Mapping[str, str], name: str | None) -> int:
    """Print an intermediate representation of a spec, such as its transition system or generated code.

    \b
    Examples:
      dscheck new mutex
      dscheck show specs/mutex.dsc
      dscheck show specs/mutex.dsc --python --check safe

    FILE::CHECK uses the settings of that check.
    """
    (file,), file_checks = split_check_names([file])
    if file_checks:
        if name:
            raise click.UsageError("name the check either after `::` or with --check")
        (name,) = file_checks[file]
    options = CheckOptions(checks=(name,) if name else (), constants=constants)
    try:
        with reading(file):
            match stage:
                case "syntax":
                    text = show_syntax(Path(file))
                case "python":
                    text = show_generated(Path(file), options, "reference")
                case "c":
                    text = show_generated(Path(file), options, "native")
                case "reductions":
                    text = show_reductions(Path(file), options)
                case _:
                    text = show_ir(Path(file), options)
            if constants and stage != "syntax" and Path(file).is_file():  # A pipe cannot be read twice.
                _print_override_notes(file, name or None, constants)
    except Refused as error:
        hint = "this spec runs on the reference engine; use `--python` to see its code"
        raise UserError(f"cannot compile {file} to bytecode: {error}", hint) from error
    write_stdout(text if text.endswith("\n") else text + "\n", document=True)
    return EXIT_MET


def _print_override_notes(file: str, check: str | None, constants: Mapping[str, str]) -> None:
    from dscheck.model_checking.model.run_settings import override_notes

    for note in override_notes(read_spec(SourceFile.read(Path(file))), check, constants):
        write_stderr(f"note: {note}")
