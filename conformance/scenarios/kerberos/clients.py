"""Each kind of client, and each way to configure a node."""
import base64
import json
import os
import urllib.error
import urllib.request

from harness.paths import HEADWATER
from harness.ports import free_port
from harness.results import eventually, must
from kdc import OTHER_REALM
from world import FROM_CACHE, GSSAPI, PASSWORD, REJECTED, SERVED, Node, World, expect, output

JAAS = "listener.name.main.gssapi.sasl.jaas.config"


def unusable_settings(world: World) -> None:
    module = world.module("kafka/localhost")
    (world.folder / "libgssapi_krb5.so.2").touch()
    without_library = {"LD_LIBRARY_PATH": str(world.folder)}

    for settings, environment, reason in (
        ({}, without_library, "install the package libgssapi-krb5-2"),
        ({JAAS: module.replace(".keytab", ".absent")}, {}, ".absent cannot be used"),
        ({JAAS: module.replace("kafka/localhost", "other/localhost")}, {}, "cannot be used for other/localhost"),
        ({"sasl.kerberos.principal.to.local.rules": "RULE:[1:$2]"}, {}, "Invalid rule"),
    ):
        node = Node(world)
        node.settings |= settings
        node.environment = environment
        node.launch()
        node.wait()
        expect(node.said(), reason)

    node = Node(world)
    node.settings["listener.security.protocol.map"] = "MAIN:PLAINTEXT,OPEN:PLAINTEXT,CONTROLLER:PLAINTEXT"
    node.environment = without_library
    expect(output(node.start().command("kafka-topics --list"), environment=without_library), "install the package")


def tools_and_kcat(world: World) -> None:
    node = Node(world).start()
    expect(node.tool("kafka-topics --create --topic orders"), "Created")
    node.tool("kafka-acls --add --allow-principal User:alice --producer --topic orders")

    world.kdc.kinit("alice")
    eventually(lambda: expect(node.tool("kafka-topics --list", FROM_CACHE), "orders"), 60)
    kcat = ["kcat", "-b", node.address, "-t", "orders", "-X", "security.protocol=sasl_plaintext", "-X", "sasl.kerberos.min.time.before.relogin=0"]
    must(not (errors := output([*kcat, "-P"], "kcat\n")), errors)
    node.tool("kafka-console-producer --topic orders", FROM_CACHE, "cache\n")
    node.tool("kafka-console-producer --topic orders", world.client("alice/batch"), "keytab\n")
    must(node.read("orders", 3) == ["kcat", "cache", "keytab"], "records are missing")
    must(" WARN " not in node.said(), node.said())

    # The cache belongs to alice, so this client falls back to its keytab.
    both = GSSAPI | {"sasl.jaas.config": world.module("admin").replace(";", " useTicketCache=true;")}
    expect(node.tool("kafka-topics --create --topic more", FROM_CACHE), "Authorization failed")
    expect(node.tool("kafka-topics --create --topic more", both), "Created")

    expect(node.authenticate(GSSAPI | {"sasl.jaas.config": world.module("admin").replace(".keytab", ".absent")}), ".absent", "not found")
    change = "kafka-configs --alter --broker 1 --add-config sasl.kerberos.principal.to.local.rules=DEFAULT"
    expect(node.tool(change), "cannot be set while the node runs")


def java_options(world: World) -> None:
    """A JAAS file and a krb5.conf that only KAFKA_OPTS names, as in Kafka's documentation."""
    sections = f"KafkaServer {{\n{world.module('kafka/localhost')}\n}};\nKafkaClient {{\n{world.module('alice')}\n}};\n"
    jaas = world.file(sections.replace(f"{world.kdc.folder}/", "${keytabs}${/}"))
    options = f"-Djava.security.krb5.conf={os.environ['KRB5_CONFIG']} -Djava.security.auth.login.config={jaas} -Dkeytabs={world.kdc.folder}"

    node = Node(world)
    node.settings = {key: value for key, value in node.settings.items() if ".gssapi." not in key}
    node.environment["KAFKA_OPTS"] = options
    expect(output(node.start().command("kafka-cluster cluster-id", GSSAPI), environment=node.environment), SERVED)

    # A node contacts no KDC, so this is safe even if it reads the system's krb5.conf by mistake.
    node.stop()
    node.spawn(["env", "-u", "KRB5_CONFIG", HEADWATER, "kafka-server-start", world.properties(node.settings)], node.environment)
    node.wait_ready()
    expect(node.authenticate(world.client("alice")), SERVED)


