"""Relates options to a trace: the checks that they imply, and the options that have no effect on it."""

from dscheck.traces.causality.history_order import after_skipped_number
from dscheck.traces.checks import causality, checks_for, chosen_checks
from dscheck.traces.checks.definition import words_of
from dscheck.traces.checks.workloads import is_built_in
from dscheck.traces.events.event import Trace
from dscheck.traces.events.history import operation_names
from dscheck.traces.events.packed_events import kinds_of, marks_of
from dscheck.traces.formats.header_fields import has_settings, header_value
from dscheck.traces.options import VerifyOptions

_OF_SPECS = ("check", "set", "hidden", "ignore", "processes")  # header fields that need a spec


def checks_implied_by_options(trace: Trace, options: VerifyOptions) -> tuple[str, ...]:
    """Return the checks that must apply, because the options or the header configure them."""
    return tuple(
        check.name
        for check in checks_for(trace, options)
        if check.is_selected(options) or (not options.checks and check.is_required(trace, options))
    )


def unused_option_notes(trace: Trace, options: VerifyOptions, *, has_spec: bool) -> tuple[str, ...]:
    """Return a note for each option or header field that has nothing to apply to."""
    header = trace.header
    events = trace.events
    has_leaders = header_value(header, "crashes") and marks_of(events, "role").any()
    bounds = (
        ("clock skew", header.skew, "time", "a timestamp, `ts`"),
        ("clock drift", header.drift_ppm, "time", "a timestamp, `ts`"),
        ("minimum delay", header.delay_min, "time", "a timestamp, `ts`"),
        ("maximum delay", header.delay_max is not None, "time", "a timestamp, `ts`"),
        ("lease", header_value(header, "lease") is not None and not has_leaders, "lock", "a `lock`"),
    )
    notes = [
        f"The {name} is not used, because no event has {field}."
        for name, value, attribute, field in bounds
        if value and not marks_of(events, attribute).any()
    ]
    has_delays = (header.delay_min or header.delay_max is not None) and marks_of(events, "time").any()
    if has_delays and not kinds_of(events, ("recv",)).any():
        notes.append("The bounds on delays are not used, because no event has the kind `recv`.")
    spec_options = {
        "--sends-only": options.sends_only,
        "--hidden": options.hidden,
        "--ignore": options.ignored,
        "--word": options.words and not (kinds_of(events, ("invoke",)) | marks_of(events, "role")).any(),
        "--node": options.processes,
        "--set": options.constants,
        **{f"the header's `{name}`": header_value(header, name) for name in _OF_SPECS},
        "the header's `settings`": has_settings(header),
    }
    unused = [option for option, value in spec_options.items() if value and not has_spec]
    if unused:
        notes.append(f"{', '.join(unused)}: not used, because there is no spec.")
    if not has_spec and options.object is None and (words := words_of(trace, options)):
        recorded = {name.lower() for name in operation_names(events, {})}
        notes += [
            f"--word {word}={name} is not used, because no model has such an operation."
            for word, name in words.items()
            if word in recorded and not is_built_in(name)
        ]
    if options.checks:
        given = {
            "delivery": options.delivery or header_value(header, "delivery"),
            "model": options.model or options.object,
            "lease": header_value(header, "lease") is not None and not has_leaders,
            "delay_min": header.delay_min,
            "delay_max": header.delay_max is not None,
        }
        chosen = chosen_checks(options)
        read = {name for check in chosen for name in (*check.options, *check.header_fields)}
        if unread := [f"--{name.replace('_', '-')}" for name, value in given.items() if value and name not in read]:
            notes.append(f"{', '.join(unread)}: not checked, because --checks selects other checks.")
        # The causality check rejects a skipped number, and the checks of histories mention it themselves.
        is_reported = header.gaps or any(check.name == causality.CHECK or check.of_history for check in chosen)
        if not is_reported and (event := after_skipped_number(trace)) is not None:
            notes.append(f"`seq` skips a number before {event.place}, so events may be missing.")
    return tuple(notes)
