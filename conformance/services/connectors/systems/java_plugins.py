"""Java plugins beside a native connector, behind one REST port: a source from Kafka's system tests, and Debezium with a feature that we lack."""
import base64
import contextlib
import json
import os
import re
import signal
import ssl
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from fixture import STRINGS, Connect
from harness.connect import SMALL_JVM, Worker, debezium
from harness.databases import PostgreSQL
from harness.ports import free_port
from harness.paths import CACHE, HEADWATER
from harness.processes import has_ended
from harness.results import eventually, must, wait_for

from systems.mirror_interop import start_secured

INSTALL = ("connect_libs", "postgresql")
VERIFIABLE = "org.apache.kafka.connect.tools.VerifiableSourceConnector"
# It writes the numbers from 0 on, and continues at its stored offset.
NUMBERS = {"connector.class": VERIFIABLE, "topic": "numbers", "throughput": "20", "transaction.boundary": "interval", "db.password": "swordfish", **STRINGS}


def java_settings() -> dict[str, object]:
    return {"plugin.path": debezium("postgres"), "plugin.discovery": "service_load", "headwater.connect.kafka.libs": CACHE / "connect-libs-4.3.1",
            "headwater.connect.java.options": " ".join(SMALL_JVM), "headwater.connect.java.worker.session.timeout.ms": 10_000}


def jvm_of(pid: int) -> int | None:
    """The Java worker among a process's descendants."""
    for file in Path(f"/proc/{pid}/task").glob("*/children"):
        try:
            for child in map(int, file.read_text().split()):
                if found := child if Path(f"/proc/{child}/comm").read_text() == "java\n" else jvm_of(child):
                    return found
        except OSError:
            continue
    return None


def files_of(jvm: int) -> Path:
    return Path(Path(f"/proc/{jvm}/cmdline").read_text().rstrip("\0").rsplit("\0", 1)[1]).parent


def status_of(url: str, method: str = "GET", body: object = None, user: str | None = None, context: ssl.SSLContext | None = None) -> tuple[int, str]:
    headers = {"Content-Type": "application/json", **({"Authorization": f"Basic {base64.b64encode(user.encode()).decode()}"} if user else {})}
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    try:
        response = opener.open(urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers, method=method), timeout=120)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.status, response.read().decode()


def run(connect: Connect) -> None:
    connect.check("without Kafka's jars, the refusal lists the native connectors and names the settings", refusal, connect)
    # Java refuses a heartbeat interval that is not below the fixture's session timeout.
    connect.worker_settings |= java_settings() | {"consumer.heartbeat.interval.ms": 500}
    connect.check("a Java source feeds a native sink, and the lists have both", both, connect)
    connect.check("a connector moves to Debezium for a feature that we lack, without a new snapshot", move, connect)
    connect.check("the Java worker's own port needs a password", own_port, connect)
    connect.check("the Java worker is restarted after a crash, and native connectors are served meanwhile", crash, connect)
    connect.check("a second worker forwards, the JVM ends with its parent, and the new leader takes over", takeover, connect)
    connect.check("on a secured node it uses the services' credentials, behind the REST port's checks", secured, connect)


def refusal(connect: Connect) -> None:
    with Worker("headwater", connect.broker.bootstrap, connect.directory, "plain", {"plugin.path": debezium("postgres")}) as worker:
        worker.start()
        status, body = worker.exchange("PUT", "/connectors/java/config", NUMBERS)
    must(status == 400 and all(part in body["message"] for part in ("FileStreamSourceConnector", "plugin.path", "kafka.libs")), f"{status} {body}")


def must_arrive(connect: Connect) -> None:
    """More numbers arrive, and none is missing."""
    def numbers() -> set[int]:
        return set(map(int, (connect.directory / "output").read_text().split("\n")[:-1]))
    before = len(numbers())
    eventually(lambda: must(len(numbers()) > before + 60, "no numbers arrive"), 400, every=0.5)
    must((found := numbers()) == set(range(len(found))), "numbers are missing")


