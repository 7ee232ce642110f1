"""A doubt fails an assertion or a collected trace, and the message settles it in the syntax of that route."""

import re

import pytest

import dscheck

COUNTER = """protocol Counter
const LIMIT = 2
process P:
    var x: 0..9 = 0
    action inc when x < LIMIT:
        x += 1
invariant small: P.x <= LIMIT
final: true
"""
LATE = COUNTER + "invariant late: P.x >= 7 implies P.x < 8\n"
LOSSY = COUNTER + "network:\n    loss up to 1\n"
TRIP = """timing trip:
    param longest = 20 in [1, 100]
    at sent
    at got after sent by [1, longest]
    query late = always T(got) - T(sent) > 50 implies T(got) > T(sent)
"""
# The spec, the names and the constants of a doubted call, and constants under which it is healthy.
SPECS = {
    "all properties": (LATE, [], {"LIMIT": 7}),
    "named property": (LATE, ["late"], {"LIMIT": 7}),
    "unused fault": (LOSSY, [], {"settings": {"network.loss": 0}}),
    "query": (TRIP, ["late"], {"longest": 60}),
    "file of queries": (TRIP, [], {"longest": 60}),
}
RULES = 'rule calm: forall e in lines: e.level != "ERROR"'
HEALTHY_LOG = "2025-03-14 10:00:01,100 INFO export begins\n"
DOUBTED_LOG = f'{HEALTHY_LOG}Traceback (most recent call last):\n  File "job.py", line 9, in <module>\nKeyError: 3\n'


@pytest.fixture
def spec(tmp_path):
    return tmp_path / "spec.dsc"


@pytest.mark.parametrize(("text", "names", "healthy"), SPECS.values(), ids=SPECS)
def test_a_doubt_about_a_spec_fails_the_assertion(spec, text, names, healthy):
    spec.write_text(text, "utf-8")
    with pytest.raises(AssertionError, match="doubt"):
        dscheck.assert_holds(spec, *names, engine="reference")
    dscheck.assert_holds(spec, *names, engine="reference", **healthy)


@pytest.mark.parametrize(
    ("text", "printed", "names", "keywords"),
    [
        (LATE, 'assert_holds(spec, "small")', ["small"], {}),
        (LOSSY, 'settings={"network.loss": 0}', [], {"settings": {"network.loss": 0}}),
    ],
    ids=["only", "budget"],
)
def test_the_printed_arguments_settle_a_doubt_about_a_spec(spec, text, printed, names, keywords):
    spec.write_text(text, "utf-8")
    with pytest.raises(AssertionError, match=re.escape(printed)):
        dscheck.assert_holds(spec, engine="reference")
    dscheck.assert_holds(spec, *names, engine="reference", **keywords)


def test_a_doubt_does_not_hide_a_violation(spec):
    spec.write_text(LATE.replace("P.x <= LIMIT", "P.x < LIMIT"), "utf-8")
    dscheck.assert_violates(spec, "small", engine="reference")


def test_an_assertion_whose_properties_are_all_switched_off_fails(spec):
    spec.write_text(f"{COUNTER}const ON = false\ninvariant optional: ON implies P.x <= LIMIT\n", "utf-8")
    dscheck.assert_holds(spec, engine="reference")
    dscheck.assert_holds(spec, "optional", engine="reference", ON=True)
    with pytest.raises(AssertionError, match="optional"):
        dscheck.assert_holds(spec, "optional", engine="reference")


@pytest.mark.parametrize("assertion", [dscheck.assert_rules, dscheck.assert_accepted, dscheck.assert_conforms])
def test_a_doubt_about_a_log_fails_the_assertion_unless_it_is_assumed(spec, assertion):
    spec.write_text(RULES, "utf-8")
    log = spec.with_name("app.log")
    log.write_text(HEALTHY_LOG, "utf-8")
    assertion(log, rules=spec)
    log.write_text(DOUBTED_LOG, "utf-8")
    with pytest.raises(AssertionError, match="skip_unmatched=True"):
        assertion(log, rules=spec)
    assertion(log, rules=spec, assume="uncaught-exception")


def test_a_doubt_fails_a_collected_trace_unless_its_sidecar_assumes_it(pytester):
    statement = 'assume = ["uncaught-exception"]'
    files = {"rules.dsc": RULES, "healthy.log": HEALTHY_LOG, "doubted.log": DOUBTED_LOG}
    for name, log, line in (("healthy", "healthy", ""), ("doubted", "doubted", ""), ("settled", "doubted", statement)):
        files[f"{name}.trace.toml"] = f'trace = "{log}.log"\nrules = "rules.dsc"\n{line}'
    for name, text in files.items():
        (pytester.path / name).write_text(text, "utf-8")
    passed, _, (failed,) = pytester.inline_run("-p", "dscheck.integrations.pytest_plugin").listoutcomes()
    assert (len(passed), failed.location[0]) == (2, "doubted.trace.toml")
    assert statement in failed.longreprtext
