"""The entry point of the translation, which interprets the constants and fault budgets of a check for every size."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress

from dscheck.model_checking.engines.parameterized.computation import refuse_computation
from dscheck.model_checking.engines.parameterized.constants import OpenConstants
from dscheck.model_checking.engines.parameterized.encodings import Encoding, encodings
from dscheck.model_checking.engines.parameterized.logic import Untranslatable
from dscheck.model_checking.engines.parameterized.obligations import Obligations
from dscheck.model_checking.engines.parameterized.steps import DownLimits
from dscheck.model_checking.engines.parameterized.vocabulary import CardinalitiesNeeded, Vocabulary
from dscheck.model_checking.model.analysis.read_sets import writes_in
from dscheck.model_checking.model.lowering.context import Lowering
from dscheck.model_checking.model.overrides import Override
from dscheck.model_checking.model.settings import declared_key, declared_settings, full_key
from dscheck.model_checking.model.system import System


def translations(
    lowering: Lowering, system: System, overrides: Sequence[Override], least: Mapping[str, int]
) -> Iterator[tuple[Encoding, Obligations]]:
    """Yield the proof obligations of a check in each encoding that supports it. Proving any of them suffices.

    Args:
        lowering: The spec, with the settings of one finite instance.
        system: The transition system of that instance.
        overrides: The settings as written in the check, without the open constants (those set to `every`).
        least: The minimum value of each open constant.

    Raises:
        Untranslatable: No encoding supports the spec.
    """
    given = {name: constant.value for name, constant in lowering.checked.constants.items()}
    given |= {override.name: override.value for override in overrides if override.name in given}
    constants = OpenConstants(lowering, least, given)
    declared = given.keys() - least.keys() - {override.name for override in overrides}
    refuse_computation(lowering.checked, sorted(declared), constants.open)
    _refuse_open_budgets(constants, overrides)
    _refuse_implied_recoveries(constants, overrides)
    down_limits = _down_limits(constants, overrides)
    written: dict[str, set[str]] = defaultdict(set)
    for rule in system.rules:
        written[f"{rule.process} {rule.name}"] |= {write.variable for write in writes_in(rule.body)}

    def translated(encoding: Encoding, *, has_cardinalities: bool = False) -> Obligations:
        vocabulary = Vocabulary(lowering, least, given, encoding.counters, has_cardinalities=has_cardinalities)
        try:
            return Obligations(vocabulary, written, down_limits)
        except CardinalitiesNeeded:
            return translated(encoding, has_cardinalities=True)

    candidates = encodings(constants)
    refusals = []
    for encoding in candidates:
        try:
            obligations = translated(encoding)
        except Untranslatable as refusal:
            refusals.append((encoding.is_speculative, refusal))
        else:
            yield encoding, obligations
    if len(refusals) == len(candidates):
        raise next(refusal for is_speculative, refusal in refusals if not is_speculative)


def _refuse_open_budgets(constants: OpenConstants, overrides: Sequence[Override]) -> None:
    """Refuse a budget that is zero in the translated instance but depends on the size, since its fault would be
    missed.
    """
    blocks = (
        entry.options
        for entry in (constants.lowering.checked.network, constants.lowering.checked.faults)
        if entry is not None
    )
    amounts = [option.amount for options in blocks for option in options if option.amount is not None]
    for amount in (*amounts, *(override.value for override in overrides if len(override.key) > 1)):
        if constants.is_open(amount) and constants.lowering.constant(amount) == 0:
            raise Untranslatable(amount.span, "write `up to 1`; a proof treats every positive budget as unlimited")


def _refuse_implied_recoveries(constants: OpenConstants, overrides: Sequence[Override]) -> None:
    """Refuse a `down` that may replace `crash up to 0` and `recover up to 0` only at sizes other than this one."""
    checked, settings = constants.lowering.checked, constants.lowering.configuration
    overridden = {full_key(checked, override.name) for override in overrides}
    declared = {key: option.amount for key, option in declared_settings(checked)}
    for role in settings.down:
        amount = declared.get(f"faults.crash.{role}")
        given = {budget for budget in ("crash", "recover", "down") if f"faults.{budget}.{role}" in overridden}
        if given == {"down"} and amount and constants.is_open(amount) and not settings.may_recover(role):
            with suppress(Untranslatable):
                if constants.always(f"(> {constants.arithmetic(amount)} 0)"):
                    continue
            advice = f"`down` enables recoveries where this budget is 0; set `faults.recover.{role}` in this check"
            raise Untranslatable(amount.span, advice)


def _down_limits(constants: OpenConstants, overrides: Sequence[Override]) -> DownLimits:
    """Return the `down` limits, and the `crash` budgets that depend on the size."""
    checked, settings = constants.lowering.checked, constants.lowering.configuration
    options = checked.faults.options if checked.faults else ()
    amounts = {declared_key(checked, option): option.amount for option in options}
    amounts |= {full_key(checked, override.name): override.value for override in overrides}
    limits = {}
    for budget, roles in (("crash", settings.crash), ("down", settings.down)):
        for role in roles:
            amount = amounts.get(f"faults.{budget}.{role}")
            if amount and (budget == "down" or constants.is_open(amount)):
                limits[role] = amount
    return limits
