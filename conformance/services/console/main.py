"""See `run`. Each part starts a cluster and fills it; the checks themselves are in `walk/`."""
import json
import os
import re
import signal
import subprocess
import sys
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import data
import providers
import recipes
from harness.broker import Broker
from harness.cluster import BOTH, Cluster
from harness.databases import PostgreSQL
from harness.ports import free_port
from harness.paths import HEADWATER
from harness.processes import Process
from harness.results import eventually, must
from harness.services import OPENER, Services

SETTINGS = ["offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=2", "group.initial.rebalance.delay.ms=0",
            "log.cleaner.backoff.ms=200"]
# Rates and the pace of a group need several samples.
CONSOLE_SETTINGS = {"headwater.console.history.interval.ms": "1000", "headwater.console.group.stuck.ms": "8000"}


class Run:
    """Counts results, and stops at the end of a part what the part has started."""

    def __init__(self, kind: str, work: Path) -> None:
        self.kind, self.work, self.cleanup = kind, work, ExitStack()
        self.passed = self.failed = 0

    def walk(self, modules: list[str], url: str, **variables: str) -> None:
        command = ["node", str(Path(__file__).with_name("walk") / "main.mjs"), *modules]
        environment = {**os.environ, "CONSOLE_URL": url, "KIND": self.kind, **variables}
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as walk:
            assert walk.stdout
            try:
                for line in walk.stdout:
                    print(line, end="", flush=True)
                    self.passed += line.startswith("ok ")
                    self.failed += line.startswith("FAIL ")
                must(walk.wait() == 0, f"the walk of {modules} ended with status {walk.returncode}")
            finally:
                walk.terminate()

    def spawn(self, name: str, command: list[str]) -> Process:
        process = Process(self.work / f"{name}.log")
        process.spawn(command)
        self.cleanup.callback(process.close)
        return process

    def console(self, bootstrap: str, settings: dict[str, str] | None = None) -> Services:
        console = Services("console", bootstrap, self.work, {**CONSOLE_SETTINGS, **(settings or {})})
        self.cleanup.callback(console.close)
        console.start()
        return console

    def broker_with_services(self, name: str, settings: dict[str, str] | None = None) -> tuple[str, str]:
        """The bootstrap server and the console's URL."""
        address = f"127.0.0.1:{free_port()}"
        lines = [f"{setting}={value}" for setting, value in {**CONSOLE_SETTINGS, **(settings or {})}.items()]
        own = [f"headwater.services.listener={address}", f"headwater.metrics.listener=127.0.0.1:{free_port()}", *lines]
        broker = Broker(self.kind, str(self.work / name), settings=SETTINGS + (own if self.kind == "headwater" else []))
        self.cleanup.callback(broker.stop)
        broker.start()
        if self.kind == "apache":
            config = self.work / f"{name}.properties"
            config.write_text("\n".join([*lines, f"headwater.services.dir={self.work}/{name}.services"]))
            self.spawn(f"{name}-services", [HEADWATER, "services", "--bootstrap-server", broker.bootstrap, "--listen", address, "--config", str(config)])
        # The console samples from its first use on.
        eventually(lambda: OPENER.open(f"http://{address}/api/cluster", timeout=30).close(), 60)
        return broker.bootstrap, f"http://{address}"


def with_flights(run: Run, modules: list[str]) -> None:
    bootstrap, url = run.broker_with_services("flights")
    run.cleanup.enter_context(data.sample(bootstrap, f"{url}/registry"))
    if modules == ["serve"]:
        print(f"CONSOLE_URL={url} BOOTSTRAP={bootstrap}", flush=True)
        signal.pause()
    run.walk(modules, url, BOOTSTRAP=bootstrap)


def clients(run: Run) -> None:
    bootstrap, url = run.broker_with_services("clients", {"headwater.client.metrics.enable": "true"})
    subscription = ["--client-metrics", "all", "--add-config", "metrics=*,interval.ms=1000"]
    subprocess.run([HEADWATER, "kafka-configs", "--bootstrap-server", bootstrap, "--alter", *subscription], check=True, capture_output=True)

    producer = data.new_producer(bootstrap, {"client.id": "checkout"})
    producer.list_topics(timeout=60)
    run.walk(["clients"], url)


def picture(run: Run) -> None:
    address = f"127.0.0.1:{free_port()}"
    demo = run.spawn("demo", [HEADWATER, "demo", "--listen", "0", "--services", address])
    eventually(lambda: must("is ready" in demo.said(), f"the demo is not ready: {demo.said()[-500:]}"), 120)
    run.walk(["picture"], f"http://{address}")


