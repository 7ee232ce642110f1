"""The JSON forms of the results of `dscheck sweep`."""

from collections.abc import Mapping
from typing import Any

from dscheck.report.serialization.forms import FORMAT, Form, setting_as_json, settings_as_json
from dscheck.results.sweep import SweepBoundary, SweepCell, SweepReport, SweepRow, SweepTable

FORMS: Mapping[type, Form] = {
    SweepReport: Form(hidden="text", keys={"version": "dscheck"}, kinds=FORMAT, write=lambda _, __: {"format": 1}),
    SweepTable: Form(
        absent="scope not_tried regression_check diagnostics accepts_any_end bisected boundaries",
        hidden="source",
        # `boundaries` is always written, but the schema must also accept the reports that lack it.
        kinds={"settings": Mapping[str, Any], "boundaries": tuple[SweepBoundary, ...] | None},
        surrounds=True,
        write=lambda table, _: {"settings": settings_as_json(table.settings), "boundaries": table.boundaries},
    ),
    SweepBoundary: Form(
        absent="stopped",
        kinds={"settings": Mapping[str, Any], "below": Any, "above": Any},
        write=lambda boundary, _: {
            "settings": settings_as_json(boundary.settings),
            "below": setting_as_json(boundary.below),
            "above": setting_as_json(boundary.above),
        },
    ),
    SweepRow: Form(
        absent="fault derived no_effect refused not_applicable assumptions warnings notes interrupted endless_timers",
        kinds={"settings": Mapping[str, Any], "derived": Mapping[str, Any]},
        write=lambda row, _: {"settings": settings_as_json(row.settings), "derived": settings_as_json(row.derived)},
    ),
    SweepCell: Form(
        absent="note least greatest depth length lower_bound subject reads_crashed "
        "reset_by_restart idle_after_restart value",
        hidden="counterexample",
    ),
}
