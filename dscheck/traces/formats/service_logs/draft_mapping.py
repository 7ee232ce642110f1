"""Generation of a draft mapping file from a sample of a log's records.

The draft is a heuristic proposal for the user to review. It never takes part in a verdict until it is passed back with
`--mapping`. Its first line marks it as unreviewed.
"""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Any

from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.formats.fields import FIELDS, KIND_SYNONYMS
from dscheck.traces.formats.mapping.mapping_parser import UNREVIEWED, parse_mapping
from dscheck.traces.formats.service_logs.log_fields import (
    EVENT_FIELDS,
    LEVEL_KEYS,
    TEXT_KEYS,
    is_role,
    is_term,
    message_text,
    normalized,
)
from dscheck.traces.formats.service_logs.log_lines import FILE, LOGGER, TIME
from dscheck.traces.formats.service_logs.node_detection import LOGGER_KEYS, node_candidates, node_key
from dscheck.traces.formats.signals import ROLE_WORDS
from dscheck.traces.formats.timestamps import TimestampError, TimestampParser

ADVICE = "review this draft mapping file, save it as log.map, and pass --mapping log.map"

_MAX_RECORDS = 1000
_MAX_PER_SHAPE = 20
_MAX_DEPTH = 4
_MAX_TEXT = 400
_MAX_LISTED_FIELDS = 12
RELEVANT_WORDS = re.compile(rf"{ROLE_WORDS}|acquir|releas")
_PLAIN_KEY = re.compile(r"[A-Za-z_@][\w@-]*")
# A path that describes an earlier state or another node.
_NOT_OWN = re.compile(r"(?:(?<![A-Za-z])|(?=[A-Z]))(?i:old|prev|last|from|peer|vote)")

_TRANSITIONS = (
    *("became", "becomes", "becoming", "entering", "is now", "is", "am", "now", "as", "elected", "role", "state"),
    *("changed", "changed to", "promoted to", "demoted to", "down to", "switched to", "transition(?:ed|ing)? to"),
)
# "elected leader n2" is about another node, and in "is_leader=false" the role is part of a key.
_ROLE_AFTER = rf"[ _:=]+(?:the )?({ROLE_WORDS})\b(?! \w*\d|=)"
_IMPLIED_ROLES = {
    r"(?i)\b(?:down|resign\w*) as (?:the )?(?:leader|master|primary)\b": "follower",
    r"(?i)(?<!not )\b(?:won (?:the )?election|election won)\b": "leader",
}
_ROLE_CHANGE = rf"(?i)(?:{ROLE_WORDS}) (?:to|-+>|=>) ({ROLE_WORDS})\b"
_ROLE_IN_CAPITALS = r"\b(LEADING|FOLLOWING|LOOKING)\b"
_TERM_WORDS = ("term", "epoch", "view", "ballot", "generation", "gen", "round")  # the likeliest first
_NO_UNIT = r"(?=(?:0x\w+|\d+)(?:[.!)]*$|[,;:.] | (?:now|with|after|at|on)\b))"  # unlike `in 15 ms` or `of 3 nodes`
_BEFORE_TERM = (
    *(rf"(?i)\b{word}[ :=#]*" for word in _TERM_WORDS),
    rf"(?i)(?:{ROLE_WORDS}) (?:of|in|for) {_NO_UNIT}",
)
# A draft that meets `1,200`, `1b` or `1->2` fails, rather than read 1.
_NUMBER = r"(?!0x)(\d[\da-f]*(?:(?:[,._']| to | ?(?:-+>|=>|→) ?)\d+)*)"
_NODES_IN_TEXT = (
    r"(?i)\b(?:node|server|member|replica|myid)[ =:#]+((?=[\w.-]*\d|[a-z]\b)\w+(?:(?:[.@-]|::)\w+)*(?::\d+)?)",
    r"(?i)(?<![\w-])((?:\w+-)*(?:n|s|c|node|server|member|replica|client|worker)[-_]?\d+(?:-\w+)*)\b",
    r"([\w.@-]+(?::\d+)?):? (?:became|becomes|is|acquired|released)\b",
)
_NOT_NEGATED = r"(?i)(?<!not |n't |yet )(?<!never )(?<!be )(?<!not been |n't been |yet been )(?<![a-z])"
_MAY_BE_NEGATED = re.compile(r"(?i)\b(?:(?:can)?not|never|fail(?:ed|s|ure)?|unable|error|refus\w+)\b|n't")
_ACQUIRED = rf"{_NOT_NEGATED}(?:acquired|acquires|granted|locked)\b|^(?:acquire|lock)$"
_RELEASED = rf"{_NOT_NEGATED}(?:released|releases|unlocked)\b|^(?:release|unlock)$"
_LOCK_NAME = r"""["']?([^\s=,()]+?)["']?[.;:!]*(?![^\s,])"""
_LOCKS_IN_TEXT = (
    rf"(?i)(?:acquire|release)[ds] (?:the )?lock:? (?:on )?(?!(?:at|in|after|with|for)\b){_LOCK_NAME}",
    r"""(?i)\block ["']?(\S+?)["']?:? (?:acquired|released)""",
)
_OPERATION_KEYS = {
    "f": ("f", "function", "operation", "op", "method", "cmd", "command"),
    "key": ("key", "k"),
    "value": ("value", "val", "v", "arg", "argument", "input"),
    "ok.value": ("result", "output", "ret"),
}


