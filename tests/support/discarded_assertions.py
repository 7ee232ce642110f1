"""Ways in which asyncio code can discard a failed assertion, and ways in which it can expect one."""

import asyncio
import logging
import sqlite3
import threading
import weakref
from contextlib import closing, contextmanager, nullcontext, suppress
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any
from unittest import TestCase, mock

import pytest

EXPECTED_ERRORS = (KeyError, AssertionError)
SILENT = logging.Logger("silent", logging.CRITICAL)
FORBIDDEN_CALL = mock.Mock(side_effect=AssertionError("wrong"))


@dataclass
class CustomError(AssertionError):
    reason: str


def fail():
    raise AssertionError("wrong")


async def fail_later(failure=fail):
    await asyncio.sleep(0)
    failure()


async def in_task():
    await asyncio.gather(fail_later(), return_exceptions=True)


async def in_callback():
    asyncio.get_running_loop().call_soon(fail)
    await asyncio.sleep(0)


async def in_group_of_a_task():
    async def group():
        async with asyncio.TaskGroup():
            fail()

    await asyncio.gather(group(), return_exceptions=True)


async def in_nested_group():
    def group():
        try:
            fail()
        except AssertionError as error:
            raise ExceptionGroup("outer", [KeyError(), ExceptionGroup("inner", [error])]) from None

    with suppress(Exception):
        group()


async def by_catch_all():
    try:
        await fail_later()
    except KeyError:
        raise
    except Exception as error:  # noqa: BLE001
        return f"500 {error}"


async def by_context_manager():
    class Quiet:
        def __enter__(self):
            pass

        def __exit__(self, *_):
            return True

    def handle():
        with Quiet():
            fail()

    handle()


async def through_pytest_fail():
    with suppress(BaseException):
        pytest.fail("wrong")


async def logged_while_logging_is_off():
    try:
        fail()
    except AssertionError:
        logging.LoggerAdapter(SILENT).exception("a handler failed")


async def raised_again_into_a_catch_all():
    with suppress(Exception):
        try:
            fail()
        except AssertionError:
            await asyncio.sleep(0)
            raise


async def raised_again_under_a_condition():
    with suppress(Exception):
        try:
            fail()
        except AssertionError as error:
            if "harmless" not in str(error):
                raise


async def expected_under_a_condition():
    try:
        fail()
    except AssertionError as error:
        if "wrong" not in str(error):
            raise
    with suppress(Exception):
        try:
            fail()
        except AssertionError as error:
            if "wrong" not in str(error):
                raise error


async def raised_again_from_a_task():
    async def work():
        try:
            fail()
        except AssertionError:
            raise
        except Exception:  # noqa: BLE001
            return

    await asyncio.gather(work(), return_exceptions=True)


async def raised_again_from_a_task_under_a_condition():
    async def work():
        try:
            fail()
        except AssertionError as error:
            if "harmless" not in str(error):
                raise

    await asyncio.gather(work(), return_exceptions=True)


async def by_a_catch_all_that_returns_before_it_raises():
    with suppress(AssertionError):
        try:
            fail()
        except Exception as error:
            if str(error):
                return
            raise


async def beside_misleading_names():
    with suppress(Exception), nullcontext(fail), nullcontext(Any):
        fail()


async def in_a_task_under_a_patch():
    async def work():
        with mock.patch.object(SimpleNamespace(send=None), "send", side_effect=AssertionError):
            fail()

    await asyncio.gather(work(), return_exceptions=True)


async def in_a_group_beside_a_plain_handler():
    try:
        async with asyncio.TaskGroup():
            fail()
    except AssertionError:
        return
    except Exception:  # noqa: BLE001
        return


async def in_a_group_that_passes_an_expectation():
    with suppress(Exception), pytest.raises(AssertionError):
        async with asyncio.TaskGroup():
            fail()


async def through_pytest_fail_past_a_handler():
    with suppress(BaseException), suppress(AssertionError):
        pytest.fail("wrong")


