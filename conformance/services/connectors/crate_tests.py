"""Runs the tests of a connector's crate that need its server."""
import os
import subprocess

from harness.paths import CONFORMANCE
from harness.results import must


def run_ignored(package: str, environment: dict[str, str]) -> None:
    done = subprocess.run(["xtask/cargo-checked", "nextest", "--lib", "--run-ignored", "all", "-E", f"package({package})"], cwd=CONFORMANCE.parent,
                          env=os.environ | environment, check=False)
    must(done.returncode == 0, f"the tests of {package} have failed")
