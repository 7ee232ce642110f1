"""Finding and running TLC, and parsing the output of its `-tool` mode."""

import os
import re
import shutil
import tempfile
import zipfile
from pathlib import Path

from dscheck.base.diagnostics import UserError
from dscheck.base.record import record
from dscheck.host.processes import run_dependent

JAR_VARIABLE = "TLA2TOOLS_JAR"
_GET_TLC = f"download tla2tools.jar from https://github.com/tlaplus/tlaplus/releases and set {JAR_VARIABLE} to its path"
_MESSAGE = re.compile(r"@!@!@STARTMSG (\d+):(\d) @!@!@\n(.*?)(?=@!@!@)", re.DOTALL)
_ERROR_CLASSES = ("1", "2")
_MAX_QUOTE = 500
_LIMITS = {
    r"ran out of memory|OutOfMemoryError|StackOverflowError": "Java ran out of memory",
    r"Overflow when computing|can't handle a number this big": "a number exceeds TLC's 32-bit integers",
    r"too many elements": "a set is too large for TLC",
}

# Message codes of tlc2.output.EC.
SUCCESS = 2193
STATISTICS = 2199
TEMPORAL_VIOLATION = 2116
TAUTOLOGY = 2253


@record
class Output:
    """What one run of TLC printed, and whether it was stopped at its time limit."""

    text: str
    timed_out: bool = False

    def message(self, code: int) -> str | None:
        """Return the last message with a code, if there is one."""
        return {int(number): text.strip() for number, _, text in _MESSAGE.findall(self.text)}.get(code)

    def error(self) -> str:
        """Return the first error on one line, or else the end of the output."""
        errors = [text for _, severity, text in _MESSAGE.findall(self.text) if severity in _ERROR_CLASSES]
        return " ".join((errors[0][:_MAX_QUOTE] if errors else self.text[-_MAX_QUOTE:] or "no output").split())

    def exhausted_limit(self) -> str | None:
        """Describe the limit of TLC that ended the run, if there is one."""
        if self.timed_out:
            return "the time limit was reached"
        return next((limit for pattern, limit in _LIMITS.items() if re.search(pattern, self.text)), None)

    def distinct_states(self) -> int:
        """Return the number of distinct states that were found."""
        match = re.search(r"(\d+) distinct states found", self.message(STATISTICS) or "")
        return int(match[1]) if match else 0


@record
class Tlc:
    """An installation of TLC."""

    java: str
    jar: Path

    @staticmethod
    def find() -> Tlc:
        """Locate TLC through `TLA2TOOLS_JAR`, and Java through `JAVA_HOME` or the `PATH`.

        Raises:
            UserError: one of them is missing.
        """
        jar = os.environ.get(JAR_VARIABLE)
        if not jar:
            raise UserError(f"cannot find TLC: {JAR_VARIABLE} is not set", f"install Java 11 or later, {_GET_TLC}")
        try:
            with zipfile.ZipFile(jar) as archive:
                archive.getinfo("tlc2/TLC.class")
        except (OSError, zipfile.BadZipFile, KeyError) as error:
            raise UserError(f"{JAR_VARIABLE} is {jar}, which is not a jar file that contains TLC", _GET_TLC) from error
        home = os.environ.get("JAVA_HOME")
        java = (home and shutil.which("java", path=Path(home) / "bin")) or shutil.which("java")
        if not java:
            remedy = (
                "install Java 11 or later (on Debian, default-jre-headless), and put it on the PATH or set JAVA_HOME"
            )
            raise UserError("cannot run TLC: Java was not found", remedy)
        return Tlc(str(Path(java).absolute()), Path(jar).absolute())

    def run(self, module: Path, *, is_small: bool, timeout: float | None = None) -> Output:
        """Check a module with the `.cfg` beside it. One worker is used, which makes the search breadth-first.

        Args:
            module: the `.tla` file.
            is_small: tune the JVM for a quick start instead of for throughput.
            timeout: the limit on wall-clock time, in seconds.
        """
        with tempfile.TemporaryDirectory(prefix="dscheck-tlc-") as scratch:
            # This file in the home directory keeps TLC from sending usage statistics.
            opt_out = Path(scratch, ".tlaplus", "esc.txt")
            opt_out.parent.mkdir()
            opt_out.write_text("NO_STATISTICS\n")
            jvm = [
                "-XX:+UseSerialGC",
                "-XX:-UsePerfData",
                "-Xss64m",
                f"-Duser.home={scratch}",
                f"-Djava.io.tmpdir={scratch}",
            ]
            options = ["-tool", "-workers", "1", "-checkpoint", "0", "-metadir", str(Path(scratch, "states"))]
            if is_small:
                jvm += ["-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=10", "-Xmn8m", "-Xms24m", "-Xmx1g"]
                options += ["-fpmem", "0.01"]
            command = [self.java, *jvm, "-cp", str(self.jar), "tlc2.TLC", *options, module.name]
            log = module.with_suffix(".out")
            with log.open("wb") as file:
                timed_out = not run_dependent(command, module.parent, file, timeout)
        return Output(log.read_text(encoding="utf-8", errors="replace"), timed_out)
