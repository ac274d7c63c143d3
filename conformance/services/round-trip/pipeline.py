"""A seed's worker and connectors, and an operator who follows the remedies of their gaps."""
import json
import re
from typing import Any

from harness import binlog
from harness.connect import JSON_CONVERTER, Worker
from harness.databases import PostgreSQL
from harness.guides import advice, properties
from harness.results import eventually, must
from plan import Feature, Plan
from servers import Servers
from source import source_config
from verification import headwater, sink_config

Config = dict[str, str]
Gap = dict[str, Any]
# A repair writes no deletes to a topic that a transform has renamed, and says so. The migrations of these tables need none.
RENAMED, MERGED = ("existing", "words"), ("created", "partitioned")
MANUAL_REPAIRS = {"gaps.auto.repair": "false"}
UNWRAP = {"type": "io.debezium.transforms.ExtractNewRecordState", "delete.tombstone.handling.mode": "tombstone"}


def transforms(**chain: Config) -> Config:
    return {"transforms": ",".join(chain), **{f"transforms.{alias}.{name}": value for alias, it in chain.items() for name, value in it.items()}}


def regex_router(regex: str, replacement: str) -> Config:
    return {"type": "org.apache.kafka.connect.transforms.RegexRouter", "regex": regex, "replacement": replacement}


def source_advice(is_postgres: bool) -> Config:
    guide = ("postgresql.md", "io.debezium.connector.postgresql.PostgresConnector") if is_postgres else ("mysql.md", binlog.CLASSES["mysql"])
    return advice(*guide)


def topic_creation(settings: Config) -> Config:
    counts = {"default.partitions": "-1", "default.replication.factor": "-1"}
    return {f"topic.creation.{name}": value for name, value in (counts | settings).items()}


def sink_advice() -> Config:
    return advice("jdbc-sink.md", "io.debezium.connector.jdbc.JdbcSinkConnector")


