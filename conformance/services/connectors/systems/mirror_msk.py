"""Mirroring from a cluster that requires Amazon MSK's IAM authentication."""
import threading

from fixture import Connect, must_match
from harness import certificates
from harness.results import must
from mocks.msk import Msk

PACKAGE = "software.amazon.msk.auth.iam"


def run(connect: Connect) -> None:
    def config(secret: str, protocol: str = "SASL_SSL") -> dict[str, str]:
        client = {
            "alias": "msk", "bootstrap.servers": f"127.0.0.1:{server.port}", "security.protocol": protocol, "sasl.mechanism": "AWS_MSK_IAM",
            "sasl.client.callback.handler.class": f"{PACKAGE}.IAMClientCallbackHandler",
            "sasl.jaas.config": f'{PACKAGE}.IAMLoginModule required awsRegion="eu-west-1" awsRoleAccessKeyId="KEY" awsRoleSecretAccessKey="{secret}";',
            "ssl.truststore.type": "PEM", "ssl.truststore.certificates": tls.ca.read_text()}
        return {"name": "msk", "connector.class": "MirrorSourceConnector", "topics": "signed", "target.cluster.bootstrap.servers": connect.broker.bootstrap,
                **{f"source.cluster.{name}": value for name, value in client.items()}}

    tls = certificates.create(connect.directory)
    with Msk(connect.broker.bootstrap, tls.identity, {"KEY": "swordfish"}) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            connect.check("records are mirrored", copy, connect, config("swordfish"))
            connect.check("a wrong secret is refused", connect.until, lambda: must_be_refused(connect, config("marlin"), "authentication"))
            connect.check("no token is sent without TLS", must_be_refused, connect, config("swordfish", "SASL_PLAINTEXT"), "sasl_ssl")
        finally:
            server.shutdown()


def copy(connect: Connect, config: dict[str, str]) -> None:
    values = [str(number) for number in range(50)]
    connect.create_topic("signed")
    connect.produce("signed", [(value, value) for value in values])
    connect.create("msk", config)
    reader = connect.reader("msk.signed")
    connect.until(lambda: must_match((message.value() for message in reader.read()), values))
    connect.delete("msk")


def must_be_refused(connect: Connect, config: dict[str, str], cause: str) -> None:
    result = connect.worker.request("PUT", "/connector-plugins/MirrorSourceConnector/config/validate", config)
    errors = [error for setting in result["configs"] for error in setting["value"]["errors"]]
    must(any(cause in error.lower() for error in errors), f"the errors are {errors}")
