"""Logs in with librdkafka: logins.py LISTENER… (name=host:port). One line a case: what came of it, in the client's words."""
import random
import re
import sys
import threading

from confluent_kafka import Consumer, Producer

LISTENERS = dict(argument.split("=") for argument in sys.argv[1:])


def log_in(name, listener, mechanism, user, password, **more):
    """Writes and reads a large record, or says why that could not be."""
    topic, value = re.sub(r"\W", "-", name), random.Random(name).randbytes(600_000)
    refused, why = threading.Event(), []

    def failed(error):
        if error.name() == "_SSL":
            why.append("_SSL")
            refused.set()
        if error.name() in ("_AUTHENTICATION", "_UNSUPPORTED_FEATURE"):
            text = re.sub(r"^\S+: ", "", error.str())
            why.append(f"{error.name()}: {re.sub(r' [(]after .*', '', text)}")
            refused.set()

    login = {
        "bootstrap.servers": LISTENERS[listener], "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism,
        "sasl.username": user, "sasl.password": password, "error_cb": failed, "log_level": 0,
    } | {key.replace("_", "."): setting for key, setting in more.items()}
    producer, delivered = Producer(login), []
    producer.produce(topic, value, on_delivery=lambda error, record: delivered.append(error))
    for _ in range(150):
        producer.poll(0.1)
        if delivered or refused.is_set():
            break
    if why or delivered != [None]:
        producer.purge()
        producer.flush(1)
        outcome = why[0] if why else f"not delivered: {delivered}"
    else:
        consumer = Consumer(login | {"group.id": topic, "auto.offset.reset": "earliest"})
        consumer.subscribe([topic])
        record = consumer.poll(60)
        same = record and not record.error() and record.value() == value
        outcome = "wrote a record and read it" if same else f"read {record and record.error()}"
        consumer.close()
    print(f"librdkafka {name}: {outcome}", flush=True)


for mechanism in ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"):
    log_in(f"{mechanism} right", "all", mechanism, "alice", "alice-secret")
    log_in(f"{mechanism} wrong password", "all", mechanism, "alice", "wrong")
    log_in(f"{mechanism} unknown user", "all", mechanism, "nobody", "alice-secret")
log_in("mechanism not enabled", "two", "SCRAM-SHA-512", "alice", "alice-secret")
tls = {"ssl_ca_location": LISTENERS["ca"]}
log_in("TLS", "tls", "PLAIN", "", "", security_protocol="SSL", **tls)
log_in("TLS and a login", "both", "SCRAM-SHA-512", "alice", "alice-secret", security_protocol="SASL_SSL", **tls)
log_in("TLS and a wrong password", "both", "SCRAM-SHA-512", "alice", "wrong", security_protocol="SASL_SSL", **tls)
log_in("TLS of an unknown authority", "tls", "PLAIN", "", "", security_protocol="SSL")
for client in ("alice", "stranger"):
    own = {"ssl_certificate_location": LISTENERS[client], "ssl_key_location": LISTENERS[client]}
    log_in(f"certificate of {client}", "mutual", "PLAIN", "", "", security_protocol="SSL", **tls, **own)
log_in("no certificate where one is required", "mutual", "PLAIN", "", "", security_protocol="SSL", **tls)