def both(connect: Connect) -> None:
    worker, output = connect.worker, connect.directory / "output"
    output.touch()
    connect.create_topic("numbers", 1)
    connect.create("native", {"connector.class": "FileStreamSink", "topics": "numbers", "file": str(output), **STRINGS})
    connect.until(lambda: worker.request("POST", "/connectors", {"name": "java", "config": NUMBERS}))
    must_arrive(connect)
    must(worker.request("GET", "/connectors") == ["java", "native"] and set(worker.owners()) == {"native-0", "java-0"}, "the lists are not merged")
    must(worker.request("GET", "/connectors/java/status")["connector"]["worker"] == "java", "the status does not name the Java worker")
    classes = [plugin["class"] for plugin in worker.request("GET", "/connector-plugins")]
    must(VERIFIABLE in classes and "headwater.connect.OutboxSourceConnector" in classes and len(classes) == len(set(classes)), f"the plugins are {classes}")
    must(worker.request("PUT", f"/connector-plugins/{VERIFIABLE}/config/validate", {"connector.class": VERIFIABLE})["error_count"] > 0, "no error in an empty configuration")
    for path in "/connectors/java/config?", "/connectors/java/tasks?", "/connectors?expand=info&":
        must(["swordfish" in json.dumps(worker.request("GET", f"{path}redact={flag}")) for flag in ("false", "true")] == [True, False], f"{path} is not redacted")
    for name, config in ("native", NUMBERS), ("java", {"connector.class": "FileStreamSink", "topics": "numbers"}):
        must(worker.exchange("POST", "/connectors", {"name": name, "config": config})[0] >= 400, f"both workers have {name}")


def move(connect: Connect) -> None:
    with PostgreSQL() as database, contextlib.ExitStack() as ends:
        # An orderly shutdown would wait for a connector that a failure has left running.
        ends.callback(database.wait)
        ends.callback(database.signal, signal.SIGQUIT)
        native = {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput", "database.hostname": "127.0.0.1",
                  "database.port": str(database.port), "database.user": "postgres", "database.password": "", "database.dbname": "postgres", "topic.prefix": "db"}
        routed = {**native, "transforms": "r", "transforms.r.type": "io.debezium.transforms.ByLogicalTableRouter",
                  "xmin.fetch.interval.ms": "60000",
                  "transforms.r.topic.regex": ".*", "transforms.r.topic.replacement": "routed"}
        before, after = connect.reader("db.public.items"), connect.reader("routed")
        database.sql("CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items VALUES (1)")
        connect.create("capture", native)
        connect.wait_beyond(lambda: len(before.read()), 0)
        foreign = {**native, "transforms": "v", "transforms.v.type": "io.debezium.transforms.VectorToJsonConverter"}
        must(connect.worker.exchange("PUT", "/connectors/capture/config", foreign)[0] == 409, "a native connector accepts a Java class")
        # The second would create a publication that makes the application's updates of the table fail.
        refused = [{"database.socketFactory": "example.Factory"}, {"publication.name": "all", "publication.autocreate.mode": "all_tables"}]
        database.sql("CREATE TABLE keyless (n int)")
        for config in routed, foreign:
            for settings in refused:
                must_be_refused(connect.worker, "PUT", "unsafe", {**config, "slot.name": "unsafe", **settings})
        database.sql("DROP TABLE keyless")
        connect.worker.stop_connector("capture")
        connect.delete("capture")
        database.sql("INSERT INTO items VALUES (2)")
        connect.create("capture", routed)
        connect.wait_beyond(lambda: len(after.read()), 0)
        event = json.loads(after.messages[0].value())["payload"]
        must((event["op"], event["after"]) == ("c", {"id": 2}), f"the first event is {event}")
        shown = subprocess.check_output([HEADWATER, "connectors", "status", "capture", "--url", connect.worker.url], text=True, timeout=120)
        must("runs on the Java worker because of xmin.fetch.interval.ms" in shown, shown)
        must_be_refused(connect.worker, "PUT", "capture", routed | refused[0])
        must_be_refused(connect.worker, "PATCH", "capture", refused[0])
        connect.until(lambda: connect.worker.request("PATCH", "/connectors/capture/config", {"max.batch.size": "100"}))
        connect.delete("capture")


