"""Only a reply that the trial has seen has a meaning."""

import pytest

from dscheck.fault_injection.workload.replies import OVERWRITE, Indeterminate, Reply, reply_of_command
from tests.support.fixtures.workloads import REGISTERS, SET, learned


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
        (REGISTERS, "read", 0, "key3: 700"),
        (REGISTERS, "read", 0, "key3: 70000051"),
        (REGISTERS, "read", 0, "key3: 7000005, 7000006"),
        (REGISTERS, "write", 0, "READONLY"),
        (REGISTERS, "write", 1, "OK"),
        (REGISTERS, "write", 1, "differs"),
        (REGISTERS, "cas", 1, "no leader"),
        (SET, "read", 0, "key3: 7000005, error"),
        (SET, "read", 18, "key3: 7000005"),
        (SET, "read", 0, ""),
    ],
)
def test_other_reply_is_indeterminate(settings, operation, code, output):
    with pytest.raises(Indeterminate, match=f"exit {code}"):
        learned(settings).result_of(operation, reply_of_command(code, output, "key3"))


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


@pytest.mark.second_tier
def test_quoted_reply_hides_a_password():
    reply = reply_of_command(1, "cannot reach postgresql://app:hunter2@127.0.0.1:5001/db", "key")
    assert "hunter2" not in str(reply)
