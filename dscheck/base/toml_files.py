"""Reads a user's TOML file, such as a run file or a sidecar."""

import re
import tomllib
from pathlib import Path
from typing import Any

from dscheck.base.decoding import ESCAPED_BYTE, decoded, is_decoded_exactly
from dscheck.base.odd_characters import odd_character_advice

_MARK = "\N{REPLACEMENT CHARACTER}"


def read_toml(path: Path) -> dict[str, Any]:
    """Return the top-level table of a file.

    Raises:
        OSError: it cannot be read.
        ValueError: it is not TOML, or a string has a byte that is not UTF-8, and so would match no output.
    """
    data = path.read_bytes()
    text = decoded(data)
    try:
        table = tomllib.loads(text)
    except tomllib.TOMLDecodeError as error:
        place = re.search(r"at line (\d+)", str(error))
        advice = odd_character_advice(text.split("\n")[int(place[1]) - 1]) if place else ""
        raise ValueError(f"{error}: {advice}" if advice else str(error)) from None
    if not is_decoded_exactly(data):
        # TOML 1.1 would read such an escape as Latin-1. Only a comment may have one, and then the table lacks its mark.
        marked = tomllib.loads(re.sub(ESCAPED_BYTE, lambda escape: f"{_MARK}{escape[0][1:]}", text))
        if byte := re.search(rf"{_MARK}(x\w\w)", str(marked)):
            raise ValueError(odd_character_advice(f"\\{byte[1]}"))
    return table
