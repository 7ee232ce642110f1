"""Regular expressions that are compiled on first use. Compiling all of them would delay every start."""

import re
from collections.abc import Iterable
from typing import Any, AnyStr, cast


class _LazyPattern:
    def __init__(self, pattern: Any, flags: int) -> None:
        self._arguments = self.pattern, self.flags = pattern, flags

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):  # `copy` and `pickle` probe an instance before it has its arguments.
            raise AttributeError(name)
        attribute = getattr(re.compile(*self._arguments), name)
        setattr(self, name, attribute)
        return attribute


def lazy_pattern[AnyStr: (bytes, str)](pattern: AnyStr, flags: int = 0) -> re.Pattern[AnyStr]:
    """Return an object with the attributes of the compiled pattern. The functions of `re` do not accept it."""
    return cast("re.Pattern[AnyStr]", _LazyPattern(pattern, flags))


class KeywordPattern:
    """A slow expression that is tried only on a text with a keyword, in any case. Every match must contain one."""

    def __init__(self, keywords: Iterable[str], pattern: str, flags: int = 0) -> None:
        self.keywords = tuple(keywords)
        self.pattern, self.flags = pattern, flags
        self._compiled = lazy_pattern(pattern, flags)

    def search(self, text: str) -> re.Match[str] | None:
        """Return the first match in a text."""
        lower = text.lower()
        for keyword in self.keywords:
            if keyword in lower:
                return self._compiled.search(text)
        return None
