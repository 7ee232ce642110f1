"""Renders the bytes of a message as one short, readable line."""

import re

# The lengths in the Redis protocol (RESP), which tell a reader nothing. An empty or null value is kept.
_RESP_START = re.compile(r"[*$%]-?\d+\r\n|_\r\n|[:+-][^\r\n]*\r\n")
_RESP_LENGTH = re.compile(r"(?m)^[*$%][1-9]\d*\r\n")
_RESP_EMPTY = {"$-1": "nil", "*-1": "nil", "_": "nil", "*0": "[]", "$0": '""'}
_HTTP_HEAD = re.compile(r"\A([^\r\n]*HTTP/1\.[01][^\r\n]*)\r\n((?>[^\r\n]+\r\n)*+)\r\n")
_ROUTINE_HEADER = re.compile(
    r"(?i)(?:host|accept[\w-]*|connection|content-(?:length|type)|date|server|transfer-encoding|user-agent):"
)
_BINARY = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f]|\\x[89a-f]")
_JSON_KEY = re.compile(r'"(\w+)": ?')
_LONG_ID = re.compile(r"\b([0-9a-f]{8})[0-9a-f-]{16,}([0-9a-f]{2})\b")
_RENDERED_BYTES = 2_048  # at each end of a message


def readable(data: bytes) -> str:
    """Decode a message, without the framing of Redis and HTTP, the quotes of JSON keys, and the middle of long ids."""
    if len(data) > 2 * _RENDERED_BYTES:
        data = data[:_RENDERED_BYTES] + " … ".encode() + data[-_RENDERED_BYTES:]
    text = data.decode("utf-8", "backslashreplace")
    if _RESP_START.match(text):
        text = " ".join(_RESP_EMPTY.get(part, part) for part in _RESP_LENGTH.sub("", text).split("\r\n"))
    text = _HTTP_HEAD.sub(_without_routine_headers, text)
    text = _LONG_ID.sub(r"\1…\2", _JSON_KEY.sub(r"\1=", text))
    if _BINARY.search(text) is None:  # In a binary message, a tab is the number 9.
        text = " ".join(text.split())
    return "".join(character if character.isprintable() else repr(character)[1:-1] for character in text) or repr(data)


def _without_routine_headers(head: re.Match[str]) -> str:
    """Keep the first line, and headers such as `If-Match` and `Idempotency-Key`."""
    headers = (f"[{header}]" for header in head[2].splitlines() if not _ROUTINE_HEADER.match(header))
    return " ".join((head[1], *headers, ""))
