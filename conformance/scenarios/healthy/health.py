#!/usr/bin/env python3
"""Prints what the running cluster reports about its health. Each complaint is a line with the word "warning"."""

import argparse
import json
import subprocess


def headwater(*arguments: str) -> subprocess.CompletedProcess[str]:
    done = subprocess.run(["headwater", *arguments], capture_output=True, text=True)
    for line in done.stderr.splitlines():
        print(f"warning: {arguments[0]}: {line}")
    return done


def output(*arguments: str) -> str:
    done = headwater(*arguments)
    if done.returncode:
        print(f"warning: {arguments[0]} exits with {done.returncode}")
    return done.stdout


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--interval-s", default="0", help="how long `doctor` watches the traffic")
    interval_s = parser.parse_args().interval_s

    doctor = headwater("doctor", "--interval-s", interval_s, "--format", "json")
    findings = json.loads(doctor.stdout)["findings"]
    if doctor.returncode:
        print(f"warning: doctor exits with {doctor.returncode} for {' '.join(finding['check'] for finding in findings)}")
    for finding in findings:
        print(f"warning: doctor finds {finding['check']}: {finding['title']}: {finding['evidence']}")

    # The heading only repeats that there are warnings.
    print(output("status", "--interval-s", "0").replace(", with warnings", ""))

    topics = output("topics", "--all")
    if "_headwater-sql" in topics:
        print(output("sql", "--format", "json", "-e", "SHOW QUERIES"))
    if "_headwater-connect" in topics:
        for name in json.loads(output("connectors", "--format", "json")):
            print(output("connectors", "status", name))


main()