def unused_java_options(world: World) -> None:
    """A node or tool that does not use GSSAPI needs neither the library nor the files that KAFKA_OPTS names."""
    (world.folder / "libgssapi_krb5.so.2").touch()
    node = Node(world)
    node.environment = {"LD_LIBRARY_PATH": str(world.folder), "KAFKA_OPTS": f"-Djava.security.auth.login.config={world.folder}/absent"}
    node.settings = {key: value for key, value in node.settings.items() if ".gssapi." not in key and "kerberos" not in key} | {
        "listener.security.protocol.map": "MAIN:SASL_PLAINTEXT,OPEN:PLAINTEXT,CONTROLLER:PLAINTEXT", "inter.broker.listener.name": "OPEN",
        "sasl.enabled.mechanisms": "GSSAPI", "listener.name.main.sasl.enabled.mechanisms": "PLAIN",
    }
    node.start()

    producer = node.command("kafka-console-producer --topic orders", {"security.protocol": "SASL_PLAINTEXT"})
    errors = output([*producer, *(f"--command-property={key}={value}" for key, value in PASSWORD.items())], "record\n", node.environment)
    expect(errors + output(node.command("kafka-get-offsets --topic orders", PASSWORD), environment=node.environment), "orders:0:1")
    expect(output(node.command("kafka-topics --list", GSSAPI), environment=node.environment), "KAFKA_OPTS names the JAAS file")


def services(world: World) -> None:
    node, port = Node(world), free_port()
    node.settings |= {
        "headwater.services.listener": f"127.0.0.1:{port}", "headwater.services.usual.ports": "false",
        "headwater.services.command.config": world.properties(world.client("kafka/services")),
    }
    node.start()

    def post(path: str, body: object) -> str:
        headers = {"Content-Type": "application/json", "Authorization": f"Basic {base64.b64encode(b'admin:admin-secret').decode()}"}
        request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", json.dumps(body).encode(), headers)
        try:
            return urllib.request.urlopen(request, timeout=120).read().decode()
        except urllib.error.HTTPError as error:
            return error.read().decode()

    eventually(lambda: expect(post("/registry/subjects/orders-value/versions", {"schema": '"string"'}), '"id":1'), 120)

    # A connector must not borrow the node's keytab or ticket cache.
    connector = {
        "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "source.cluster.alias": "source",
        "source.cluster.bootstrap.servers": node.address, "target.cluster.bootstrap.servers": node.address,
    }
    for prefix in ("producer.override.", "source.cluster."):
        for client in (world.client("kafka/localhost"), FROM_CACHE):
            config = connector | {prefix + key: value for key, value in client.items()}
            expect(post("/connect/connectors", {"name": "borrower", "config": config}), "is not allowed")


def mirror(world: World) -> None:
    source = Node(world).start()
    source.tool("kafka-console-producer --topic orders", stdin="a\nb\nc\n")

    for flags in ([], ["--exact"]):
        target = Node(world, service="target")
        output([HEADWATER, "storage", "format", "-t", "dGFyZ2V0LWNsdXN0ZXItMQ", "-c", world.properties(target.settings)])
        target.start()

        report = output([
            HEADWATER, "mirror", "--until-ready", *flags,
            "--from", source.address, "--from-config", world.properties(world.client("admin")),
            "--to", target.address, "--to-config", world.properties(world.client("admin/mirror", service="target")),
        ])
        must("orders" in target.tool("kafka-topics --list") and target.read("orders", 3) == ["a", "b", "c"], report)


def java(world: World) -> None:
    node = Node(world)
    node.settings["listener.name.main.gssapi.connections.max.reauth.ms"] = "2000"
    node.start()

    producer = "org.apache.kafka.tools.ProducerPerformance --topic orders --num-records 50 --record-size 10 --throughput 5 --print-metrics"
    report = node.tool(producer)
    expect(node.tool("kafka-get-offsets --topic orders"), "orders:0:50")
    renewals = next(line for line in report.splitlines() if "successful-reauthentication-total" in line)
    must(float(renewals.split()[-1]) > 0, renewals)

    expect(node.tool("org.apache.kafka.tools.ClusterTool cluster-id", world.client("admin", OTHER_REALM)), REJECTED)
