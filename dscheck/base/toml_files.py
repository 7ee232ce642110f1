"""Reads a user's TOML file, such as a run file or a sidecar."""

import re
import tomllib
from pathlib import Path
from typing import Any

from dscheck.base.decoding import ESCAPED_BYTE, decoded, is_decoded_exactly
from dscheck.base.odd_characters import odd_character_advice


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
    if not is_decoded_exactly(data) and (escape := re.search(ESCAPED_BYTE, str(table))):
        raise ValueError(odd_character_advice(escape[0]))
    return table
