"""Message templates such as `Task {name}[{id}] succeeded`, and their translation to regular expressions."""

import re

from dscheck.record import record

HOLE = re.compile(r"(\{[A-Za-z_]\w*\}|\.\.\.)", re.ASCII)
_SKIP, _DISCARD = "...", "{_}"
_QUOTE = "[\"']"
_END_OF_VALUE = r"""(?=[.,;:!?)\]}>"']*+(?:\s|\Z))"""


@record
class Template:
    """One wording of an event.

    Attributes:
        line: where the rule file declares it.
        exact: finds it in a message, with a group for each captured value.
        loose: also finds it if a value contains spaces.
        words: the runs of ASCII letters and digits outside its holes. JSON and logfmt never escape them.
    """

    event: str
    text: str
    line: int
    exact: re.Pattern[str]
    loose: re.Pattern[str]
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
    exact, loose = [], []
    for at, part in enumerate(parts):
        starts, ends = at == 0 or parts[at - 1] == _SKIP, at == len(parts) - 1 or parts[at + 1] == _SKIP
        if part == _SKIP:
            exact.append("" if starts or ends else ".*?")
        elif HOLE.fullmatch(part):
            group = r"\S+?" if part == _DISCARD else rf"(?P<{part[1:-1]}>\S+?)"
            exact.append(r"(?<!\S)" * starts + f"{_QUOTE}?{group}{_QUOTE}?" + _END_OF_VALUE * ends)
        else:
            literal = _literal(part, starts=starts, ends=ends)
            exact.append(literal)
            loose.append(f"(?>.*?{literal})" if starts else f"(?>.+?{literal})")  # Atomic groups keep the time linear.
    words = re.findall(r"[A-Za-z0-9]+", HOLE.sub(" ", text))
    patterns = re.compile("".join(exact), re.DOTALL), re.compile(r"\A" + "".join(loose), re.DOTALL)
    return Template(event, text, line, *patterns, tuple(words))


def _literal(text: str, *, starts: bool, ends: bool) -> str:
    """Return the expression for literal text. A string cannot hold a double quote, so `'` stands for both kinds."""
    escaped = r"\s++".join(map(re.escape, re.split(r"\s+", text))).replace("'", _QUOTE)
    before, after = starts and re.match(r"\w", text, re.ASCII), ends and re.search(r"\w\Z", text, re.ASCII)
    return r"(?<!\w)" * bool(before) + escaped + r"(?!\w)" * bool(after)
