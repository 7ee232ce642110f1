"""Adds the templates of `--word` to the mapping of a known system, for a wording that the mapping lacks.

    --word 'handing over to a peer=follower'     keep = line
                                                   /handing over to a peer/ -> true
                                                 role = line
                                                   /handing over to a peer/ -> resigned

The rules go before those of the system, so they win. The node and the time of such a line are found as for any other.
"""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import RESIGNED, Trace
from dscheck.traces.logs.meaning.detection.system_logs import LINE, recognized_mappings
from dscheck.traces.logs.meaning.mapping.named_mappings import mapping_names, named_mapping_text
from dscheck.traces.logs.meaning.vocabulary import Meaning
from dscheck.traces.logs.sentences.words import BadWord, Word, stated_word
from dscheck.traces.logs.syntax.files.sources import open_source
from dscheck.traces.logs.syntax.service_logs.run_logs import is_run_log
from dscheck.traces.options import VerifyOptions

_ROLES = {Meaning.LEADER: "leader", Meaning.FOLLOWER: RESIGNED, Meaning.IGNORE: "null"}
_CAPTURES = ("node", "term", "group")


def system_of(sources: Sequence[str | Trace], options: VerifyOptions) -> str | None:
    """Return the known system that `--mapping` names, or else the one that has written all the sources."""
    if options.spec is not None or options.reading.pattern is not None or options.fields:
        return None  # Those say themselves what the events are.
    if options.reading.mapping is not None:
        return options.reading.mapping if options.reading.mapping in mapping_names() else None
    with suppress(TraceError):  # The readers report it.
        heads = [open_source(source).head if isinstance(source, str) else "" for source in sources]
        systems = {tuple(recognized_mappings(head)) for head in heads if not is_run_log(head)}
        if len(systems) == 1 and len(names := systems.pop()) == 1:
            return names[0]
    return None


def with_longer_mapping(system: str, options: VerifyOptions) -> VerifyOptions | None:
    """Return the options with the words in the mapping of a system, or None unless all are about its elections."""
    mapping = named_mapping_text(system)
    try:
        words = [stated_word(*pair) for pair in options.words.items()]
    except BadWord:  # It renames something, or is reported like any other template.
        return None
    # Where the file names the node, a captured name would make a second node of it.
    captures = _CAPTURES if f"\nnode = {LINE}\n" in mapping else _CAPTURES[1:]
    if not all(word.meaning in _ROLES and set(word.template.exact.groupindex) <= set(captures) for word in words):
        return None
    carry = [] if "\ncarry = " in mapping or "node" not in captures else ["carry = node"]
    text = "\n".join((*_rules(words), *carry, mapping))
    reading = replace(options.reading, mapping=text, mapping_file=f"the mapping `{system}`")
    return replace(options, reading=reading, words={})


def _rules(words: Sequence[Word]) -> Iterator[str]:
    values = {
        "keep": [(word, "false" if word.meaning is Meaning.IGNORE else "true") for word in words],
        "role": [(word, _ROLES[word.meaning]) for word in words],
        **{name: [(word, _group(name)) for word in words if word.captures(name)] for name in _CAPTURES},
    }
    for field, rows in values.items():
        if rows:
            yield f"{field} = {LINE}"
            yield from (f"  /{_expression(word)}/ -> {value}" for word, value in rows)


def _group(name: str) -> str:
    return rf"\g<{name}>" if name == "term" else rf'"\g<{name}>"'


def _expression(word: Word) -> str:
    """Return the regular expression of a template, with its slashes escaped."""
    return re.sub(r"\\.|/", lambda part: r"\/" if part[0] == "/" else part[0], word.template.exact.pattern)
