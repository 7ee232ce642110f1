"""A varied value that no row can take is an error, and not a table of refused rows."""

import pytest

from dscheck.base.diagnostics import Diagnostic, about_option
from dscheck.base.source import Span
from dscheck.model_checking.pipeline.sweeps.rows import _command_line_errors

IN_THE_SPEC = Diagnostic("DS0502", "it is defined by a constant", Span(0, 1))


@pytest.mark.parametrize(("error", "count"), [(IN_THE_SPEC, 0), (about_option("--set", IN_THE_SPEC), 1)])
def test_error_about_an_option_counts_although_it_points_into_the_spec(error, count):
    assert len(_command_line_errors([error])) == count
