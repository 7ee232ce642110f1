"""Tells what only looks like a secret, because the user has written it in a spec, a rule file or an option."""

import re
from collections.abc import Collection, Iterable

from dscheck.traces.options import VerifyOptions
from dscheck.traces.wording.secrets import Secret
from dscheck.verification.inputs.stated_texts import text_of_file, texts_of_rules_and_mapping, texts_of_settings

_IDENTIFIER = r"[^\W\d]\w*"
_LITERALS = ("true", "false", "none")


class Statements:
    """What the user has stated for one verification.

    Args:
        specs: the paths of the specs that the options do not name.
        files: the names of the logs.
        nodes: the names of their nodes.
        checks: the names of the checks and rules, which messages put before a colon.
    """

    def __init__(
        self,
        options: VerifyOptions,
        specs: Iterable[str],
        files: Iterable[str],
        nodes: Collection[str],
        checks: Collection[str],
    ) -> None:
        of_specs = "\n".join(map(text_of_file, (options.spec, *specs)))
        texts = (of_specs, *texts_of_rules_and_mapping(options), *texts_of_settings(options), *files)
        self._text = _without_spaces("\0".join(texts))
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
            return is_heading or secret.name.lower().endswith("token")
        return is_heading and secret.name in self._checks

    def is_name(self, word: str) -> bool:
        """Return whether a word names a node, a check or a part of a spec, even if it is also a password."""
        return word in self._nodes or word in self._checks or word in self._of_specs


def _without_spaces(text: str) -> str:
    """Remove the spaces, since a report may format a formula differently."""
    return "".join(text.split())
