"""`dscheck format`: rewrite specs in the standard style, or check that they follow it."""

import sys
from difflib import unified_diff
from pathlib import Path

import click

from dscheck.base.decoding import decoded, is_decoded_exactly
from dscheck.base.diagnostics import SpecError, UserError
from dscheck.base.source import SourceFile
from dscheck.base.wording import counted
from dscheck.cli.console import print_error, reading, style_for, write_stderr, write_stdout
from dscheck.cli.output_file import OutputFile
from dscheck.language.formatting.formatter import format_spec
from dscheck.language.inputs import find_specs
from dscheck.report.text.diagnostics_as_text import diagnostics_as_text
from dscheck.results.verdict import EXIT_INVALID_INPUT, EXIT_MET, EXIT_NOT_MET

STANDARD_INPUT = "-"


@click.command("format")
@click.argument("files", nargs=-1, required=True, metavar="FILE...", type=click.Path())
@click.option("--check", "only_check", is_flag=True, help="Do not write files; exit with 1 if any would change.")
@click.option("--diff", is_flag=True, help="Print a diff instead of writing files; exit with 1 if any would change.")
def format_specs(files: tuple[str, ...], only_check: bool, diff: bool) -> int:
    """Format specs in place.

    \b
    Examples:
      dscheck new mutex
      dscheck format specs
      dscheck format --diff specs/mutex.dsc

    Line breaks inside brackets are preserved, and such lines are wrapped at 100 characters where possible.

    FILE is a spec, a directory to search for *.dsc files, or - to format standard input to standard output.
    """
    code = EXIT_MET
    found, skipped = find_specs(files, with_rules=True)
    if skipped:
        write_stderr(f"{counted(len(skipped), 'file')} of other tools skipped")
    for name in map(str, found):
        try:
            with reading(name):
                data = _read(name)
            source = SourceFile("<stdin>" if name == STANDARD_INPUT else name, decoded(data)).with_references()
            text = format_spec(source)
            is_written = not (only_check or diff) and (name == STANDARD_INPUT or text != source.text)
            if is_written and not is_decoded_exactly(data):  # Escapes would replace the user's characters.
                raise UserError(
                    f"{source.path} is not formatted, since some of its bytes are not UTF-8; save it as UTF-8"
                )
        except SpecError as error:
            write_stderr(diagnostics_as_text(error.source, error.diagnostics, style=style_for(sys.stderr)) + "\n")
            code = EXIT_INVALID_INPUT
            continue
        except UserError as error:
            print_error(str(error))
            code = EXIT_INVALID_INPUT
            continue
        if only_check or diff:
            if text != source.text:
                code = code or EXIT_NOT_MET
                write_stdout(_diff(name, source.text, text) if diff else f"{name} would change\n", document=True)
        elif name == STANDARD_INPUT:
            write_stdout(text, document=True)
        elif text != source.text:
            with OutputFile.open(name) as target:
                assert target is not None
                target.write(text)
            write_stderr(f"{name} changed")
    return code


def _read(name: str) -> bytes:
    if name == STANDARD_INPUT:
        return sys.stdin.buffer.read()
    if Path(name).is_dir():
        raise UserError(f"there is no readable spec (*.dsc) in {name}")
    return Path(name).read_bytes()


def _diff(name: str, before: str, after: str) -> str:
    lines = unified_diff(before.splitlines(), after.splitlines(), name, f"{name} (formatted)", lineterm="")
    return "".join(f"{line}\n" for line in lines)
