"""Tells what only looks like a secret, because the user has written it in a spec, a rule file or an option."""

import re
from collections.abc import Collection, Iterable

from dscheck.results.spacetime import Diagram
from dscheck.traces.checks import CONFORMANCE
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceReport
from dscheck.traces.wording.secrets import Secret
from dscheck.verification.inputs.stated_texts import text_of_file, texts_of_rules_and_mapping, texts_of_settings

_IDENTIFIER = r"[^\W\d]\w*"
_PART_OF_STATE = r"\b\w++ = [\w\[\]]++"  # `token = holding`. A logged string would have quotation marks.
_TEMPLATE = r"`(?=[^`\n]*\{[a-z]\w*(?:\.\.\.)?\})[^`\n]*`"  # The holes of a drafted one have no names.
_LITERALS = ("true", "false", "none")


def stated_texts(options: VerifyOptions, specs: Iterable[str], files: Iterable[str]) -> tuple[str, list[str]]:
    """Return the text of the specs of a verification, and the other texts that the user has written for it.

    Args:
        specs: the paths of the specs that the options do not name.
        files: the names of the logs.
    """
    of_specs = "\n".join(map(text_of_file, (options.spec, *specs)))
    return of_specs, [*texts_of_rules_and_mapping(options), *texts_of_settings(options), *files]


def quoted_texts(report: TraceReport) -> tuple[str, list[str]]:
    """Like `stated_texts` for a saved report, whose options are lost: return what it quotes of them."""
    of_specs: list[str] = []
    others: list[str] = []
    for trace in report.traces:
        others += (trace.file, *trace.files)
        sentences = [trace.reading, *trace.notes]
        for finding in trace.findings:
            others.append(finding.statement)
            sentences += (finding.reason, *finding.why)
            if finding.check == CONFORMANCE:
                of_specs += re.findall(_PART_OF_STATE, finding.reason)
                of_specs += _states_in(finding.diagram)
        others += re.findall(_TEMPLATE, "\n".join(sentences))
    return "\n".join(of_specs), others


def _states_in(diagram: Diagram | None) -> list[str]:
    if diagram is None:
        return []
    states = (diagram.initial, *(event.variables for event in diagram.events))
    return [f"{name} = {value}" for state in states for name, value in state.items()]


class Statements:
    """What the user has stated for one verification.

    Args:
        of_specs: the text of the specs.
        others: the texts of rule files, mappings and options, and the names of the logs.
        nodes: the names of their nodes.
        checks: the names of the checks and rules, which messages put before a colon.
    """

    def __init__(self, of_specs: str, others: Iterable[str], nodes: Collection[str], checks: Collection[str]) -> None:
        self._text = _without_spaces("\0".join((of_specs, *others)))
        self._of_specs = set(re.findall(_IDENTIFIER, of_specs))
        self._nodes = nodes
        self._checks = checks

    def has_phrase(self, secret: Secret) -> bool:
        """Return whether the user has written both the value and the text by which it was recognized."""
        return _without_spaces(secret.phrase) in self._text

    def is_value_of_protocol(self, secret: Secret) -> bool:
        """Return whether a value is part of the state of a spec, or the node that has a token."""
        if secret.name in self._of_specs:
            words = re.findall(_IDENTIFIER, secret.value)
            if all(word in self._of_specs or word in self._nodes or word.lower() in _LITERALS for word in words):
                return True
        is_heading = secret.phrase.endswith(f": {secret.value}")  # as in `lock secret: n1 acquires`
        if secret.value in self._nodes:
            is_prose = secret.phrase == f"{secret.name} {secret.value}"
            return is_heading or is_prose or secret.name.lower().endswith("token")
        return is_heading and secret.name in self._checks

    def is_name(self, word: str) -> bool:
        """Return whether a word names a node, a check or a part of a spec, even if it is also a password."""
        return word in self._nodes or word in self._checks or word in self._of_specs


def _without_spaces(text: str) -> str:
    """Remove the spaces, since a report may format a formula differently."""
    return "".join(text.split())