def start_secured(run: Run, name: str, address: str, settings: dict[str, str]) -> str:
    """Returns the password of admin."""
    directory = run.work / name
    node = run.spawn(name, [HEADWATER, "start", "--secure", "--data", str(directory), "--listen", f"127.0.0.1:{free_port()}", "--services", address,
                            "--topic", "orders", "--topic", "salaries", *(f"--override={setting}={value}" for setting, value in settings.items())])
    eventually(lambda: must("is ready" in node.said(), f"the secured node is not ready: {node.said()[-500:]}"), 60)
    password = re.search(r"sasl\.password=(\S+)", (directory / "librdkafka.conf").read_text())
    assert password
    return password[1]


def sign_on(run: Run, prepare: Callable[[Path, str], providers.Provider], base_path: str = "") -> None:
    address = f"127.0.0.1:{free_port()}"
    provider = prepare(run.work, f"https://{address}{base_path}/api/session/oidc/callback")
    run.spawn(prepare.__name__, provider.command)
    eventually(lambda: OPENER.open(provider.keys, timeout=30).close(), 600)
    password = start_secured(run, f"with-{prepare.__name__}{base_path}".replace("/", "-"), address, {
        "headwater.services.oidc.issuer.url": provider.issuer, "headwater.services.oidc.console.url": f"https://{address}{base_path}",
        "headwater.services.oidc.client.id": "headwater", "headwater.services.oidc.client.secret": providers.SECRET,
        "sasl.oauthbearer.jwks.endpoint.url": provider.keys, "sasl.oauthbearer.sub.claim.name": "preferred_username",
        "sasl.oauthbearer.clock.skew.seconds": "0", **({"headwater.services.base.path": base_path} if base_path else {})})
    run.walk(["signon"], f"https://{address}", ADMIN_PASSWORD=password, ISSUER=provider.issuer, PROVIDER=prepare.__name__, BASE_PATH=base_path)


def sign_on_recipes(run: Run) -> None:
    for check in recipes.CHECKS:
        check(run.work)
        print(f"ok {check.__doc__}", flush=True)
        run.passed += 1


def secured(run: Run) -> None:
    address = f"127.0.0.1:{free_port()}"
    password = start_secured(run, "secured", address, {})
    bootstrap, _ = run.broker_with_services("open")
    data.create_topics(bootstrap, {"orders": 1})
    read_only = run.console(bootstrap, {"headwater.console.read.only": "true"})
    run.walk(["secured"], f"https://{address}", ADMIN_PASSWORD=password, READ_ONLY_URL=read_only.url)


def outage(run: Run) -> None:
    (run.work / "outage").mkdir()
    cluster = Cluster(str(run.work / "outage"), "static", voters=1, features=[])
    options = [*SETTINGS, "broker.session.timeout.ms=3000", "broker.heartbeat.interval.ms=500", "offsets.topic.replication.factor=2"]
    nodes = [cluster.add(1, run.kind, BOTH, options), cluster.add(2, run.kind, "broker", options)]
    for node in nodes:
        run.cleanup.callback(node.close)
    cluster.start(*nodes)
    data.spread(cluster.bootstrap)
    nodes[1].kill()
    eventually(lambda: must(2 not in nodes[0].metadata().brokers, "broker 2 is not fenced"), 60)
    run.walk(["outage"], run.console(nodes[0].address).url)


def quorum(run: Run) -> None:
    (run.work / "quorum").mkdir()
    cluster = Cluster(str(run.work / "quorum"), "static", voters=3, features=[])
    nodes = [cluster.add(number, run.kind, BOTH, SETTINGS) for number in (1, 2, 3)]
    for node in nodes:
        run.cleanup.callback(node.close)
    cluster.start(*nodes)
    data.spread(cluster.bootstrap)
    console = run.console(cluster.bootstrap)

    for node in nodes[1:]:
        node.kill()
    run.walk(["quorum"], console.url)


def connectors(run: Run) -> None:
    files = run.work / "files"
    files.mkdir()
    _, url = run.broker_with_services("connectors", {"headwater.connect.allowed.paths": str(files)})
    run.walk(["connectors"], url, FILES=str(files))


def views(run: Run) -> None:
    database = run.cleanup.enter_context(PostgreSQL())
    (database.data / "pg_hba.conf").write_text("host all postgres all trust\nhost all all all md5\n")
    database.sql("SELECT pg_reload_conf()")

    bootstrap, url = run.broker_with_services("views")
    server = ["--bootstrap-server", bootstrap]
    subprocess.run([HEADWATER, "topics", "create", "mixed:6", "-c", "cleanup.policy=compact", *server], check=True, capture_output=True)
    for partitioner, keys in ("crc32", ["ann", *range(40)]), ("murmur2", range(40, 80)):
        command = [HEADWATER, "produce", "mixed", "--key-separator", "=", "--partitioner", partitioner, *server]
        subprocess.run(command, input="".join(f"{key}=old\n" for key in keys), text=True, check=True, capture_output=True)

    run.walk(["views"], url, PSQL=json.dumps(database.client()), DATABASE_PORT=str(database.port))


