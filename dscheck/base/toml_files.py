"""Reads a user's TOML file, such as a run file or a sidecar."""

import re
import tomllib
from pathlib import Path
from typing import Any

from dscheck.base.decoding import decoded
from dscheck.base.odd_characters import odd_character_advice


def read_toml(path: Path) -> dict[str, Any]:
    """Return the top-level table of a file.

    Raises:
        OSError: it cannot be read.
        ValueError: it is not TOML.
    """
    text = decoded(path.read_bytes())
    try:
        return tomllib.loads(text)
    except tomllib.TOMLDecodeError as error:
        place = re.search(r"at line (\d+)", str(error))
        advice = odd_character_advice(text.split("\n")[int(place[1]) - 1]) if place else ""
        raise ValueError(f"{error}: {advice}" if advice else str(error)) from None