class RecordSample:
    """A bounded sample of the records of a log that favours unusual records over routine ones."""

    def __init__(self) -> None:
        self.records: list[Mapping[str, Any]] = []
        self._shapes: dict[tuple[str, ...], int] = {}

    def add(self, record: Mapping[str, Any]) -> None:
        """Offer a record to the sample."""
        if len(self.records) < _MAX_RECORDS:
            shape = (*record, *_relevant_words(message_text(record)[:_MAX_TEXT]))
            count = self._shapes.get(shape, 0)
            if count < _MAX_PER_SHAPE:
                self._shapes[shape] = count + 1
                self.records.append(record)


@lru_cache(maxsize=256)
def _relevant_words(message: str) -> list[str]:
    return RELEVANT_WORDS.findall(message.lower())


def mapping_advice(sample: RecordSample, *, among_others: bool) -> str:
    """Return a sentence of advice, followed by the lines of a draft mapping file."""
    lines = _Draft(sample, among_others=among_others).lines()
    return "\n".join([ADVICE, f"{UNREVIEWED}: delete this line after checking the rules", *lines])


def with_node_from_file(advice: str) -> str:
    """Return a draft in which the node is the name of the file."""
    return re.sub(r"(?m)^node = .*(?:\n .*)*", f"node = {FILE}", advice)


def rule_length(advice: str) -> int:
    """Return the size of a draft without its comments, to choose the most detailed one among several files."""
    return sum(len(line) + 1 for line in advice.split("\n") if not line.startswith("#"))


def _flattened(record: Mapping[str, Any], prefix: str = "", depth: int = 1) -> Iterator[tuple[str, Any]]:
    """Yield the values of a record with their paths in the syntax of mapping files."""
    for key, value in record.items():
        path = prefix + (key if _PLAIN_KEY.fullmatch(key) else json.dumps(key))
        if type(value) is dict and depth < _MAX_DEPTH and (key not in FIELDS or key in ("node", "msg")):
            yield from _flattened(value, f"{path}.", depth + 1)
        elif value is not None and value != "" and (prefix or _is_path(key)):
            # A single key in quotes would be a constant.
            yield path if prefix else key, value[:_MAX_TEXT] if isinstance(value, str) else value


