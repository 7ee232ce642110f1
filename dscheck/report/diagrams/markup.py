"""Escaping and element construction for XML and HTML."""

import re
from collections.abc import Mapping
from html import escape

from dscheck.report.text.columns import printable

# Characters that XML 1.0 forbids, even as character references.
_FORBIDDEN_CHARACTER = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
_LINE_END = re.compile(r"\r\n|[\n\r]")


def escaped(text: str) -> str:
    """Escape text for element content or an attribute value, and make control characters visible."""
    shown = "\n".join(printable(line) for line in _LINE_END.split(text))
    return escape(_FORBIDDEN_CHARACTER.sub("\N{REPLACEMENT CHARACTER}", shown), quote=True)


def element(tag: str, attributes: Mapping[str, object], content: str = "") -> str:
    """Build an element such as `<tag a="1">content</tag>`.

    Args:
        tag: the element's name.
        attributes: values are escaped, floats are rounded to one decimal place, and None omits the attribute.
        content: markup that is already escaped.
    """
    attribute_text = "".join(
        f' {name.replace("_", "-")}="{_attribute_value(value)}"'
        for name, value in attributes.items()
        if value is not None
    )
    return f"<{tag}{attribute_text}>{content}</{tag}>" if content else f"<{tag}{attribute_text}/>"


def _attribute_value(value: object) -> str:
    """Escape line breaks too, which a parser would turn into spaces (XML 1.0, section 3.3.3)."""
    return escaped(_number(value)).replace("\n", "&#10;")


def _number(value: object) -> str:
    if isinstance(value, float):
        return f"{value:.1f}".removesuffix(".0")
    return str(value)