async def by_an_expectation_that_is_not_met():
    @contextmanager
    def expect(kind):
        with suppress(kind):
            yield
        fail()

    with suppress(Exception), expect(AssertionError):
        pass


async def in_an_executor_job():
    await asyncio.gather(asyncio.to_thread(fail), return_exceptions=True)


async def with_a_cleared_traceback():
    try:
        fail()
    except Exception as error:  # noqa: BLE001
        error.__traceback__ = None


async def with_a_replaced_traceback():
    try:
        fail()
    except Exception as error:  # noqa: BLE001
        return error.with_traceback(None)


async def of_a_class_with_its_own_constructor():
    with suppress(Exception):
        raise CustomError("wrong")


async def from_an_earlier_mock():
    with suppress(Exception):
        FORBIDDEN_CALL()


async def in_an_async_generator():
    async def items():
        yield fail()

    await asyncio.gather(anext(items()), return_exceptions=True)


async def in_a_finalizer():
    weakref.finalize(set(), fail)


async def expected_by_unittest():
    with TestCase().assertRaises(AssertionError):  # noqa: PT027 - it clears the traceback
        fail()
    mock.Mock(side_effect=AssertionError("never raised"))


async def expected_through_a_local_variable(errors=(KeyError, AssertionError)):
    with suppress(errors):
        fail()
    pytest.raises(AssertionError, fail)  # noqa: RUF061 - pytest holds the class in a local variable


async def expected_by_name():
    try:
        with suppress(AssertionError):
            await fail_later()
        fail()
    except EXPECTED_ERRORS:
        pass
    except Exception:
        raise


async def expected_in_a_group():
    try:
        async with asyncio.TaskGroup():
            fail()
    except* AssertionError:
        pass


async def expected_by_pytest():
    with pytest.raises(expected_exception=AssertionError), closing(SimpleNamespace(close=fail)):
        pass
    with suppress(Exception), pytest.raises(AssertionError):
        fail()
    with pytest.raises(pytest.fail.Exception):
        pytest.fail("wrong")


async def replaced_by_a_failing_rollback():
    def rollback():
        raise ConnectionError

    def transfer():
        try:
            try:
                fail()
            except Exception:
                rollback()
                raise
        finally:
            SILENT.info("closing")

    with suppress(ConnectionError):
        transfer()


async def consumed_by_a_compiled_validator():
    lock = threading.Lock()

    def validate():
        with lock:
            try:
                fail()
            except KeyError:
                return

    with closing(sqlite3.connect(":memory:")) as database:
        validator = SimpleNamespace(validate_python=database.execute)  # stands in for that of pydantic
        for function in (fail, validate):
            database.create_function("validate", 0, function)
            with pytest.raises(sqlite3.OperationalError):
                validator.validate_python("select validate()")


DISCARDING = [
    in_task,
    in_group_of_a_task,
    in_nested_group,
    by_catch_all,
    by_context_manager,
    through_pytest_fail,
    logged_while_logging_is_off,
    raised_again_into_a_catch_all,
    raised_again_under_a_condition,
    raised_again_from_a_task,
    raised_again_from_a_task_under_a_condition,
    by_a_catch_all_that_returns_before_it_raises,
    beside_misleading_names,
    in_a_task_under_a_patch,
    in_a_group_beside_a_plain_handler,
    in_a_group_that_passes_an_expectation,
    through_pytest_fail_past_a_handler,
    by_an_expectation_that_is_not_met,
    in_an_executor_job,
    with_a_cleared_traceback,
    with_a_replaced_traceback,
    of_a_class_with_its_own_constructor,
    from_an_earlier_mock,
    in_an_async_generator,
    in_a_finalizer,
    replaced_by_a_failing_rollback,
]
EXPECTING = [
    expected_under_a_condition,
    expected_through_a_local_variable,
    expected_by_name,
    expected_in_a_group,
    expected_by_pytest,
    expected_by_unittest,
    consumed_by_a_compiled_validator,
]