@lru_cache(maxsize=1024)
def _is_path(key: str) -> bool:
    """Return whether a key, as the source of a rule, yields the value of that key."""
    value = object()
    try:
        return parse_mapping(f"value = {key}").rules[0].value({key: value}, "") is value
    except TraceError:
        return False


def _own_first(paths: list[str]) -> list[str]:
    return sorted(paths, key=lambda path: bool(_NOT_OWN.search(path)))


def _is_time(value: Any) -> bool:
    try:
        TimestampParser(".").whole(value)
    except TimestampError:
        return False
    return True


class _Draft:
    """Proposes a rule for each field. Every rule marks the records that it applies to as events."""

    def __init__(self, sample: RecordSample, *, among_others: bool) -> None:
        self._among_others = among_others
        self._records = [dict(_flattened(record)) for record in sample.records]
        self._values: dict[str, list[Any]] = {}
        for record in self._records:
            for path, value in record.items():
                self._values.setdefault(path, []).append(value)
        self._texts = self._named(*map(normalized, TEXT_KEYS), "action", "what", "text")
        self._rules: dict[str, list[str]] = {}
        self._used: set[str] = set()
        self._events: list[dict[str, Any]] = []
        self._warnings: list[str] = []

    def lines(self) -> list[str]:
        """Return the lines of the mapping file."""
        self._add_roles()
        self._add_locks()
        self._add_kinds()
        for field in sorted(EVENT_FIELDS - {"kind", "term"} - self._rules.keys()):
            self._add(field, [path for path in self._named(normalized(field)) if path not in self._used])
        if not self._rules:
            self._add("action", self._texts)
        events = list(self._events or self._records)
        if "role" in self._rules:
            self._add_terms()
        self._add_node(events)
        times = self._named("ts", "timestamp", "time", "asctime", "@timestamp", "t", "at", "when", "$date", TIME)
        self._add("ts", [path for path in times if all(_is_time(event.get(path)) for event in events)])
        lines = self._rules.pop("node")
        for rule in self._rules.values():
            lines += rule
        unused = [
            path for path in self._values if path not in {*self._used, FILE} and any(path in event for event in events)
        ]
        lines += self._warnings
        lines += [f"# unused: {path}, such as {self._example(path)}" for path in unused[:_MAX_LISTED_FIELDS]]
        return lines

    def _example(self, path: str) -> str:
        return shortened(str(self._values[path][0]), 50)

    def _named(self, *names: str) -> list[str]:
        """Return the paths whose last key is one of `names`, in the order of `names`."""
        last_keys = {path: normalized(path.rpartition(".")[2].strip('"')) for path in self._values}
        return [path for name in names for path, key in last_keys.items() if key == name]

    def _holding(self, predicate: Callable[[Any], bool]) -> list[str]:
        return [path for path, values in self._values.items() if any(map(predicate, values))]

    def _add(self, field: str, paths: list[str], *translations: str) -> bool:
        """Add a rule for the first of `paths`, and return whether there is one."""
        if paths:
            self._rules[field] = [f"{field} = {paths[0]}", *(f"  {row}" for row in translations)]
            self._used.add(paths[0])
            self._events += [record for record in self._records if paths[0] in record]
        return bool(paths)

    def _add_alternatives(self, field: str, paths: list[str], records: list[dict[str, Any]]) -> None:
        """Add a rule for each path that is the best one in some record. The best goes last, since the last wins."""
        needed = {next((path for path in paths if path in record), None) for record in records}
        for path in reversed(dict.fromkeys(paths)):
            if path in needed:
                earlier = self._rules.get(field, [])
                self._add(field, [path])
                self._rules[field][:0] = earlier

    def _matching(self, path: str, pattern: str) -> list[dict[str, Any]]:
        return [record for record in self._records if re.search(pattern, str(record.get(path, "")))]

    def _extract(self, field: str, paths: list[str], results: Mapping[str, str]) -> bool:
        """Add a rule with those regular expressions that match, for the first path where any does."""
        for path in paths:
            matches = {pattern: self._matching(path, pattern) for pattern in results}
            rows = [f"  /{pattern}/ -> {result}" for pattern, result in results.items() if matches[pattern]]
            if rows:
                self._rules.setdefault(field, []).extend([f"{field} = {path}", *rows])
                self._used.add(path)
                self._events += [record for records in matches.values() for record in records]
                if field in ("role", "hold"):
                    self._warn_of_negation(path, results)
                return True
        return False

    def _warn_of_second_match(self, field: str, pattern: str) -> None:
        """Quote the first source of a field in which an expression finds different values."""
        path = self._rules[field][0].partition(" = ")[2]
        texts = (str(event.get(path, "")) for event in self._events)
        if text := next((text for text in texts if len(set(re.findall(pattern, text))) > 1), None):
            self._warnings.append(f"# check: `{field}` has several readings in {shortened(text)}")

    def _warn_of_negation(self, path: str, patterns: Iterable[str]) -> None:
        """Quote the first text that one of the expressions matches although it has a word of negation or failure."""
        texts = (str(record[path]) for pattern in patterns for record in self._matching(path, pattern))
        if text := next(filter(_MAY_BE_NEGATED.search, texts), None):
            self._warnings.append(f"# check: {shortened(text)} is read as if it had happened")

    def _warn_of_cut_names(self, matches: Iterable[re.Match[str]]) -> None:
        """Quote the first two words of which an expression takes the same part for the node."""
        words: dict[str, str] = {}
        for match in matches:
            before, after = match.string[: match.start(1)], match.string[match.end(1) :]
            word = (before.rpartition(" ")[2] + match[1] + after.partition(" ")[0]).strip(".,;:()[]")
            if (first := words.setdefault(match[1], word)) != word:
                both = f"{shortened(first)} and {shortened(word)}"
                self._warnings.append(f"# check: {both} are both the node {shortened(match[1])}")
                return

    def _add_roles(self) -> None:
        keys = [path for path in self._holding(is_role) if not path.startswith("@") and not _NOT_OWN.search(path)]
        keys = _own_first([*self._named("newrole", "role"), *keys])
        verbs = [
            verb
            for verb in _TRANSITIONS
            if any(self._matching(path, rf"(?i)\b{verb}{_ROLE_AFTER}") for path in self._texts)
        ]
        patterns = [_ROLE_CHANGE, _ROLE_IN_CAPITALS]
        if verbs:
            patterns.insert(1, rf"(?i)\b(?:{'|'.join(verbs)}){_ROLE_AFTER}")
        results = _IMPLIED_ROLES | dict.fromkeys(patterns, r"\1")
        texts = [
            path
            for path in self._texts
            for pattern in results
            if any(record.keys().isdisjoint(keys) for record in self._matching(path, pattern))
        ]
        self._extract("role", texts, results)
        self._add_alternatives("role", keys, self._records)
        if "role" not in self._rules:
            flags = self._named("isleader", "ismaster", "isprimary", "leader")
            flags = [path for path in flags if str(self._values[path][0]).lower() in ("true", "false")]
            self._add("role", flags, "true -> leader", "false -> follower")

    def _add_terms(self) -> None:
        ranks = {
            path: rank
            for rank, word in enumerate(_TERM_WORDS)
            for path in self._holding(is_term)
            if path.lower().endswith(word)
            and not self._text_beside(path, (start + _NUMBER for start in _BEFORE_TERM[:rank]))
        }
        counts = {path: sum(path in event for event in self._events) for path in ranks}
        keys = _own_first(sorted(ranks, key=lambda path: (not counts[path], ranks[path], -counts[path], len(path))))
        if not keys or not all(keys[0] in event for event in self._events):
            for start in _BEFORE_TERM:
                if self._extract("term", self._texts, {start + _NUMBER: r"\1", rf"{start}0x(\w+)": r"hex(\1)"}):
                    self._warn_of_second_match("term", start + _NUMBER)
                    break
        self._add_alternatives("term", keys, self._events)
        if "term" not in self._rules:
            self._add("term", keys)  # the term may be logged in lines of its own

    def _text_beside(self, path: str, patterns: Iterable[str]) -> str | None:
        """Return the first text that one of the expressions matches in an event that has this path."""
        texts = [str(event.get(text, "")) for event in self._events if path in event for text in self._texts]
        return next((text for pattern in patterns for text in texts if re.search(pattern, text)), None)

    def _add_locks(self) -> None:
        paths = [*self._texts, *(path for path in self._values if not path.startswith("@"))]
        if not self._add("hold", self._named("hold", "held")) and self._kind_path() is None:
            self._extract("hold", paths, {_RELEASED: "false", _ACQUIRED: "true"})
        if "hold" not in self._rules:
            return
        self._warn_of_second_match("hold", r"(?i)acquired|released")
        if self._add("lock", keys := self._named("lock", "lockname", "lockid", "resource", "mutex", "key")):
            if text := self._text_beside(keys[0], _LOCKS_IN_TEXT):
                self._warnings.append(f"# check: `lock` has several readings in {shortened(text)}")
        elif not self._extract("lock", self._texts, dict.fromkeys(_LOCKS_IN_TEXT, r"\1")):
            self._extract("lock", paths, {_RELEASED: "lock", _ACQUIRED: "lock"})

    def _kind_path(self) -> str | None:
        for path, values in self._values.items():
            kinds = {KIND_SYNONYMS.get(str(value).lower()) for value in values}
            if kinds >= {"invoke", "ok"} or kinds >= {"send", "recv"}:
                return path
        return None

    def _add_kinds(self) -> None:
        path = self._kind_path()
        if path is None:
            return
        kinds = {
            word: KIND_SYNONYMS[word.lower()] for word in map(str, self._values[path]) if word.lower() in KIND_SYNONYMS
        }
        rows = [f"{word} -> {kind}" for word, kind in kinds.items() if word != kind]
        # A kind that is not in the sample must be an error, not an event that is dropped.
        self._add("kind", [path], *([*rows, "* -> ="] if rows else []))
        if "invoke" in kinds.values():
            for field, names in _OPERATION_KEYS.items():
                self._add(field, self._named(*names))
        if "send" in kinds.values():
            self._add("msg", self._named("msgid", "messageid", "mid", "id", "msg"))
            self._add("send.peer", self._named("peer", "to", "dst", "dest"))
            self._add("recv.peer", self._named("peer", "from", "src"))

    def _add_node(self, events: list[dict[str, Any]]) -> None:
        key = node_key(events, among_others=self._among_others)
        names = self._named("node", "nodeid", "client", "process", "member", "server", "replica", "who", "host")
        paths = _own_first([*([key] if key else []), *names, *node_candidates(events)])
        paths = [path for path in paths if path not in self._used and all(path in event for event in events)]
        if key != FILE and self._add("node", paths):
            return
        for pattern in _NODES_IN_TEXT:
            for path in [LOGGER, *self._texts]:
                matches = [re.search(pattern, str(event.get(path, ""))) for event in events]
                if all(matches) and (key != FILE or len({match[1] for match in matches if match}) > 1):
                    self._add("node", [path], rf"/{pattern}/ -> \1")
                    self._warn_of_second_match("node", pattern)
                    self._warn_of_cut_names(filter(None, matches))
                    return
        # Among several files, a logger name that is no series of node names is a component, which every node has.
        varying = [
            path
            for path in self._values
            if path not in self._used | {*self._texts, *LEVEL_KEYS, *(LOGGER_KEYS if self._among_others else ())}
            and all(isinstance(event.get(path), str) and event[path][0].isalpha() for event in events)
            and len({event[path] for event in events}) > 1
        ]
        self._add("node", [FILE] if key == FILE else [*varying, FILE])