def must_be_refused(worker: Worker, method: str, name: str, config: dict[str, str]) -> None:
    status, body = worker.exchange(method, f"/connectors/{name}/config", config)
    must(status == 400 and re.search("property of the JDBC driver|keyless", body["message"]), f"{method} {config}: {status} {body}")


def own_port(connect: Connect) -> None:
    url = f"http://{connect.worker.owners()['java-0']}"
    must(url.startswith("http://127.0.0.1:"), f"it listens at {url}")
    statuses = [status_of(f"{url}/connectors")[0], status_of(f"{url}/connectors", user="headwater:")[0], status_of(f"{url}/connectors/java/tasks", "POST", [])[0]]
    must(statuses == [401, 401, 400], f"it responds with {statuses}")


def crash(connect: Connect) -> None:
    worker, jvm = connect.worker, jvm_of(connect.worker.pid)
    assert jvm
    os.kill(jvm, signal.SIGKILL)
    statuses = worker.request("GET", "/connectors?expand=status")
    must([statuses[name]["status"]["connector"]["state"] for name in ("native", "java")] == ["RUNNING", "UNASSIGNED"], f"meanwhile: {statuses}")
    must_arrive(connect)


def takeover(connect: Connect) -> None:
    with Worker("headwater", connect.broker.bootstrap, connect.directory, f"{connect.name}-workers", connect.worker_settings) as second:
        second.start()
        eventually(lambda: must(second.task("java")["state"] == "RUNNING", "the task is not running"), 120)
        jvm = jvm_of(connect.worker.pid)
        assert jvm and not jvm_of(second.pid), "only the leader has a JVM"
        files = files_of(jvm)
        connect.worker.kill()
        wait_for(lambda: has_ended(jvm) and not files.exists(), 60, "the JVM or its files outlive their parent")
        must_arrive(connect)
        eventually(lambda: second.request("DELETE", "/connectors/java"), 120)
        must(second.request("GET", "/connectors") == ["native"], "the connector is still listed")
        last = jvm_of(second.pid)
        second.stop()
        must(last and has_ended(last), "the JVM outlives a stop")


def secured(connect: Connect) -> None:
    port = free_port()
    overrides = [f"--override=headwater.connect.{name.removeprefix('headwater.connect.')}={value}" for name, value in java_settings().items()]
    _, client, node = start_secured(connect, "node", "--services", f"127.0.0.1:{port}", *overrides)
    user = ":".join(re.findall(r'(?:username|password)\\?="([^"]*)"', client.read_text()))
    context = ssl.create_default_context(cafile=client.with_name("authority.pem"))
    url = f"https://127.0.0.1:{port}/connect/connectors/java"
    eventually(lambda: must((response := status_of(f"{url}/config", "PUT", NUMBERS, user, context))[0] < 300, str(response)), 300)
    eventually(lambda: must('"offset":' in status_of(f"{url}/offsets", user=user, context=context)[1], "no offset is stored"), 300, every=0.5)
    must(status_of(f"{url}/config", context=context)[0] == 401, "a caller without credentials reads the configuration")
    for setting, value in ("topic", f"${{file:{client}:sasl.jaas.config}}"), ("producer.override.bootstrap.servers", f"127.0.0.1:{port}"):
        response = status_of(f"{url}/config", "PUT", {**NUMBERS, setting: value}, user, context)
        must(response[0] == 400 and re.search("not allowed|only in a worker", response[1]), f"{setting}: {response}")
    response = status_of(f"{url}/config", "PATCH", {"db.password": None}, user, context)
    must(response[0] == 200 and "swordfish" not in response[1], f"a PATCH does not remove a setting: {response}")
    jvm = jvm_of(node.pid)
    assert jvm
    node.kill()
    wait_for(lambda: has_ended(jvm), 60, "the JVM outlives the node")
