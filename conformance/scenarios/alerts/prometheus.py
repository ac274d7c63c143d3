"""A Prometheus server with one of the configurations in packaging/prometheus, and with public alert rules and dashboards."""
import json
import re
import urllib.parse
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

from harness.paths import CACHE, CONFORMANCE
from harness.ports import free_port
from harness.processes import Process
from harness.results import eventually, must
from harness.services import OPENER

SHIPPED = CONFORMANCE.parent / "packaging/prometheus"
PATIENCE_S = 120
SELECTOR = re.compile(r"\b(?:(?:kafka|process|container|kubelet)_\w+|up\b)(?:\{[^}]*\})?")
ABOUT_JVM_OR_ZOOKEEPER = re.compile(r"\bjvm_|_zookeeper")
# What a user selects at the top of the dashboards. All other variables select everything.
VARIABLES = {"kubernetes_namespace": "kafka", "strimzi_cluster_name": "shop", "strimzi_connect_cluster_name": "shop", "env": "dev"}


def read_yaml(path: Path) -> Any:
    return yaml.safe_load(path.read_text())


def alert_rules(path: Path) -> list[dict[str, str]]:
    """The rules of a rule file or a PrometheusRule resource, without the minutes for which each condition must last."""
    document = read_yaml(path)
    return [{"alert": rule["alert"], "expr": rule["expr"]} for group in document.get("spec", document)["groups"] for rule in group["rules"]]


def panels(parent: Mapping[str, Any]) -> Iterator[tuple[str, list[str]]]:
    """The title and the queries of each panel that is about neither the JVM nor ZooKeeper."""
    for panel in parent.get("panels", []):
        # One panel works only while a single instance is selected.
        queries = [target["expr"].replace('instance="$', 'instance=~"$') for target in panel.get("targets", []) if target.get("expr")]
        if queries and not ABOUT_JVM_OR_ZOOKEEPER.search(" ".join(queries)):
            yield panel["title"], [re.sub(r"\$(\w+)", lambda it: VARIABLES.get(it[1], ".*"), query) for query in queries]
        yield from panels(panel)


class Prometheus(Process):
    def __init__(self, work: Path, name: str, targets: Mapping[str, object], rule_files: Sequence[Path], extra_jobs: Sequence[object] = ()) -> None:
        super().__init__(work / f"prometheus-{name}.log")
        self.address = f"127.0.0.1:{free_port()}"
        self.rules = [rule for path in rule_files for rule in alert_rules(path)]
        alerts = work / f"alerts-{name}.yaml"
        alerts.write_text(json.dumps({"groups": [{"name": "public", "rules": self.rules}]}))

        config = read_yaml(SHIPPED / name / "prometheus.yaml")
        config["global"] = {"scrape_interval": "3s", "evaluation_interval": "2s"}
        config["rule_files"] = [str(alerts), *(str(SHIPPED / name / file) for file in config["rule_files"])]
        for job in config["scrape_configs"]:
            job.pop("kubernetes_sd_configs", None)
            job["static_configs"] = targets[job["job_name"]]
        config["scrape_configs"] += extra_jobs
        self.log.with_suffix(".yaml").write_text(json.dumps(config))

        self.spawn([str(CACHE / "prometheus/usr/bin/prometheus"), f"--config.file={self.log.with_suffix('.yaml')}",
                    f"--storage.tsdb.path={self.log.with_suffix('.data')}", f"--web.listen-address={self.address}"])

    def query(self, expression: str) -> list[Any]:
        self.must_run()
        with OPENER.open(f"http://{self.address}/api/v1/query?{urllib.parse.urlencode({'query': expression})}", timeout=60) as response:
            return list(json.load(response)["data"]["result"])

    def wait_for_value(self, expression: str, expected: float) -> None:
        def has_it() -> None:
            values = [float(sample["value"][1]) for sample in self.query(expression)]
            must(values == [expected], f"{expression} is {values}, not {expected}")
        eventually(has_it, PATIENCE_S, every=1)

    def firing(self) -> set[str]:
        return {sample["metric"]["alertname"] for sample in self.query('ALERTS{alertstate="firing"}')}

    def wait_for_alerts(self, *names: str) -> None:
        eventually(lambda: must(set(names) <= self.firing(), f"only these fire: {self.firing()}"), PATIENCE_S, every=1)

    def wait_for_silence(self, *exceptions: str) -> None:
        eventually(lambda: must(self.firing() <= set(exceptions), f"these fire: {self.firing()}"), PATIENCE_S, every=1)

    def wait_for_series_of_rules(self) -> None:
        def all_exist() -> None:
            for rule in self.rules:
                selectors = SELECTOR.findall(rule["expr"])
                must(selectors and all(map(self.query, selectors)), f"a series of {rule} is missing")
        eventually(all_exist, PATIENCE_S, every=2)

    def wait_for_panels(self, dashboard: Path, without_equivalent: set[str]) -> None:
        """Each query of all other panels must have a result. A filter that hides zeros is removed first."""
        found = list(panels(json.loads(dashboard.read_text())))

        def count_filled() -> int:
            empty = [title for title, queries in found if not all(self.query(re.sub(r"!= 0\s*$", "", query)) for query in queries)]
            must(set(empty) == without_equivalent, f"these panels are empty: {empty}")
            return len(found) - len(empty)

        filled = eventually(count_filled, PATIENCE_S, every=5)
        print(f"{dashboard.name}: {filled} of {len(found)} panels have data")
        must(filled >= 0.9 * len(found) > 0, "fewer than nine in ten panels have data")
