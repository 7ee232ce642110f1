"""Shell completion: the `dscheck completion` command, and the callbacks that complete check names."""

from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

import click

from dscheck.base.diagnostics import SpecError
from dscheck.cli.console import write_stdout
from dscheck.model_checking import pipeline
from dscheck.results.verdict import EXIT_MET

SHELLS = ("bash", "zsh", "fish")
MAX_FILES = 100
"""Maximum number of specs read per directory, to keep completion responsive."""


@click.command()
@click.argument("shell", type=click.Choice(SHELLS))
@click.pass_context
def completion(context: click.Context, shell: str) -> int:
    """Print a shell script that completes commands, options, formats and check names.

    \b
    Examples:
      dscheck completion bash
      dscheck completion fish > dscheck.fish

    \b
    To enable completion permanently, add this line to your shell's startup file:
      bash  eval "$(dscheck completion bash)"   in ~/.bashrc
      zsh   eval "$(dscheck completion zsh)"    in ~/.zshrc
      fish  dscheck completion fish | source    in ~/.config/fish/config.fish
    """
    from click.shell_completion import get_completion_class

    completer_class = get_completion_class(shell)
    assert completer_class is not None, "click knows the shells of SHELLS"
    completer = completer_class(context.find_root().command, {}, "dscheck", "_DSCHECK_COMPLETE")
    # `source()` would start bash to query its version, so the template is filled in directly.
    write_stdout(completer.source_template % completer.source_vars(), document=True)
    return EXIT_MET


def check_names(context: click.Context, _parameter: click.Parameter, incomplete: str) -> list[str]:
    """Complete the names of the checks, sweep members and blocks in the specs on the command line."""
    return _matching_names(context, incomplete, pipeline.check_names)


def block_names(context: click.Context, _parameter: click.Parameter, incomplete: str) -> list[str]:
    """Complete the names of the schedules and timing blocks in the specs on the command line."""
    return _matching_names(context, incomplete, pipeline.block_names)


def _matching_names(
    context: click.Context, incomplete: str, names_in: Callable[[Path], Iterable[tuple[str, int]]]
) -> list[str]:
    arguments = context.params.get("files") or context.params.get("file") or context.args
    names: dict[str, None] = {}
    for path in _spec_paths([arguments] if isinstance(arguments, str) else arguments):
        try:
            names.update((name, None) for name, _ in names_in(path))
        except OSError, SpecError:  # Completion has no way to display errors.
            continue
    return [name for name in names if name.startswith(incomplete)]


def _spec_paths(arguments: Iterable[str]) -> Iterator[Path]:
    for name in arguments:
        path = Path(name)
        if path.is_dir():
            yield from sorted(path.rglob("*.dsc"))[:MAX_FILES]
        elif path.suffix == ".dsc":
            yield path
