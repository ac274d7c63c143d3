"""Child processes with a log file, and waiting for processes that are not children."""
import os
import signal
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from harness.results import wait_for


def has_ended(pid: int) -> bool:
    """True once the process holds no file and no lock.

    A process whose first thread has ended shows as a zombie while its other threads, in a sync perhaps, still hold its files.
    """
    try:
        zombie = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] == "Z"
        return zombie and len(os.listdir(f"/proc/{pid}/task")) <= 1
    except (FileNotFoundError, ProcessLookupError):
        return True


def end_process(pid: int, number: int = signal.SIGTERM, seconds: float = 120) -> None:
    """Sends a signal and waits for the process to end. One that outlasts the limit is killed, and that is an error."""
    if has_ended(pid):
        return
    os.kill(pid, number)
    try:
        wait_for(lambda: has_ended(pid), seconds, f"process {pid} does not end", every=0.002)
    except AssertionError:
        os.kill(pid, signal.SIGKILL)
        raise


class Process:
    """A program that can be started, stopped and killed repeatedly. Its output is appended to one log file."""

    def __init__(self, log: Path) -> None:
        self.log = log
        self.process: subprocess.Popen[bytes] | None = None

    def __str__(self) -> str:
        return self.log.stem

    @property
    def pid(self) -> int:
        assert self.process, f"{self} is not started"
        return self.process.pid

    def spawn(self, command: Sequence[str], environment: Mapping[str, str] | None = None) -> None:
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL, env={**os.environ, **(environment or {})})

    def ended(self) -> bool:
        return self.process is None or self.process.poll() is not None

    def must_run(self) -> None:
        # Not an AssertionError, which `eventually` would retry.
        if self.ended():
            raise RuntimeError(f"{self} has ended: {self.said()[-1200:]}")

    def signal(self, number: int) -> None:
        self.must_run()
        os.kill(self.pid, number)

    def wait(self) -> None:
        wait_for(self.ended, 120, f"{self} does not end", every=0.005)
        self.process = None

    def kill(self) -> None:
        self.signal(signal.SIGKILL)
        self.wait()

    def stop(self) -> None:
        self.signal(signal.SIGTERM)
        self.wait()

    def close(self) -> None:
        """Kills the process if it is still running."""
        if not self.ended():
            self.kill()

    def said(self) -> str:
        return self.log.read_text(errors="replace")
