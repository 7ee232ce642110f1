"""Functions without source are classified alike by every version of Python."""

import pytest

from dscheck.testing.code_inspection import attributes_read, globals_read, has_assert_statement, returns_only_none


def code_of(body):
    namespace = {}
    exec(f"def condition(x):\n  {body}", namespace)
    return namespace["condition"].__code__


@pytest.mark.parametrize(
    ("body", "asserts", "returns_none"),
    [
        ("assert x", True, True),
        ("assert x > 1, 'small'", True, True),
        ("if x: return\n  for y in x: assert y", True, True),
        ("with x: assert x.y", True, True),
        ("try: assert x\n  finally: x.close()", True, True),
        ("assert x\n  return x.get(1)", True, False),
        ("assert x\n  return x.y and None", True, False),
        ("assert x\n  return x.y if x.z else None", True, False),
        ("assert x\n  if x.y: return True", True, False),
        ("assert x\n  return 'None'", True, False),
        ("x == 1", False, True),
        ("all(y for y in x)", False, True),
        ("if not x: raise ValueError", False, True),
    ],
)
def test_assertions_and_returns_are_recognized(body, asserts, returns_none):
    assert has_assert_statement(code_of(body)) == asserts
    assert returns_only_none(code_of(body)) == returns_none


def test_globals_and_attributes_are_told_apart():
    code = code_of("return sum(node.term for node in nodes.values()) < limit")
    assert set(globals_read(code)) == {"sum", "nodes", "limit"}
    assert set(attributes_read(code)) == {"term", "values"}
