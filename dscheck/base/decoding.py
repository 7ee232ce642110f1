"""The one way in which the bytes of a user's file become text: as a browser decodes them.

That reads UTF-8, and the UTF-16 with a byte-order mark that Windows PowerShell saves. It never fails. Excel saves a
code page, which nothing identifies, so any other byte becomes an escape: `ü` in Windows-1252 is `\\xfc`, and different
names stay different.
"""

from collections.abc import Iterable, Iterator

ESCAPED_BYTE = r"\\x[89a-f][0-9a-f]"  # a pattern for what a byte that is not UTF-8 becomes


def decoded_blocks(blocks: Iterable[bytes]) -> tuple[Iterator[str], str]:
    """Return the text of a stream without its byte-order mark, and the name of its encoding, such as `utf-16le`."""
    import webencodings  # The build hook loads this module before any dependency is installed.

    texts, encoding = webencodings.iter_decode(blocks, "utf-8", "backslashreplace")
    return texts, encoding.name


def decoded(data: bytes) -> str:
    """Return the text of a whole file, with normalized line ends."""
    texts, _ = decoded_blocks([data])
    return "".join(texts).replace("\r\n", "\n").replace("\r", "\n")


def is_decoded_exactly(data: bytes) -> bool:
    """Return whether no byte becomes an escape, so that the text may be saved in place of the data."""
    texts, encoding = decoded_blocks([data])
    return data.endswith("".join(texts).encode(encoding))
