"""Message templates such as `Task {name}[{id}] succeeded`, and their translation to regular expressions."""

import re

from dscheck.base.record import record

HOLE = re.compile(r"(\{[A-Za-z_]\w*\}|\.\.\.)", re.ASCII)
_SKIP, _DISCARD = "...", "{_}"
_QUOTE = "[\"']"
_QUOTED = r"""(?:"[^"]*+"|'[^']*+')"""
# Python's default layout leaves no space before the message, as in `INFO:root:17 done`.
_START_OF_VALUE = r"(?<!\S)(?:\S*?\b(?:DEBUG|INFO|WARNING|ERROR|CRITICAL)[:|](?:[A-Za-z_][\w.]*+[:|])?(?=\S))?"
# A value keeps the brackets that it opens, as in `charge[8f2c]`, so that it equals its capture within a template.
_LAST_VALUE = r"(?>\([^\s()]*+\)|\[[^\s\[\]]*+\]|\{[^\s{}]*+\}|<[^\s<>]*+>|\S)+?"
_CLOSING = r"""[.,;:!?)\]}>"']*+(?:\s|\Z)"""
# It ends before closing punctuation, or before the next pair of `id=7,took=3`.
_END_OF_VALUE = rf"""(?={_CLOSING}|[,;](?:[A-Za-z_]\w*+=|["']\w++["']:))"""
# One value may have several parts, as have `('10.0.0.1', 80)` and `cn=bob,ou=eu`.
_COMPOUND = rf"\([^()]*+\)|\[[^\[\]]*+\]|<[^<>]*+>|[A-Za-z_][\w.:/-]*+=[^\s=,;]\S*?(?={_CLOSING})"


@record
class Template:
    """One wording of an event.

    Attributes:
        line: where the rule file declares it.
        exact: finds it in a message, with a group for each captured value.
        loose: also finds it if a value contains spaces.
        doubled: finds it twice in a row, as threads that call `print` may write it.
        words: the runs of ASCII letters and digits outside its holes. JSON and logfmt never escape them.
    """

    event: str
    text: str
    line: int
    exact: re.Pattern[str]
    loose: re.Pattern[str]
    doubled: re.Pattern[str]
    words: tuple[str, ...]


def problem_of(text: str) -> tuple[str, str] | None:
    """Return what is wrong with a template and a remedy, if anything is."""
    parts = HOLE.split(text)
    names = [hole for hole in parts[1::2] if hole not in (_SKIP, _DISCARD)]
    if not "".join(parts[::2]).strip():
        return "the template has no literal text", "write the words that tell this event from other lines"
    if repeated := [name for name in names if names.count(name) > 1]:
        return f"the template captures `{repeated[0]}` twice", "rename one of them, or discard it with `{_}`"
    if any(not parts[at] and _SKIP not in (parts[at - 1], parts[at + 1]) for at in range(2, len(parts) - 1, 2)):
        return "nothing separates two values of the template", "capture them as one, or write the text between them"
    if hole := re.search(r"\{(?:[\w.-]*|\w*[:!][<>.\w]+)\}", " ".join(parts[::2])):
        return f"`{hole[0]}` is not a capture", "write a plain name such as `{id}`, or `{_}` to discard the value"
    return None


def template_of(event: str, text: str, line: int) -> Template:
    """Compile a template that has no problem."""
    parts = [part for part in re.split(rf"\s*(\.\.\.)\s*|{HOLE.pattern}", text.strip(), flags=re.ASCII) if part]
    exact, loose, bare = [], [], []
    for at, (before, part, after) in enumerate(zip([_SKIP, *parts], parts, [*parts[1:], _SKIP], strict=False)):
        starts, ends = before == _SKIP, after == _SKIP
        if part == _SKIP:
            is_greedy = at == len(parts) - 2 and HOLE.fullmatch(after)  # `... {name}` captures the last word.
            exact.append("" if starts or ends else ".*" if is_greedy else ".*?")
            bare.append(exact[-1])
        elif HOLE.fullmatch(part):
            in_quotes = before.endswith("'") and after.startswith("'")
            unquoted = f"{_COMPOUND}|{_LAST_VALUE}" if ends else r"\S+?"
            value = r"""[^"']+?|\S+?""" if in_quotes else f"{_QUOTED}|{unquoted}"
            group = f"(?:{value})" if part == _DISCARD else f"(?P<{part[1:-1]}>{value})"
            exact.append(_START_OF_VALUE * starts + group + _END_OF_VALUE * ends)
            bare.append(r"(?<!\S)" * (at == 0) + r"\S+?")
        else:
            literal = _literal(part, starts=starts, ends=ends)
            exact.append(literal)
            bare.append(_literal(part, starts=False, ends=False))
            loose.append(f"(?>.*?{literal})" if starts else f"(?>.+?{literal})")  # Atomic groups keep the time linear.
    words = re.findall(r"[A-Za-z0-9]+", HOLE.sub(" ", text))
    doubled = "".join(bare) + "".join(bare).removeprefix(r"(?<!\S)")
    patterns = (re.compile(one, re.DOTALL) for one in ("".join(exact), r"\A" + "".join(loose), doubled))
    return Template(event, text, line, next(patterns), next(patterns), next(patterns), tuple(words))


def captures_of(match: re.Match[str]) -> dict[str, str]:
    """Return the values in a match of `Template.exact`, without their quotes."""
    return {name: value.strip("\"'") for name, value in match.groupdict().items()}


def _literal(text: str, *, starts: bool, ends: bool) -> str:
    """Return the expression for literal text. A string cannot hold a double quote, so `'` stands for both kinds."""
    escaped = r"\s++".join(map(re.escape, re.split(r"\s+", text))).replace("'", _QUOTE)
    before, after = starts and re.match(r"\w", text, re.ASCII), ends and re.search(r"\w\Z", text, re.ASCII)
    return r"(?<!\w)" * bool(before) + escaped + r"(?!\w)" * bool(after)
