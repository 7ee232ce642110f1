"""Only a reply that the trial has seen has a meaning."""

import pytest

from dscheck.fault_injection.workload.replies import (
    MISSING,
    OVERWRITE,
    Indeterminate,
    Malformed,
    Reply,
    reply_of_command,
    shape_of_refusal,
)
from tests.support.fixtures.workloads import QUEUE, REGISTERS, SET, learned


@pytest.mark.parametrize(
    ("settings", "operation", "code", "output", "result"),
    [
        (REGISTERS, "read", 0, "key3: 7000005\n", 7000005),
        (REGISTERS, "read", 0, "key3: 1234567", 1234567),  # Nobody wrote it, which the check will report.
        (REGISTERS, "read", 22, "404", None),
        (REGISTERS, "write", 0, "OK", None),
        (REGISTERS, "cas", 0, "swapped", True),
        (REGISTERS, "cas", 1, "differs", False),
        (SET, "read", 0, "key3: 7000009, 7000002, 7000004", [7000002, 7000004, 7000009]),
        (SET, "read", 22, "404", []),
    ],
)
def test_known_reply_has_a_result(settings, operation, code, output, result):
    assert learned(settings).result_of(operation, reply_of_command(code, output, "key3")) == result


@pytest.mark.parametrize(
    ("settings", "operation", "code", "output"),
    [
        (REGISTERS, "read", 22, "503"),
        (REGISTERS, "read", 18, "key3: 7000005"),
        (REGISTERS, "read", 0, "LOADING 700"),
        (REGISTERS, "read", 0, "key3: error"),
        (REGISTERS, "read", 1, ""),
        (REGISTERS, "read", 0, "key3: 7000005, 7000006"),
        (REGISTERS, "write", 0, "READONLY"),
        (REGISTERS, "write", 1, "OK"),
        (REGISTERS, "write", 1, "differs"),
        (REGISTERS, "cas", 1, "no leader"),
        (SET, "read", 0, "key3: 7000005, error"),
        (SET, "read", 18, "key3: 7000005"),
        (SET, "read", 0, "503"),
    ],
)
def test_other_reply_is_indeterminate(settings, operation, code, output):
    with pytest.raises(Indeterminate, match=f"exit {code}") as error:
        learned(settings).result_of(operation, reply_of_command(code, output, "key3"))
    assert error.type is Indeterminate


@pytest.mark.parametrize(
    ("settings", "output", "quote"),
    [
        (REGISTERS, "key3: 700", "key3: 700"),
        (REGISTERS, "key3: 70000051", "key3: 70000051"),
        (REGISTERS, "key3: 70\0\0\0\0\0", "key3: 70\0"),
        (REGISTERS, "key3: 7000005\0", "key3: 7000005\0"),
        (REGISTERS, "key3: \n", "key3:"),
        (REGISTERS, "", "no output"),
        (QUEUE, "key3: 700", "key3: 700"),
        (SET, "", "no output"),
        (SET, "key3: 7000005,\n" * 100 + "7000\n7000006", "exit 0: 7000$"),
    ],
    ids=range(9),
)
def test_damaged_value_is_malformed_and_quoted_as_it_came(settings, output, quote):
    with pytest.raises(Malformed, match=quote):
        learned(settings).result_of("dequeue" if settings is QUEUE else "read", reply_of_command(0, output, "key3"))


@pytest.mark.parametrize("output", ['{"value": 70}', '{"value": 70', '{"value": }'])
def test_damaged_value_within_json_is_malformed(output):
    replies = learned(REGISTERS)
    replies.replies["read"] = reply_of_command(0, '{"value": 7000001}', "key3")
    with pytest.raises(Malformed):
        replies.result_of("read", reply_of_command(0, output, "key3"))


@pytest.mark.parametrize("known", [{"outage": "exit 0, no output"}, {"refusals": {"2": "exit 0, no output"}}])
def test_empty_reply_that_was_learned_as_an_error_is_not_malformed(known):
    with pytest.raises(Indeterminate) as error:
        learned(REGISTERS, **known).result_of("read", Reply(0, ""))
    assert error.type is Indeterminate


def test_empty_success_is_malformed_although_an_outage_prints_nothing_either():
    with pytest.raises(Malformed):
        learned(REGISTERS, outage=shape_of_refusal(Reply(7, ""))).result_of("read", Reply(0, ""))


def not_primary(process, counter):
    """Return the refusal of a MongoDB secondary, which is longer than a quote."""
    version = f"{{'processId': ObjectId('{process}'), 'counter': {counter}}}"
    rest = "'ok': 0.0, 'errmsg': 'not primary', 'code': 10107, 'codeName': 'NotWritablePrimary'"
    return Reply(None, f"NotPrimaryError: not primary, full error: {{'topologyVersion': {version}, {rest}}}")


@pytest.mark.parametrize(
    ("first", "later", "is_same"),
    [
        (Reply(0, "MOVED 12182 127.0.0.1:5001"), Reply(0, "MOVED 412 127.0.0.1:5002"), True),
        (not_primary("65a1b2c3d4e5f60718293a4b", 4), not_primary("65a1b2ff00e1aa07c8d93e11", 12), True),
        (Reply(22, "421 in term 2"), Reply(22, "421 in term 300"), True),
        (Reply(22, "error 421"), Reply(22, "error 503"), False),
        (Reply(7, ""), Reply(52, ""), False),  # For curl, no connection and no reply.
        (Reply(1, "no leader"), Reply(1, "no leader, and a corrupt log"), False),
    ],
    ids=["slot", "process", "term", "status", "exit code", "longer"],
)
def test_refusal_is_recognized_whatever_its_details(first, later, is_same):
    replies = learned(REGISTERS, outage=shape_of_refusal(first), refusals={"2": shape_of_refusal(first)})
    assert (replies.is_outage(later), replies.is_of_follower(later)) == (is_same, is_same)


def test_empty_reply_that_was_learned_for_a_missing_key_is_not_malformed():
    replies = learned(REGISTERS)
    replies.replies[MISSING] = Reply(0, "")
    assert replies.result_of("read", Reply(0, "")) is None


def test_read_that_shows_two_values_of_a_register_is_indeterminate():
    replies = learned(REGISTERS)
    replies.replies["read"] = reply_of_command(0, "7000001 7000001", "key3")
    assert replies.result_of("read", reply_of_command(0, "7000002 7000002", "key3")) == 7000002
    with pytest.raises(Indeterminate):
        replies.result_of("read", reply_of_command(0, "7000002 7000003", "key3"))


def test_reply_to_an_overwrite_acknowledges_only_a_write():
    replies = learned(REGISTERS)
    replies.replies[OVERWRITE] = updated = Reply(0, "updated")
    assert replies.result_of("write", updated) is None
    with pytest.raises(Indeterminate):
        replies.result_of("cas", updated)


def test_set_that_shows_each_element_twice_has_only_its_real_duplicates():
    replies = learned(SET)
    replies.replies["read"] = reply_of_command(0, "key3/7000001 7000001", "key3")

    def elements(*values, rest=""):
        output = "".join(f"key3/{value} {value}\n" for value in values) + rest
        return replies.result_of("read", reply_of_command(0, output, "key3"))

    assert elements(7000003, 7000002) == [7000002, 7000003]
    assert elements(7000003, 7000002, 7000003) == [7000002, 7000003, 7000003]
    with pytest.raises(Indeterminate):
        elements(7000003, rest="key3/7000002 7000004")
