"""A handler gets diagnostics for its own mistakes, and none for those of a send."""

import pytest

import dscheck
from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec

SPEC = """protocol P
message Put(key: 0..1, value: 0..1), Ack
process Client:
    var acks: set[Server] = {}
    on start:
        send Put(0, 1) to Server
    on Ack from s:
        acks += {s}
process Server:
    var seen: set[Client] = {}
    on Put(key, value) from c:
        seen += {c}
        send Ack to c
final: len(Client.acks) == len(Server.seen)
"""


def errors(text):
    with pytest.raises(SpecError) as raised:
        read_spec(SourceFile("spec.dsc", text))
    return raised.value.diagnostics


@pytest.mark.parametrize("send", ["Put(0, 1) to Sever", "Putt(0, 1) to Server", "Put(0, 1) to true"])
def test_invalid_send_is_the_only_error(send):
    assert len(errors(SPEC.replace("Put(0, 1) to Server", send))) == 1


@pytest.mark.parametrize(("names", "codes"), [("value, key", ["DS0430"]), ("k, key", ["DS0430"]), ("key, v", [])])
def test_field_named_like_another_warns_without_failing(names, codes):
    report = dscheck.check_text(SPEC.replace("key, value", names))
    assert [warning.code for warning in report.files[0].diagnostics] == codes
    assert report.exit_code(strict=True) == 0


def test_the_name_of_final_stands_for_deadlock():
    assert dscheck.check_text(
        "protocol P\nprocess P:\n    on start: pass\nfinal f: false\ncheck c: expect violates f"
    ).ok
