"""One broker with default settings, started by the launchers `headwater/start` and `reference/start`."""
import os
import signal
import subprocess
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from harness.ports import free_port
from harness.paths import CONFORMANCE
from harness.processes import end_process


class Broker:
    """`kind` is "headwater" or "apache"; `settings` are `name=value` pairs. The port stays the same over restarts."""

    def __init__(self, kind: str, directory: str, port: int | None = None, settings: Sequence[str] = ()) -> None:
        self.kind, self.directory, self.port, self.settings = kind, directory, port or free_port(), settings
        self.bootstrap = f"127.0.0.1:{self.port}"
        self.pid: int | None = None
        self.log_position = 0

    def launcher(self) -> list[str]:
        script = CONFORMANCE / ("headwater" if self.kind == "headwater" else "reference") / "start"
        return [str(script), str(self.port), self.directory, *self.settings]

    def command(self, environment: Mapping[str, str]) -> list[str]:
        """Prepares the directory and returns the broker's command line, for a caller that times the start itself."""
        return subprocess.check_output(self.launcher(), env={**os.environ, **environment, "COMMAND_ONLY": "1"}, text=True).splitlines()

    def start(self) -> float:
        """Returns the seconds until the broker served requests."""
        begun = time.monotonic()
        subprocess.run(self.launcher(), check=True)
        self.pid = int(Path(self.directory, "pid").read_text())
        return time.monotonic() - begun

    def stop(self, number: int = signal.SIGTERM) -> None:
        if self.pid is not None:
            end_process(self.pid, number)
            self.pid = None

    def kill(self) -> None:
        self.stop(signal.SIGKILL)

    def kill_and_start(self) -> None:
        self.kill()
        self.start()

    def errors(self) -> list[str]:
        """The log lines of level ERROR since the last call."""
        with open(Path(self.directory, "broker.log"), errors="replace") as log:
            log.seek(self.log_position)
            lines = log.readlines()
            self.log_position = log.tell()
        return [line.strip() for line in lines if " ERROR " in line]
