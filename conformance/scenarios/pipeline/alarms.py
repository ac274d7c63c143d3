"""What the platform reports, and the remedies for the gaps that a seed's faults may cause."""
import json
import re
import shlex
from typing import Any

from faults import QUERIES
from nodes import run
from pipeline import CONNECTORS, SOURCE
from shop import FIRST_PASSWORD
from world import World

from harness.paths import HEADWATER
from harness.results import must

# The doctor's advice about the shape of this workload, which is no alarm.
ADVICE = {"imbalance", "tiny-batches", "idle-consumers", "hot-partition"}
TASK_FAILURE = "a connector or task has failed and needs a restart"


class Alarms:
    def __init__(self, world: World, excused: set[str]) -> None:
        """`excused` has the connectors, or QUERIES, that may report a gap."""
        self.world, self.cluster, self.excused = world, world.cluster, excused

    def statuses(self) -> dict[str, Any]:
        return {name: it["status"] for name, it in self.cluster.request("GET", "/connect/connectors?expand=status").items()}

    def query_problems(self) -> list[dict[str, Any]]:
        reports = [self.cluster.request("GET", f"{node.url}/platform") for node in self.cluster.nodes]
        return [problem for report in reports for service in report["services"] for problem in service["problems"]
                if problem["kind"].startswith("query-")]

    def run_remedies(self) -> bool:
        """Follows the remedy of each excused gap, and returns whether there was one. The source comes first, because the others read its topics."""
        statuses = self.statuses()
        for name in CONNECTORS:
            if name in self.excused and statuses[name].get("gaps"):
                self.end_gap(name, statuses[name]["gaps"][0])
                return True

        if QUERIES in self.excused and (problems := self.query_problems()):
            print(f"  remedy for {problems[0]}: create the queries again", flush=True)
            self.excused = self.excused - {QUERIES}
            self.world.pipeline.recreate_queries()
            return True
        return False

    def end_gap(self, connector: str, gap: dict[str, Any]) -> None:
        status = self.cluster.command("connectors", "status", connector, codes=(0, 1)).stdout
        printed = dict(re.findall(rf"to (repair|acknowledge) it: headwater (.* {gap['id']})$", status, re.MULTILINE))
        if gap["state"] == "REPAIRING" or gap["id"] not in status:
            return
        must(printed, f"the status has no command that ends the gap {gap['id']}: {status}")
        remedy = printed.get("repair") or printed["acknowledge"]
        print(f"  remedy for '{gap['cause']}': headwater {remedy}", flush=True)
        if "repair" not in printed:
            must(connector != SOURCE, f"the source has no repair for its gap: {gap}")
            self.world.pipeline.refill(connector)
        self.cluster.command(*shlex.split(remedy))

    def must_have_no_gap(self) -> None:
        gaps = [f"{name}: {gap['cause']}" for name, status in self.statuses().items() for gap in status.get("gaps", [])]
        must(not gaps, f"open gaps: {gaps}")

    def must_have_no_query_warning(self) -> None:
        [shown] = self.cluster.request("POST", "/sql/ksql", {"ksql": "SHOW QUERIES;"})
        must(shown["queries"] and not shown["warnings"], f"SHOW QUERIES warns: {shown['warnings']}")

    def must_run_all_connectors(self) -> None:
        statuses = self.statuses()
        must(set(CONNECTORS) <= set(statuses), f"only these connectors exist: {list(statuses)}")
        for name, status in statuses.items():
            must(status["tasks"], f"{name} has no task")
            for part in (status["connector"], *status["tasks"]):
                must(part["state"] == "RUNNING", f"{name} is {part['state']}: {part.get('trace')}")

    def must_have_logged_no_failure(self) -> None:
        """A later fault can restart a failed task, so the statuses at rest do not show every failure."""
        failures = [line for node in self.cluster.nodes for line in node.said().splitlines() if TASK_FAILURE in line]
        if self.world.database.password != FIRST_PASSWORD:
            # A task can connect between the change of the password and that of its settings.
            failures = [line for line in failures if "password authentication failed" not in line]
        must(not failures, f"{len(failures)} failures: {[line.partition(TASK_FAILURE)[2][:300] for line in failures]}")

    def must_have_healthy_nodes(self) -> None:
        for node in self.cluster.nodes:
            node.must_run()
            done = run([*node.shell, HEADWATER, "status", "--services", "--format", "json"], codes=(0, 1))
            status = json.loads(done.stdout)
            alarms = status["problems"] + status["warnings"]
            must(done.returncode == 0 and not alarms, f"the status of {node} exits with {done.returncode}: {alarms}")

    def must_have_no_finding(self) -> None:
        urls = [f"--services-url={node.url}" for node in self.cluster.nodes]
        report = json.loads(self.cluster.command("doctor", "--interval-s", 0, "--format", "json", *urls, codes=(0, 1)).stdout)
        findings = [finding for finding in report["findings"] if finding["check"] not in ADVICE]
        must(not findings, f"the doctor finds {findings}")
