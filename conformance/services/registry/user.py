"""Runs commands as a user does, and checks their output."""
import os
import subprocess
from pathlib import Path

from harness.broker import Broker
from harness.paths import HEADWATER
from harness.results import must


class User:
    def __init__(self, broker: Broker, url: str, work: Path) -> None:
        self.bootstrap, self.work = broker.bootstrap, work
        self.environment = {**os.environ, "BOOTSTRAP_SERVERS": broker.bootstrap, "SCHEMA_REGISTRY_URL": url}

    def output(self, line: str, *more: str, stdin: str | bytes = b"", code: int = 0) -> tuple[bytes, str]:
        done = subprocess.run([HEADWATER, *line.split(), *more], input=stdin.encode() if isinstance(stdin, str) else stdin, capture_output=True,
                              env=self.environment, cwd=self.work, timeout=120)
        must(done.returncode == code, f"{line}: exit code {done.returncode}: {done.stdout!r} {done.stderr!r}")
        return done.stdout, done.stderr.decode()

    def says(self, line: str, *pieces: str, stdin: str | bytes = b"", code: int = 0) -> None:
        out, errors = self.output(line, stdin=stdin, code=code)
        must(all(piece in out.decode() + errors for piece in pieces), f"{line}: {out!r} {errors}")

    def prints(self, expected: str, line: str, *more: str) -> None:
        out = self.output(line, *more)[0].decode()
        must(out == expected, f"{line}: {out!r}")
