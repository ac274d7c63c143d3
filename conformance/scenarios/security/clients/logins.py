"""The clients in Python, and kcat; see every_client.py. None of them knows delegation tokens."""
import asyncio
import json
import logging
import os
import ssl
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import aiokafka.abc
import aiokafka.conn
import aiokafka.protocol.metadata
import confluent_kafka
import kafka
import kafka.net.sasl.oauth

PATIENCE_S = 15
Case = SimpleNamespace


def of_librdkafka(case: Case) -> dict[str, str]:
    settings = {
        "bootstrap.servers": case.address, "security.protocol": case.settings["security.protocol"], "ssl.ca.location": case.ca,
        "ssl.certificate.location": case.certificate, "ssl.key.location": case.certificate,
        "sasl.mechanism": case.mechanism, "sasl.username": case.user, "sasl.password": case.user and case.secret,
        "reconnect.backoff.ms": "5000",
    }
    return {key: value for key, value in settings.items() if value}


def of_python(case: Case) -> dict[str, Any]:
    context = ssl.create_default_context(cafile=case.ca)
    if case.certificate:
        context.load_cert_chain(case.certificate)
    login = {"sasl_mechanism": case.mechanism, "sasl_plain_username": case.user, "sasl_plain_password": case.secret}
    settings = {"security_protocol": case.settings["security.protocol"], "ssl_context": context, "request_timeout_ms": PATIENCE_S * 1000}
    return settings | (login if case.mechanism else {})


def by_confluent_kafka(case: Case) -> None:
    errors: list[Any] = []
    token = {"oauth_cb": lambda _: (case.secret, time.time() + 3600)} if case.mechanism == "OAUTHBEARER" else {}
    producer = confluent_kafka.Producer({**of_librdkafka(case), **token, "error_cb": errors.append, "log_level": 0})
    try:
        producer.poll(0)
        producer.list_topics(timeout=PATIENCE_S)
    except confluent_kafka.KafkaException as error:
        producer.poll(0)
        raise ConnectionError(errors) from error


def by_kcat(case: Case) -> None:
    settings, environment = of_librdkafka(case), dict(os.environ)
    if case.mechanism not in ("", "PLAIN"):
        # The machine's librdkafka may be built without OIDC, or be older than 2.6.1 and send a nonce that SCRAM does not allow.
        libraries = Path(confluent_kafka.__file__).parents[1] / "confluent_kafka.libs"
        environment["LD_PRELOAD"] = str(next(libraries.glob("librdkafka*")))
    if case.endpoint:
        login = {"method": "oidc", "token.endpoint.url": case.endpoint, "client.id": "echo", "client.secret": case.secret}
        settings |= {f"sasl.oauthbearer.{key}": value for key, value in login.items()} | {"https.ca.location": case.ca}
    command = ["kcat", "-L", "-b", case.address, "-m", str(PATIENCE_S), *(f"-X{key}={value}" for key, value in settings.items())]
    done = subprocess.run(command, env=environment, capture_output=True, check=False)
    if done.returncode:
        raise ConnectionError(done.stderr)


def by_kafka_python(case: Case) -> None:
    class Tokens(kafka.net.sasl.oauth.AbstractTokenProvider):
        def token(self) -> str:
            return str(case.secret)

    patience = {"bootstrap_timeout_ms": PATIENCE_S * 1000, "reconnect_backoff_ms": 5000}
    admin = kafka.KafkaAdminClient(bootstrap_servers=case.address, sasl_oauth_token_provider=Tokens(), **patience, **of_python(case))
    admin.list_topics()
    admin.close()


def by_aiokafka(case: Case) -> None:
    class Tokens(aiokafka.abc.AbstractTokenProvider):
        async def token(self) -> str:
            return str(case.secret)

    # Its clients keep to themselves why a connection failed.
    async def ask() -> None:
        host, port = case.address.split(":")
        connection = await aiokafka.conn.create_conn(host, int(port), sasl_oauth_token_provider=Tokens(), **of_python(case))
        answer = await connection.send(aiokafka.protocol.metadata.MetadataRequest([]))
        connection.close()
        if not answer.brokers:
            raise ConnectionError(answer)

    asyncio.run(ask())


def run(name: str, client: Callable[[Case], None], cases: list[Case]) -> None:
    with ThreadPoolExecutor(len(cases)) as pool:
        for case, outcome in [(case, pool.submit(client, case)) for case in cases]:
            error = outcome.exception()
            print(name, case.name, repr(error) if error else "served", sep="\t")


logging.disable()
CASES = [Case(**case) for case in json.loads(Path(sys.argv[1]).read_text()) if not case["delegated"]]
run("confluent-kafka", by_confluent_kafka, CASES)
run("kafka-python", by_kafka_python, CASES)
run("aiokafka", by_aiokafka, CASES)
run("kcat", by_kcat, CASES)
