"""MongoDB with Java's key stores, mongodb.hosts and mongo.errors.tolerance."""
import json
import subprocess

from fixture import STRINGS, Connect, must_match
from mongodb_events.sources import DEBEZIUM
from systems.mongodb import SINK, WITHOUT_SCHEMAS, SecuredReplicaSet

INSTALL = ("mongodb", "pymongo")


def run(connect: Connect) -> None:
    with SecuredReplicaSet() as server:
        connect.check("a sink skips a bad record, and a source reads the next", java_settings, connect, server)


def java_settings(connect: Connect, server: SecuredReplicaSet) -> None:
    stores = {"truststore": str(connect.directory / "trusted.jks"), "keystore": str(connect.directory / "identity.p12")}
    subprocess.run(["keytool", "-importcert", "-noprompt", "-storetype", "JKS", "-storepass", "changeit", "-keystore", stores["truststore"],
                    "-file", str(server.client_options["tlsCAFile"])], capture_output=True, check=True)
    subprocess.run(["openssl", "pkcs12", "-export", "-passout", "pass:changeit", "-out", stores["keystore"],
                    "-in", str(server.client_options["tlsCertificateKeyFile"])], capture_output=True, check=True)
    address = server.uri.split("/")[2]
    sink = {"connector.class": SINK, "connection.uri": f"mongodb://ann:swordfish@{address}/?tls=true", "database": "stores", "topics": "stored",
            "mongo.errors.tolerance": "all", **STRINGS}
    source = {"connector.class": DEBEZIUM, "mongodb.hosts": address, "mongodb.user": "ann", "mongodb.password": "swordfish", "mongodb.ssl.enabled": "true",
              "topic.prefix": "java", "database.include.list": "stores", **WITHOUT_SCHEMAS}
    for kind, path in stores.items():
        sink |= {f"connection.ssl.{kind}": path, f"connection.ssl.{kind}Password": "changeit"}
        source |= {f"mongodb.ssl.{kind}": path, f"mongodb.ssl.{kind}.password": "changeit"}
    connect.create_topic("stored", 1)
    connect.produce("stored", [("k", "not JSON"), ("k", '{"_id": 7}')])
    connect.create("stores-sink", sink)
    connect.create("stores-source", source)
    reader = connect.reader("java.stores.stored")
    connect.until(lambda: must_match((json.loads(message.key())["id"] for message in reader.read()), ["7"], may_repeat=True))
    for name in list(connect.connectors):
        connect.delete(name)
