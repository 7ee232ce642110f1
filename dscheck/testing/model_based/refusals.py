"""An adapter's `refuses`, which says how the implementation refuses forbidden calls, and what a run leaves untried.

A call is made only if its guard is false in every candidate state, and so in the true one. A refusal changes no
candidate.
"""

import warnings
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from inspect import getattr_static, signature
from typing import Any

from dscheck.model.layout import State
from dscheck.test_generation.forbidden_calls import MAX_CALLS, forbidden_calls, guarded_rules, varying_parameters
from dscheck.test_generation.labelled import Label, SpecRuns
from dscheck.testing.assumption_log import log_assumptions, retract_assumption
from dscheck.testing.model_based.drivable_steps import drivable_states
from dscheck.testing.model_based.roles import Roles, WrongAdapter

_MAX_SEARCHED_STATES = 500
_FIXED_SET = "write `(i in Id) when i in taken` in place of `(i in taken)`"

_Errors = tuple[type[BaseException], ...]


class Refusals:
    """The forbidden calls of one run.

    Attributes:
        expected: for each listed action, the exceptions of which it must raise one. Empty if it must return.
    """

    def __init__(self, runs: SpecRuns, adapter: Any, roles: Roles, *, settled: bool) -> None:
        """Read the adapter's `refuses`, and log the guarded actions that it does not list.

        Raises:
            WrongAdapter: an entry cannot be tested.
        """
        self._runs = runs
        self._adapter = adapter
        self._roles = roles
        self._visited: set[frozenset[State]] = set()
        self._tried: set[str] = set()
        self.expected: dict[str, _Errors] = {}
        guarded = {rule.name for rule in runs.system.rules if rule.when is not None and rule.name in roles.driven}
        for action, entry in _declared(adapter, roles).items():
            if action not in roles.left_out:
                self._require_guard(action, guarded)
                self._require_defaults(action)
                self.expected[action] = _errors(action, entry)
        if self.expected and roles.spontaneous and not settled:
            raise WrongAdapter("`refuses` needs settled=True, because a spontaneous step may make a guard true")
        if unlisted := guarded.difference(self.expected):
            log_assumptions(
                [f"Never called with a false guard: {_quoted(unlisted)}. To test that, use the adapter's `refuses`."]
            )

    def calls(self, states: Collection[State]) -> Iterator[Label]:
        """Yield the calls to make, unless the run has had the same candidate states before."""
        if frozenset(states) in self._visited:
            return
        self._visited.add(frozenset(states))
        for action in self.expected:
            calls = forbidden_calls(self._runs, action, tuple(states))
            if calls.labels:
                self._tried.add(action)
            if calls.is_sample:
                log_assumptions(
                    [f"Only {MAX_CALLS} forbidden calls of `{action}` were tried per state; use smaller sets."]
                )
            yield from calls.labels

    def report_untried(self) -> None:
        """Warn of calls that no run can try. Log the actions that this run has not tried, unless another one does."""
        system = self._runs.system
        for action in self.expected:
            for parameter in varying_parameters(system, action):
                warnings.warn(
                    f"the set of the parameter `{parameter}` of `{action}` depends on the state, and `refuses` tries "
                    f"no value outside it; {_FIXED_SET}",
                    stacklevel=3,
                )
            note = (
                f"{type(self._adapter).__name__} lists `{action}` of {system.protocol} in `refuses`, but it was "
                "never tried: its guard was never known to be false. Use longer runs, or observe more variables."
            )
            if action in self._tried:
                retract_assumption(note)
            elif _is_never_forbidden(self._runs, action, frozenset(self._roles.driven), self._roles.spontaneous):
                warnings.warn(
                    f"`refuses` lists `{action}`, but it is never tried, because its guard is false in no state that "
                    "the test can reach; check the constants and `left_out`",
                    stacklevel=3,
                )
            else:
                log_assumptions([note])

    def _require_guard(self, action: str, guarded: Collection[str]) -> None:
        if action in guarded:
            return
        system = self._runs.system
        if action in self._roles.driven and any(rule.name == action and rule.kind == "action" for rule in system.rules):
            raise WrongAdapter(
                f"`refuses` lists `{action}`, which has no `when`, so no call of it is forbidden. "
                f"Neither a `require` nor a parameter's set counts: {_FIXED_SET}"
            )
        raise WrongAdapter(
            f"`refuses` lists `{action}`, which is not a driven action of {system.protocol}; "
            f"those with a `when` are: {_quoted(guarded) or 'none'}"
        )

    def _require_defaults(self, action: str) -> None:
        name = self._roles.driven[action]
        try:
            method = signature(getattr(self._adapter, name))
        except ValueError:  # Some built-in functions have no signature.
            return
        for _, rule in guarded_rules(self._runs.system, action):
            process, *parameters = (parameter.name for parameter in rule.parameters)
            try:
                method.bind(process, **dict.fromkeys(parameters))
            except TypeError as error:
                raise WrongAdapter(
                    f"`{name}` of {type(self._adapter).__name__} cannot take a forbidden call ({error}). That has the "
                    "action's parameters, but no value of a `choose`: give those arguments a default"
                ) from None


def _declared(adapter: Any, roles: Roles) -> Mapping[str, Any]:
    """Return the adapter's `refuses`, or nothing if it uses that name for something else, such as a counter."""
    value = getattr_static(adapter, "refuses", {})
    if "refuses" in roles.driven:
        return {}
    if hasattr(value, "__get__"):
        with suppress(Exception):  # An unrelated property need not work before the first step.
            value = adapter.refuses
    if isinstance(value, Mapping) and all(map(_is_entry, value.values())):
        return value
    example = '{"buy": SoldOut, "cancel": None}'
    log_assumptions([f"`refuses` of {type(adapter).__name__} is ignored, because it is not of the form {example}."])
    return {}


def _is_entry(entry: object) -> bool:
    return entry is None or all(isinstance(one, type) and issubclass(one, BaseException) for one in _as_tuple(entry))


def _errors(action: str, entry: object) -> _Errors:
    """Return the exceptions of an entry. One that would hide a failure of the test is an error."""
    if entry is None:
        return ()
    errors = _as_tuple(entry)
    problem = f"`refuses` needs None or the implementation's own exception for `{action}`"
    if not errors:
        raise WrongAdapter(f"{problem}, not an empty tuple")
    for error in errors:
        if error is Exception or issubclass(error, AssertionError) or not issubclass(error, Exception):
            raise WrongAdapter(f"{problem}: with {error.__name__}, a failure would count as a refusal")
    return errors


def _as_tuple(entry: object) -> tuple[Any, ...]:
    return entry if isinstance(entry, tuple) else (entry,)


@lru_cache(maxsize=64)
def _is_never_forbidden(runs: SpecRuns, action: str, driven: frozenset[str], spontaneous: frozenset[str]) -> bool:
    """Return whether a small search shows that no run has a forbidden call of an action."""
    for state in drivable_states(runs, driven, spontaneous, settled=True, limit=_MAX_SEARCHED_STATES):
        if state is None or forbidden_calls(runs, action, (state,)).labels:
            return False
    return True


def _quoted(names: Collection[str]) -> str:
    return ", ".join(f"`{name}`" for name in sorted(names))
