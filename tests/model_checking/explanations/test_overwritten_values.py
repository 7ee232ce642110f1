"""An explanation names the writes whose values last, and the resets that matter later."""

import pytest

import dscheck

pytestmark = pytest.mark.second_tier


def texts(reasons):
    return [text for reason in reasons for text in (reason.text, *texts(reason.because))]


QUEUE = """protocol Queue
process Sink:
    var queue: list[1..2, 2] = []
    durable var job: 0..2 = 0
    durable var handled = false
    fair action add when job == 0:
        job = 1
        queue += [job]
    fair action handle when len(queue) > 0:
        queue = queue[1..]
        handled = true
    {clearing}
eventually served: Sink.handled or not up(Sink)
"""


@pytest.mark.parametrize(
    ("clearing", "blamed"),
    [
        ("action flush when len(queue) > 0:\n        queue = []", []),
        ("action flush when len(queue) > 0:\n        queue = queue[1..]", ["step 2"]),
    ],
)
def test_only_the_last_assignment_is_blamed(clearing, blamed):
    [run] = dscheck.check_text(QUEUE.format(clearing=clearing)).checks[0].counterexamples
    assert [step for step in ("step 1", "step 2") if f"{step} set queue" in "\n".join(texts(run.why))] == blamed


def test_assignment_that_a_recovery_has_reset_is_not_blamed():
    text = QUEUE.format(clearing="\nfaults:\n    crash up to 1 of Sink\n    recover up to 1 of Sink")
    text = text.replace("served: Sink.handled or not up(Sink)", "always served: Sink.handled or not up(Sink)")
    [run] = dscheck.check_text(text).checks[0].counterexamples
    assert "set queue: queue +=" not in "\n".join(texts(run.why))


def test_long_list_of_resets_names_the_variable_that_a_later_guard_reads():
    others = "abcdefg"
    declarations = "".join(f"    var {name} = false\n" for name in others)
    text = f"""protocol Pay
process Bank:
{declarations}    var did = false
    durable var paid: 0..2 = 0
    action pay when not did:
        {", ".join(f"{name} = true" for name in others)}, did = true
        paid += 1
faults:
    crash up to 1 of Bank
    recover up to 1 of Bank
invariant once: Bank.paid <= 1
"""
    [run] = dscheck.check_text(text).checks[0].counterexamples
    assert "resets did, a" in run.faults[-1].text
