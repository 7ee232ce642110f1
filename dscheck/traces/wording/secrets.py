"""Recognizes the common forms of passwords, keys and tokens."""

import re
from collections.abc import Iterator
from typing import NamedTuple

from dscheck.base.lazy_pattern import lazy_pattern

MASK = "***"
CUT = "…"  # marks the place at which a text was shortened

_KINDS_OF_KEY = ("api", "access", "account", "private", "auth", "signing", "encryption", "master")
# Every form has one of these. Looking for them is far quicker than matching.
_KEYWORDS = (
    *("pass", "pwd", "secret", "credential", "token", "authorization", "cookie", "bearer", "basic"),
    *("identified", "://", "@tcp(", "@unix(", "eyj", "ghp_", "gho_", "ghu_", "ghs_", "ghr_", "github_pat_", "glpat-"),
    *("xox", "sk-", "sk_", "akia", "_key", "-key", "private key"),
    *(f"{kind}key" for kind in _KINDS_OF_KEY),
)
_ASSIGNS = r"""(?:\\*["'])?[ \t]*+(?:=>|:=|=(?!=)|:)[ \t]*+"""
_QUOTED = r"""b?(?P<quote>\\*["'])(?P<quoted>(?:(?!(?P=quote))(?>\\.|.)){0,2000}?)(?:(?P=quote)|…\W*$|(?<! )…\s|$)"""
# A comma or the like ends a value only if another pair, or nothing, follows.
_WORD = r"""(?:\\*["'])?(?P<word>(?>[^\s,;&]|[,;&](?=\w++(?![=:])))++)"""
_VALUE = rf"(?:{_QUOTED}|{_WORD})"
_CLOSING = "\"'`)]}>.:\\" + CUT  # These end a word, and belong to the text around it.
# `pass: ` is how test frameworks report a success.
_NAMES = (
    r"pass(?:word|wd|phrase|code)|pwd|(?<![a-z])pass(?!: )|secret(?:[_-]?key(?:_base)?)?|credentials?|token"
    rf"|(?:{'|'.join(_KINDS_OF_KEY)})[_-]?key"
)
_FORMS = tuple(
    lazy_pattern(pattern, re.IGNORECASE | re.MULTILINE)
    for pattern in (
        r"://[^\s/:@]*+:(?P<word>[^\s/]+(?=@)|(?!\d*…)[^\s/@…]++(?=…))",  # postgres://user:password@host
        r"://(?P<word>(?=[^\s/@]*\d)[\w-]{16,}+)@",  # https://token@host, but not akka://system@host
        r"\b\w{1,64}+:(?P<word>\S{1,128}?)@(?:tcp|unix)\(",  # user:password@tcp(host), for MySQL in Go
        rf"(?P<name>authorization){_ASSIGNS}\[?(?:\\*[\"'])?(?:(?:basic|bearer|digest|token|apikey) )?{_VALUE}",
        rf"(?P<name>cookie){_ASSIGNS}(?:{_QUOTED}|(?P<word>[^\s;]++(?>; ?[\w.-]++=[^\s;]*+)*+))",
        r"\b(?:bearer|basic) (?=\S*[\d=])(?P<word>[\w.~+/=-]{8,})",
        rf"(?P<name>{_NAMES}){_ASSIGNS}{_VALUE}",
        rf"--(?:\w++-)*?(?P<name>{_NAMES}) ++(?!-){_VALUE}",
        rf"\b(?P<name>password|identified by) {_QUOTED}",  # SQL
        rf"<(?P<name>{_NAMES})>(?P<quoted>[^<\n]++)</",
        r"PRIVATE KEY-----(?>\\+n|\s)*+(?P<word>(?>[\w+/=]{16,}+(?>\\+n|\s)*+)++)",
        r"\b(?P<word>(?-i:eyJ)[\w-]{8,}+\.[\w.-]++)",  # a JSON Web Token
        r"\b(?P<word>(?-i:gh[pousr]_|github_pat_|glpat-|xox[abprs]-|sk[-_]|AKIA)[\w-]{16,})",  # well-known issuers
    )
)
_NO_VALUE = lazy_pattern(r"""(?i)(?:true|false|none|null|nil|\*+|\W*)$|\{(?:\w*(?:\.\.\.)?(?:\}|$)|\\*["'])""")
_OF_LOGIN = lazy_pattern(r"(?i)(?:api|access|private|auth|signing|refresh|session|id)[_-]?token$")
# A fencing token is a number, perhaps with a label or an epoch: 17, t17, lease-17, 3.17, (3, 17), 0x11.
_FENCING_TOKEN = lazy_pattern(r"(?i)\W?(?:[a-z]{0,2}|[a-z]+\d*[-_:#/])\d{1,20}(?:[.:,-]\d+)*|0x[\da-f]{1,16}|.{1,3}")
_NAME_BEFORE = lazy_pattern(r"\w*$")
_MAX_NAME_LENGTH = 64


class Secret(NamedTuple):
    """A secret in a text.

    Attributes:
        start: the index at which `value` begins.
        name: the key whose value it is, such as `DB_PASSWORD`; empty if it has none.
        phrase: the text by which it was recognized, up to the end of the value.
    """

    start: int
    value: str
    name: str
    phrase: str


def may_have_secret(text: str) -> bool:
    """Return False for most texts without a secret, quickly."""
    lower = text.lower()
    return any(keyword in lower for keyword in _KEYWORDS)


def secrets_in(text: str) -> Iterator[Secret]:
    """Yield the secrets of a text. Those of different forms may overlap.

    >>> [secret.value for secret in secrets_in("redis://app:hunter2@db password=1234 token=7")]
    ['hunter2', '1234']
    """
    if not may_have_secret(text):
        return
    for form in _FORMS:
        position = 0
        while match := form.search(text, position):
            group = "word" if match.groupdict().get("quoted") is None else "quoted"
            start = match.start(group)
            value = match[group].rstrip(_CLOSING if group == "word" else CUT)
            name = _name_in(match)
            position = start  # What is no secret may contain one, as in `credentials={"password": "x"}`.
            if not _is_harmless(name, value):
                position = max(match.end(), start + 1)
                yield Secret(start, value, name, text[match.start() : start + len(value)])


def _name_in(match: re.Match[str]) -> str:
    """Return the whole key, of which a form has matched the end."""
    if "name" not in match.re.groupindex:
        return ""
    start, end = match.span("name")
    return str(_NAME_BEFORE.findall(match.string, max(0, start - _MAX_NAME_LENGTH), start)[0]) + match.string[start:end]


def _is_harmless(name: str, value: str) -> bool:
    """Return whether a value is a flag, a hole of a template, a record, a path or a fencing token."""
    name = name.lower()
    if _NO_VALUE.match(value):
        return True
    if name.endswith("token"):
        return "fenc" in name or bool(_FENCING_TOKEN.fullmatch(value) and not _OF_LOGIN.search(name))
    return name.endswith(("pwd", "credentials")) and value.startswith("/")