class Pipeline:
    def __init__(self, plan: Plan, servers: Servers, patience_s: float) -> None:
        self.plan, self.servers, self.patience_s = plan, servers, patience_s
        self.source, self.sink, self.upserts = (f"{plan.name}-{role}" for role in ("source", "sink", "upserts"))
        # The qualified names of the tables that the sink copies.
        self.tables: list[str] = []
        # Connectors that a feature adds.
        self.others: dict[str, Config] = {}
        self.worker = self.new_worker("worker")
        self.requested_repairs: set[tuple[str, str, int]] = set()

    def new_worker(self, name: str) -> Worker:
        directory = self.servers.work / self.plan.name / name
        directory.mkdir(parents=True)
        return Worker("headwater", self.servers.bootstrap, directory, self.plan.name, connectors=[])

    def topic(self, table: str) -> str:
        name = table.split(".")[1]
        if Feature.ROUTERS in self.plan.features and name in RENAMED + MERGED:
            return f"{self.plan.name}.merged" if name in MERGED else f"{self.plan.name}.renamed.{name}"
        return f"{self.plan.name}.{table}"

    def converters(self) -> Config:
        options: Config = {}
        if self.plan.converter != JSON_CONVERTER:
            guide = properties("converters.md", "allow.incompatible.schemas")
            options = {name.removeprefix("value.converter"): value for name, value in guide.items() if name.startswith("value.converter.")}
            options[".schema.registry.url"] = self.servers.registry
        if "protobuf" in self.plan.converter:
            options[".optional.for.nullables"] = "true"
        return {f"{part}.converter{name}": value for part in ("key", "value") for name, value in {"": self.plan.converter, **options}.items()}

    def source_config(self) -> Config:
        plan, database = self.plan, self.servers.database
        # The worker compiles each entry whenever it reads the settings, so only the table that may be renamed has an entry of its own.
        own = [table for table in self.tables if table.endswith("covered")]
        shared = "|".join(table.removeprefix("origin.") for table in [*self.tables, "origin.respelled"] if table not in own)
        settings = {**self.converters(), "table.include.list": ",".join([rf"origin\.({shared})", *own])}
        settings |= source_advice(plan.is_postgres) if plan.follows_guide else MANUAL_REPAIRS | topic_creation({"default.cleanup.policy": "delete"})
        if plan.has_truncate_events:
            compacted = {"groups": "keyed", "keyed.include": ".*", "keyed.exclude": r".*\.truncated", "keyed.cleanup.policy": "compact",
                         "keyed.min.compaction.lag.ms": "604800000", "keyed.delete.retention.ms": "3153600000000"}
            settings |= {"skipped.operations": "none"} | topic_creation(compacted)
        if Feature.UNWRAP_SOURCE in plan.features:
            settings |= transforms(unwrap=UNWRAP)
        if Feature.ROUTERS in plan.features:
            merge = {"type": "io.debezium.transforms.ByLogicalTableRouter", "topic.regex": rf"(.*)\.origin\.({'|'.join(MERGED)})", "topic.replacement": "$1.merged"}
            settings |= transforms(rename=regex_router(rf"(.*)\.origin\.({'|'.join(RENAMED)})", "$1.renamed.$2"), merge=merge)

        if not isinstance(database, PostgreSQL):
            # The copy of the table `tree` has the same cascade as its origin.
            settings |= {"include.schema.changes": "false", "bigint.unsigned.handling.mode": "precise", "headwater.accept.cascades": "true"}
            return binlog.source_config(database, self.servers.bootstrap, plan.name, settings)
        settings |= {"publication.name": plan.name, "status.update.interval.ms": "3000", "include.unknown.datatypes": "true"}
        if not plan.follows_guide:
            # These are Debezium's defaults, so the sinks also meet the marker of unchanged values.
            settings |= {"publication.autocreate.mode": "all_tables", "headwater.reselect.unchanged.values": "false"}
        return source_config(database, plan.name, settings)

    def plain_sink_config(self, name: str) -> Config:
        config = {**sink_config(self.servers.database), **self.converters()}
        if self.plan.is_postgres:
            config["connection.url"] += f"&ApplicationName={name}"
        # A killed or frozen worker keeps its partitions until its session expires.
        return config | {"consumer.override.session.timeout.ms": "2000", "consumer.override.heartbeat.interval.ms": "500"}

    def sink_config(self, name: str, tables: list[str]) -> Config:
        features = self.plan.features
        config = self.plain_sink_config(name) | sink_advice() | {"topics": ",".join(sorted({self.topic(table) for table in tables}))}
        if Feature.ROUTERS in features:
            # The keys of the merged topic also name their table.
            config["primary.key.fields"] = "id"
        if not features & {Feature.UNWRAP_SOURCE, Feature.UNWRAP_SINK}:
            return config | {"collection.name.format": "copy.${source.table}"}

        unwrap = {"unwrap": UNWRAP} if Feature.UNWRAP_SINK in features else {}
        return config | {"collection.name.format": "copy.${topic}"} | transforms(**unwrap, name=regex_router(r".*\.(.*)", "$1"))

    def configs(self) -> dict[str, Config]:
        # A changed key is captured as a delete and an insert. Only a sink that ignores deletes gets successive upserts of keys that differ in case.
        upserts = self.sink_config(self.upserts, ["origin.respelled"]) | {"delete.enabled": "false"}
        return {self.source: self.source_config(), self.sink: self.sink_config(self.sink, self.tables), self.upserts: upserts, **self.others}

    def apply(self, *names: str) -> None:
        configs = self.configs()
        for name in names:
            self.worker.put(name, configs[name])

    def start(self) -> None:
        self.worker.start()
        self.apply(*self.configs())

    def must_not_have_failed(self) -> None:
        for name, connector in self.worker.request("GET", "/connectors?expand=status").items():
            if any(part["state"] == "FAILED" for part in [connector["status"]["connector"], *connector["status"]["tasks"]]):
                self.worker.must_not_have_failed(name)

    def pause(self, name: str) -> None:
        self.worker.request("PUT", f"/connectors/{name}/pause")
        eventually(lambda: must(self.worker.task(name)["state"] == "PAUSED", f"{name} is not paused"), self.patience_s)

    def resume(self, name: str) -> None:
        self.worker.request("PUT", f"/connectors/{name}/resume")

    def gaps(self, name: str) -> list[Gap]:
        """Also those that have ended. Releases up to 0.2.0 have no gaps, and no route for them."""
        status, response = self.worker.exchange("GET", f"/connectors/{name}/gaps")
        must(status in (200, 404), f"the gaps of {name}: {status} {response}")
        return list(response["gaps"]) if status == 200 else []

    def open_gaps(self, name: str) -> list[Gap]:
        return [gap for gap in self.gaps(name) if gap["state"] in ("OPEN", "REPAIRING")]

    def command(self, verb: str, name: str, *arguments: str) -> None:
        done = headwater("connectors", verb, name, *arguments, "--url", self.worker.url)
        # Not an AssertionError, which `eventually` would retry.
        if done.returncode != 0:
            raise RuntimeError(f"connectors {verb} {name} exits with {done.returncode}: {done.stdout} {done.stderr}")

    def prune(self, table: str, *options: str) -> None:
        self.command("prune", self.sink, "--table", table, "--execute", "--save", str(self.servers.work / self.plan.name / f"{table}.jsonl"), *options)

    def require_no_open_gap(self, names: list[str]) -> None:
        """Requests the repairs that are not automatic, for one connector after the other. A sink's remedies begin with a repair of the source."""
        for name in names:
            gaps = self.open_gaps(name)
            requests: dict[bool, list[str]] = {}
            for gap in (gap for gap in gaps if gap["state"] == "OPEN"):
                # With routers the sink's key is only `id`. It is unique in each table, so the remedy is an acknowledgement.
                if gap["kind"] == "partial-key" and name == self.sink and Feature.ROUTERS in self.plan.features:
                    self.command("acknowledge", name, gap["id"])
                    continue

                # The truncated table has lost most of its rows, so its remedy is a forced repair. An automatic one is never forced.
                is_forced = gap["kind"] == "truncated"
                request = name, gap["id"], gap["revision"]
                if (is_forced or name == self.sink or not self.plan.follows_guide) and request not in self.requested_repairs:
                    self.requested_repairs.add(request)
                    requests.setdefault(is_forced, []).append(gap["id"])
                elif gap["repair_error"]:
                    raise RuntimeError(f"the repair of {gap['kind']} in {gap['subject']} has failed: {gap['repair_error']}")

            for is_forced, ids in requests.items():
                self.request_repairs(name, ids, is_forced)
            must(not gaps, f"{name} has open gaps: {[(gap['kind'], gap['subject'], gap['state']) for gap in gaps]}")

    def request_repairs(self, name: str, ids: list[str], is_forced: bool) -> None:
        try:
            self.command("repair", name, *ids, "--no-wait", *(["--force"] if is_forced else []))
        except RuntimeError:
            # A gap that has occurred again meanwhile is rightly open, and needs another request.
            if all((name, gap["id"], gap["revision"]) in self.requested_repairs for gap in self.gaps(name) if gap["id"] in ids):
                raise

    def diagnosis(self) -> list[str]:
        lines = [line for line in self.worker.said().splitlines() if re.search(" (WARN|ERROR) |panicked", line)][-8:]
        for name in self.configs():
            lines += [f"{name}: {json.dumps(task)}" for task in self.worker.request("GET", f"/connectors/{name}/status")["tasks"]]
            lines += [f"{name}: gap {gap['state']} {gap['kind']} {gap['subject']} {gap['repair_error'] or ''}" for gap in self.gaps(name)]
        return lines
