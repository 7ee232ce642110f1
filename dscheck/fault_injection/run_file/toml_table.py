"""Typed access to a table of a run file. Each error names the file and the key, and has a remedy."""

import os
from collections.abc import Collection, Mapping
from typing import Any

from dscheck.base.diagnostics import UserError
from dscheck.base.wording import hint
from dscheck.traces.events.durations import has_unit, in_unit


class KeyProblem(UserError):
    """An error about one key. `detail` is its message without the name of the file."""

    def __init__(self, file: str, detail: str, remedy: str) -> None:
        super().__init__(f"{file}: {detail}", remedy)
        self.detail = detail


class Table:
    """A TOML table.

    Args:
        name: its dotted name; empty at the top level.
    """

    def __init__(self, file: str, name: str, values: Mapping[str, Any]) -> None:
        self._file = file
        self._name = name
        self.values = values

    def error(self, key: str, problem: str, remedy: str) -> UserError:
        """Return an error about a key. `problem` is a predicate, such as "is missing"."""
        where = f" in [{self._name}]" if self._name else ""
        return KeyProblem(self._file, f"`{key}`{where} {problem}", remedy)

    def allow_only(self, keys: Collection[str]) -> None:
        """Refuse any other key."""
        for key in self.values:
            if key not in keys:
                raise self.error(key, "is not a known key", hint(key, keys, f"the keys are {', '.join(keys)}"))

    def with_values(self, values: Mapping[str, Any]) -> Table:
        """Return a copy in which some keys are added or replaced."""
        return Table(self._file, self._name, {**self.values, **values})

    def table(self, key: str) -> Table:
        """Return a nested table, which is empty if it is absent."""
        name = f"{self._name}.{key}".lstrip(".")
        values = self.values.get(key, {})
        if not isinstance(values, dict):
            raise self.error(key, "is not a table", f"write [{name}] on a line of its own, and its entries below")
        return Table(self._file, name, values)

    def string(self, key: str, example: str) -> str:
        """Return a required string that is not blank."""
        value = self.values.get(key)
        if isinstance(value, str) and value.strip() and "\0" not in value:
            return value
        problem = "is missing" if value is None else "must be a string that is not empty"
        raise self.error(key, problem, f'write, for example, {key} = "{example}"')

    def command(self, key: str, example: str) -> str:
        """Return a required shell command."""
        return for_shell(self.string(key, example))

    def strings(self, key: str, default: Collection[str], example: str) -> tuple[str, ...]:
        """Return a list of strings. Integers count too, since nodes are often numbered."""
        values = self.values.get(key, list(default))
        if not isinstance(values, list) or any(type(value) not in (str, int) for value in values):
            raise self.error(key, "must be a list of strings", f'write, for example, {key} = ["{example}"]')
        return tuple(map(str, values))

    def count(self, key: str, default: int, limit: int) -> int:
        """Return an integer from 0 to `limit`."""
        value = self.values.get(key, default)
        if type(value) is not int or not 0 <= value <= limit:
            raise self.error(key, f"must be an integer from 0 to {limit:,}", f"write, for example, {key} = {default}")
        return value

    def flag(self, key: str) -> bool:
        """Return a Boolean that is false by default."""
        value = self.values.get(key, False)
        if not isinstance(value, bool):
            raise self.error(key, "must be true or false", f"write {key} = true, without quotes")
        return value

    def seconds(self, key: str, default: str) -> float:
        """Return a positive duration, which must have a unit."""
        seconds = seconds_of(self.values.get(key, default))
        if not seconds:
            remedy = f'write a number and a unit in quotes, as in {key} = "{default}" or "500ms"'
            raise self.error(key, "must be a duration above 0", remedy)
        return seconds


def for_shell(command: str) -> str:
    """Return a command in a form that a process can be given. If the locale cannot encode it, that is its UTF-8."""
    try:
        os.fsencode(command)
    except UnicodeEncodeError:
        return os.fsdecode(command.encode("utf-8", "surrogateescape"))
    return command


def seconds_of(value: object) -> float | None:
    """Return the seconds of a duration with a unit, such as "500ms", or None for any other value."""
    try:
        return float(in_unit(value, "s")) if isinstance(value, str) and has_unit(value) else None
    except ValueError:
        return None
