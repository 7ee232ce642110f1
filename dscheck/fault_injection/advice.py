"""Says how the test itself, and not the program, may have caused a failure. Each note needs evidence in the run."""

import re
from collections.abc import Iterator

from dscheck.fault_injection.cluster import STDIN_NAME, Cluster
from dscheck.fault_injection.config import RunConfig
from dscheck.fault_injection.own_lines import WORKLOAD_ENDS
from dscheck.fault_injection.results import Verdict
from dscheck.fault_injection.run_log import MICROSECONDS, Line

FLUSH = "flush each line, or put `stdbuf -oL` before a C or C++ program"
EXEMPT_LAST_REQUESTS = f'declare `event ends = "{WORKLOAD_ENDS}"`, and exempt what shortly precedes it'
# Python is told not to buffer, and Node.js writes to a socket immediately.
_UNBUFFERED_COMMAND = re.compile(r"\s*(?:\S*/)?(?:python[\d.]*|node)\s[^|]*")


def notes_on_log(config: RunConfig, cluster: Cluster, verdict: Verdict) -> Iterator[str]:
    """Yield the ways in which a rejected log may misrepresent the run."""
    lines = cluster.log.lines()
    if number := _unanswered_request(config, lines, verdict):
        yield (
            f"Line {number} is among the last of a client, which was then killed. If a rule awaits that client's next "
            f"line, {EXEMPT_LAST_REQUESTS}."
        )
    if number := _joined_line(config, lines):
        yield (
            f"An empty line follows line {number}. If threads use a plain `print`, that line holds two messages; "
            'write print(text + "\\n", end="").'
        )
    commands = [*(service.command for service in config.services.values()), *config.nodes.values()]
    if not all(map(_UNBUFFERED_COMMAND.fullmatch, [*commands, *config.clients.values()])):
        yield f"The order is right only if no output is held back: {FLUSH}."


def notes_on_restarts(cluster: Cluster) -> Iterator[str]:
    """Name `kinds` if a program without stable storage was restarted, since that failure hides all others."""
    folders = [cluster.folder_of(node) for node in cluster.restarted]
    if folders and all(path.name == STDIN_NAME for folder in folders for path in folder.glob("*")):
        yield (
            "The restarted nodes keep nothing in their folders. If they are not meant to survive a restart, "
            'write kinds = ["pause", "kill"] in [faults].'
        )


def _unanswered_request(config: RunConfig, lines: list[Line], verdict: Verdict) -> int | None:
    """Return the number of a blamed line that a client has printed within `rest` of its end."""
    end = next((line for line in lines if not line.is_output and line.text == WORKLOAD_ENDS), None)
    if end is None:
        return None
    for number in sorted(offender.line for offender in verdict.offenders):
        for line in lines[number - 1 : number]:  # The blamed line may be `stopped`, which only the file has.
            if line.name in config.clients and end.time - line.time <= config.rest * MICROSECONDS:
                return number
    return None


def _joined_line(config: RunConfig, lines: list[Line]) -> int | None:
    """Return the number of a line with the words of an event, after which its process has printed an empty one."""
    templates = [template for event in config.events.values() for template in event.templates]
    latest: dict[str, int] = {}
    for number, line in enumerate(lines, 1):
        if not line.text and line.name in latest:
            text = lines[latest[line.name] - 1].text
            if any(all(word in text for word in template.words) for template in templates):
                return latest[line.name]
        latest[line.name] = number
    return None