def adoption(run: Run) -> None:
    """The console of a cluster to which a backup of a pipeline was restored."""
    database = run.cleanup.enter_context(PostgreSQL())
    database.sql("CREATE TABLE orders (id INT PRIMARY KEY); INSERT INTO orders VALUES (1)")
    address, backup = f"'postgresql://postgres@127.0.0.1:{database.port}/postgres'", str(run.work / "backup")

    def headwater(*words: str) -> None:
        done = subprocess.run([HEADWATER, *words], capture_output=True, text=True, check=False)
        must(done.returncode == 0, f"{words} fails: {done.stdout}{done.stderr}")

    original = Run(run.kind, run.work)
    with original.cleanup:
        bootstrap, url = original.broker_with_services("original")
        headwater("sql", "--url", f"{url}/sql", "-e", f"CREATE SOURCE shop FROM {address} FOR TABLES (orders); SELECT COUNT(*) FROM orders;"
                  f"CREATE SINK report FROM orders INTO {address} TABLE report; ALTER SOURCE shop PAUSE;")
        headwater("backup", backup, "--bootstrap-server", bootstrap)

    bootstrap, url = run.broker_with_services("restored")
    headwater("restore", backup, "--execute", "--bootstrap-server", bootstrap)
    run.walk(["adoption"], url, PSQL=json.dumps(database.client()))


def cluster_with_services(run: Run, name: str, more: dict[str, str]) -> tuple[str, str]:
    """Three nodes and a process for the services. Returns the bootstrap servers and the console's URL."""
    (run.work / name).mkdir()
    cluster = Cluster(str(run.work / name), "static", voters=1, features=[])
    nodes = [cluster.add(1, run.kind, BOTH, SETTINGS), cluster.add(2, run.kind, "broker", SETTINGS), cluster.add(3, run.kind, "broker", SETTINGS)]
    for node in nodes:
        run.cleanup.callback(node.close)
    cluster.start(*nodes)
    address = f"127.0.0.1:{free_port()}"
    settings = {**CONSOLE_SETTINGS, **more, "headwater.services.dir": f"{run.work}/{name}.services"}
    config = run.work / f"{name}.properties"
    config.write_text("\n".join(f"{setting}={value}" for setting, value in settings.items()))
    run.spawn(f"{name}-services", [HEADWATER, "services", "--bootstrap-server", cluster.bootstrap, "--listen", address, "--config", str(config)])
    eventually(lambda: OPENER.open(f"http://{address}/api/cluster", timeout=30).close(), 60)
    return cluster.bootstrap, f"http://{address}"


def pipeline(run: Run) -> None:
    _, url = cluster_with_services(run, "pipeline", {"headwater.services.base.path": "/tools/kafka"})
    run.walk(["pipeline"], url)


def failures(run: Run) -> None:
    """`scenarios/deployment/stack.py` runs the same checks on a Compose stack."""
    with run.cleanup:
        bootstrap, url = run.broker_with_services("failures-node")
        run.walk(["failures"], url, BOOTSTRAP=bootstrap, DEPLOYMENT="node")

    bootstrap, url = cluster_with_services(run, "failures-cluster", {})
    run.walk(["failures"], url, BOOTSTRAP=bootstrap, DEPLOYMENT="cluster")


def large(run: Run) -> None:
    bootstrap, url = run.broker_with_services("large")
    data.large(bootstrap)
    run.walk(["large"], url)


def main() -> int:
    # An exception, so that the parts stop their processes.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    kind, work, *names = sys.argv[1:]
    run = Run(kind, Path(work))
    names = names or ["messages", "pages"]
    own_cluster: dict[str, Callable[[Run], None]] = {"secured": secured, "outage": outage, "connectors": connectors, "large": large, "picture": picture,
                                                     "pipeline": pipeline, "failures": failures, "recipes": sign_on_recipes, "clients": clients,
                                                     "views": views, "adoption": adoption, "quorum": quorum,
                                                     "forms": lambda run: with_flights(run, ["forms"])}
    own_cluster |= {"sign-on": lambda run: sign_on(run, providers.mock), "keycloak": lambda run: sign_on(run, providers.keycloak),
                    "base-path": lambda run: sign_on(run, providers.mock, "/tools/kafka")}
    if modules := [name for name in names if name not in own_cluster]:
        with run.cleanup:
            with_flights(run, modules)
    for name in names:
        if name in own_cluster:
            with run.cleanup:
                own_cluster[name](run)
    print(f"{run.passed} passed, {run.failed} failed")
    return 1 if run.failed or not run.passed else 0


sys.exit(main())
