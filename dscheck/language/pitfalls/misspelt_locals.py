"""Warns about `x = e` for a new name, where a variable was probably meant.

A local that is never read at all is an error; see `shorthands.new_locals`. This finds the assignments that remain:

    commit_idx = max(commit_index, upto)        it is read, but `commit_index` is not assigned
    else: backlog = 0                           only another branch reads a local of this name
    _leader = true                              the underscore discards the value, but a variable is named alike
"""

from collections.abc import Iterator

from dscheck.base.diagnostics import Label
from dscheck.base.typos import MIN_LETTERS, is_typo
from dscheck.language import syntax
from dscheck.language.checked import Tables
from dscheck.language.keywords import PYTHON_VALUES
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import walk
from dscheck.language.typechecking.type_rules import fits, plain
from dscheck.language.types import List, Map, Set, Type, Unknown

_ENDINGS = ("s", "es", "d", "ed")  # of plurals and participles
_Local = syntax.PlainValue | syntax.LocalVariable


def check_locals(ctx: Context, member: object, tables: Tables, process: str) -> None:
    """Report such locals in a step, helper or function of a process."""
    owner = ctx.declarations.processes[process]
    variables = {("", name): one for name, one in ctx.declarations.shared.items()}
    variables |= {(process, name): one for name, one in owner.variables.items()}
    assigned = _assigned_in(member)
    for local, rest in _new_locals(ctx, member):
        name = local.name.name
        a_type = tables.type_of.get(id(local if isinstance(local, syntax.LocalVariable) else local.value), Unknown())
        is_read = syntax.Name(name) in walk(rest)
        ordered = ctx.declarations.ordered
        fitting = {key: one for key, one in variables.items() if fits(plain(a_type), ctx.types.variables[key], ordered)}
        if ctx.source.slice(local.name.span).startswith("_") and not is_read:
            _check_discarded(ctx, local, list(fitting.values()))
            continue
        for key, variable in fitting.items():
            meant = variable.name.name
            if meant in assigned:
                continue
            is_distinct = is_read and _is_one_instance(local, meant, ctx.types.variables[key])
            if is_distinct and meant in _assigned_in(owner.declaration):
                continue
            if resembles(name, meant) or (_omits_words(name, meant) and meant not in _assigned_in(owner.declaration)):
                ctx.findings.warning(
                    "DS0431",
                    f"`{name}` is a new local, and this body does not assign the variable `{meant}`",
                    local.name.span,
                    f"did you mean `{meant}`?",
                    related=(Label(variable.name.span, "the variable"),),
                    advice=f"write `{meant}` for the variable; for a local, choose another name, or use `let` or `var`",
                )
        if not is_read:
            message = f"this value of the local `{name}` is never read"
            advice = f"declare `var {name}: …` in the process to keep it, or assign to `_` to discard it"
            ctx.findings.warning("DS0431", message, local.name.span, "it ends with the step", advice=advice)


def _check_discarded(ctx: Context, local: _Local, variables: list[syntax.Variable]) -> None:
    """Report `_x = e` if one of the `variables`, which could all hold that value, may be meant.

    `_term, value = entry` and `_job = jobs.pop()` discard on purpose, unless the process spells variables like that.
    """
    name = ctx.source.slice(local.name.span)
    if not name.strip("_"):
        return
    statement = ctx.source.slice(local.span)
    is_result = isinstance(local.value, syntax.Name | syntax.Unpacked) and not ctx.text(local.value).isidentifier()
    is_pointless = not is_result and statement.partition("=")[0].strip() == name
    candidates = [
        one.name
        for one in variables
        if (is_pointless or one.name.name.startswith("_")) and local.value != syntax.Name(one.name.name)
    ]
    similar = [
        one for one in candidates if resembles(name, one.name) or _omits_words(*sorted((name, one.name), key=len))
    ]
    private = [one for one in candidates if is_pointless and one.name.startswith("_")]
    for meant in (similar or private)[:1]:
        ctx.findings.warning(
            "DS0431",
            f"`{name}` is not a variable, so this value is discarded",
            local.name.span,
            f"did you mean `{meant.name}`?",
            related=(Label(meant.span, "the variable"),),
            advice=f"write `{meant.name}` for the variable, or assign to `_` to discard the value",
        )


def _is_one_instance(local: _Local, variable: str, a_type: Type) -> bool:
    """Return whether a local names one of what a variable sums up, as with `vote` and `votes`, or `ack` and `acked`.

    `vote = votes + 1`, `vote = 0` and `vote = {self}` look like updates of the variable instead.
    """
    if variable not in (local.name.name + ending for ending in _ENDINGS) or isinstance(plain(a_type), Set | Map | List):
        return False
    names = {node.name for node in walk(local.value) if isinstance(node, syntax.Name | syntax.Identifier)}
    is_computed = not names <= {*PYTHON_VALUES, *PYTHON_VALUES.values()}
    return is_computed and variable not in names


def _assigned_in(code: object) -> set[str]:
    return {node.root.name for node in walk(code) if isinstance(node, syntax.Assign)}


def _new_locals(ctx: Context, member: object) -> Iterator[tuple[_Local, syntax.Block]]:
    """Yield the locals that an assignment in the text declares, each with the rest of its block."""
    for node in walk(member):
        blocks = syntax.blocks_of(node) if isinstance(node, syntax.If) else [getattr(node, "body", None)]
        if isinstance(node, syntax.FunctionBody):
            blocks = [node.statements]
        for block in blocks:
            if not isinstance(block, tuple):
                continue
            for position, local in enumerate(block):
                if isinstance(local, _Local) and syntax.is_plain(local) and _is_assignment(ctx, local):
                    yield local, block[position + 1 :]


def _is_assignment(ctx: Context, local: _Local) -> bool:
    """Return False for a local that a rewrite has named, that a loop or pattern binds, or that has `var`."""
    written = ctx.source.slice(local.name.span)
    is_discarded = written.startswith("_") and written.isidentifier() and local.name.name.startswith("unused")
    is_written = written == local.name.name or is_discarded  # `shorthands.new_locals` renames what is discarded.
    is_unpacked_by_loop = isinstance(local, syntax.PlainValue) and local.span == local.name.span
    is_bound = is_unpacked_by_loop or isinstance(local, syntax.Captured)
    return is_written and not is_bound and not ctx.source.slice(local.span).startswith(("var ", "let "))


def resembles(name: str, variable: str) -> bool:
    """Return whether a name is a misspelling or an abbreviation of a variable's. An added word is neither."""
    words, full = name.lower().strip("_").split("_"), variable.lower().strip("_").split("_")
    joined, whole = "".join(words), "".join(full)
    if joined == whole:
        return True
    if len(joined) < MIN_LETTERS or joined.rstrip("0123456789") == whole.rstrip("0123456789"):
        return False
    if len(words) != len(full):
        return len(words) < len(full) and is_typo(joined, whole) and not _omits_words(name, variable)
    pairs = [(word, other) for word, other in zip(words, full, strict=True) if word != other]
    return sorted(words) == sorted(full) or all(is_typo(*pair) or _abbreviates(*pair) for pair in pairs)


def _omits_words(name: str, variable: str) -> bool:
    """Return whether a name is some of the words of a variable's, as `commit` is of `commit_index`."""
    return len(name) >= MIN_LETTERS and set(name.strip("_").split("_")) < set(variable.strip("_").split("_"))


def _abbreviates(word: str, full: str) -> bool:
    """Return whether a word has the first letter of another and some of the rest, as `idx` has of `index`."""
    letters = iter(full)
    return word[:1] == full[:1] and all(letter in letters for letter in word)
