"""Marks the records of `caplog` that are not those of its test, so that an assertion can omit them.

pytest keeps a list of records for set-up, call and teardown. `clear` empties only the current one, and leaves no mark.
And the set-up of the first test that needs a fixture of a wider scope also has the records of that fixture.
"""

import logging
from typing import Any


def mark_records(caplog: Any, unattached: dict[str, set[logging.LogRecord]]) -> None:
    """Give `caplog` the attributes that `captured_logs` reads.

    `dscheck_cleared` is the list that `clear` has emptied. `dscheck_unattached` has the records of each module,
    package or session fixture that returns nothing, by its name.
    """
    clear = caplog.clear

    def clear_and_remember() -> None:
        clear()
        caplog.dscheck_cleared = caplog.records

    caplog.clear = clear_and_remember
    caplog.dscheck_unattached = unattached
