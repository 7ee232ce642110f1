"""The options of `check` and `sweep` that select how to search, and where to store states."""

import click

from dscheck.base.options import SEARCHES, STORES
from dscheck.cli.check_runner import CLUSTER_OPTION, DISK_OPTION, with_options
from dscheck.model_checking.engines.registry import ENGINES, UnknownEngine, engine_named


def _validate_engine(_context: click.Context, _option: click.Parameter, name: str) -> str:
    """Validate the value of `--engine`."""
    try:
        engine_named(name)
    except UnknownEngine as error:
        raise click.BadParameter(str(error)) from error
    return name


def _complete_engine(_context: click.Context, _option: click.Parameter, incomplete: str) -> list[str]:
    return [name for name in ("auto", *(engine.name for engine in ENGINES)) if name.startswith(incomplete)]


search_options = with_options(
    click.option(
        "--engine",
        default="auto",
        show_default=True,
        callback=_validate_engine,
        metavar="NAME",
        shell_complete=_complete_engine,
        help=f"Select the search engine: auto, {', '.join(engine.name for engine in ENGINES)}.",
    ),
    click.option(
        "--reduce",
        metavar="LIST",
        default="auto",
        show_default=True,
        help="Select state-space reductions: auto, none, all, or a comma-separated list of values (dead variables), "
        "dead (dead messages), order (partial-order reduction), symmetry, ranks (of Lamport timestamps), and for real "
        "time inclusion (of zones) and hull (convex hulls of zones). histories tries a SAT proof of the invariants "
        "before any search. auto decides from the size of the model.",
    ),
    click.option(
        "--search",
        type=click.Choice(SEARCHES),
        metavar="NAME",
        default="auto",
        show_default=True,
        help="Select the search order: auto, bfs (breadth-first) or guided, which looks for deep bugs in models that "
        "are too large to exhaust. auto runs both side by side.",
    ),
    click.option(
        "--seed", type=click.IntRange(0), default=0, metavar="N", help="Seed the random choices of guided search."
    ),
)
store_options = with_options(
    click.option(
        "--store",
        type=click.Choice(STORES),
        metavar="NAME",
        default="auto",
        show_default=True,
        help="Select how visited states are stored: auto, plain, compact (also called tree) or fingerprint. "
        "Fingerprints can miss states. auto uses plain until memory is full, then compact.",
    ),
    DISK_OPTION,
    CLUSTER_OPTION,
)
