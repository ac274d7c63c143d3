"""Reads the results of another project's test suite, and prints the failed tests and `PASS n FAIL n SKIP n`."""

import argparse
import json
import re
import sys
from pathlib import Path
from xml.etree import ElementTree

# The outcome of each test: "pass", "fail" or "skip".
Outcomes = dict[str, str]


def read_go(path: Path) -> Outcomes:
    """Reads the output of `go test -json`."""
    outcomes = {}
    for line in path.read_text(errors="replace").splitlines():
        event = json.loads(line) if line.startswith("{") else {}
        if "Test" in event and event["Action"] in ("run", "pass", "fail", "skip"):
            name = f"{event['Package'].split('/')[-1]}.{event['Test']}"
            # A test that starts and never ends has failed.
            outcomes[name] = "fail" if event["Action"] == "run" else event["Action"]

    parents = {name.rsplit("/", 1)[0] for name in outcomes if "/" in name}
    return {name: outcome for name, outcome in outcomes.items() if name not in parents}


def read_junit(path: Path) -> Outcomes:
    """Reads a JUnit XML report, or all reports in a directory."""
    outcomes: Outcomes = {}
    for report in sorted(path.rglob("*.xml")) if path.is_dir() else [path]:
        for case in ElementTree.parse(report).iter("testcase"):
            name = f"{case.get('classname')}.{case.get('name')}"
            tags = {child.tag for child in case}
            if tags & {"failure", "error"}:
                outcomes[name] = "fail"
            else:
                outcomes.setdefault(name, "skip" if "skipped" in tags else "pass")
    return outcomes


def read_librdkafka(path: Path) -> Outcomes:
    """Reads the summary table of librdkafka's test runner."""
    without_colours = re.sub(r"\x1b\[[0-9;]*m", "", path.read_text(errors="replace"))
    rows = re.findall(r"^\|\s*(\d\S+)\s*\|\s*(PASSED|FAILED|SKIPPED|RUNNING)\b", without_colours, re.MULTILINE)
    return {name: {"PASSED": "pass", "SKIPPED": "skip"}.get(state, "fail") for name, state in rows}


READERS = {"go": read_go, "junit": read_junit, "librdkafka": read_librdkafka}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("format", choices=READERS)
    parser.add_argument("results", type=Path)
    parser.add_argument("--expect", type=Path, help="count only the tests in this list; one that did not run has failed")
    parser.add_argument("--write-expect", type=Path, help="write the list of the tests that passed")
    arguments = parser.parse_args()

    outcomes = READERS[arguments.format](arguments.results)
    passed = {name for name, outcome in outcomes.items() if outcome == "pass"}
    if arguments.write_expect:
        arguments.write_expect.write_text("".join(f"{name}\n" for name in sorted(passed)))

    if arguments.expect:
        counted = set(arguments.expect.read_text().splitlines())
    else:
        counted = {name for name, outcome in outcomes.items() if outcome != "skip"}

    failed = counted - passed
    for name in sorted(failed):
        print(f"  failed: {name}{'' if name in outcomes else ' (did not run)'}")
    print(f"PASS {len(counted & passed)} FAIL {len(failed)} SKIP {len(outcomes.keys() - counted)}")
    sys.exit(1 if failed or not counted else 0)


if __name__ == "__main__":
    main()
