"""The HTTP sink and source, against an API that throttles and is killed."""
import json

from fixture import PLAIN_JSON, STATIC_MEMBER, Connect, must_match, restart
from harness.results import must
from mocks import Journal, Mock

COMMON = {"auth.type": "BEARER", "bearer.token": "s3cret", "retry.backoff.ms": "1", "max.retries": "2", "errors.retry.delay.max.ms": "300", **PLAIN_JSON}


def run(connect: Connect) -> None:
    with Mock("api", connect.directory) as api:
        connect.check("a source reads every item once and a sink delivers it, despite kills of worker and API", relay, connect, api)
        connect.check("a refused record goes to the dead-letter queue", dead_letter, connect)
        connect.check("a wrong token fails the task and is not shown", wrong_token, connect, api)
        connect.check("a slow API that fails on one record gets each other record once, and the responses are reported", partial_progress, connect, api)


def item(number: int) -> dict[str, object]:
    return {"id": number, "note": f'é "{number}"\n'}


def relay(connect: Connect, api: Mock) -> None:
    """From /items through a topic to /orders."""
    def received() -> set[str]:
        orders.update(map(json.dumps, output.new_entries()))
        return orders
    orders: set[str] = set()
    items, output, reader = Journal(api.directory / "items"), Journal(api.directory / "received"), connect.reader("http-items")
    connect.create_topic("http-items")
    connect.create("http-source", {
        "connector.class": "io.confluent.connect.http.HttpSourceConnector", "url": f"{api.url}/items", "topic.name.pattern": "http-items",
        "http.offset.mode": "CURSOR_PAGINATION", "http.request.parameters": "cursor=${offset}", "http.next.page.json.pointer": "/next",
        "http.response.data.json.pointer": "/items", "http.key.json.pointer": "/id", "request.interval.ms": "20", "exactly.once.support": "required", **COMMON})
    connect.create("http-sink", {
        "connector.class": "io.confluent.connect.http.HttpSinkConnector", "topics": "http-items", "http.api.url": f"{api.url}/orders",
        "request.body.format": "json", "batch.max.size": "100", "errors.tolerance": "all", "errors.deadletterqueue.topic.name": "http-dead",
        **COMMON, **STATIC_MEMBER})
    connect.under_faults(lambda numbers: items.append([item(number) for number in numbers]), lambda: len(received()), [restart(connect.worker), restart(api)])
    expected = [json.dumps(item(number)) for number in range(connect.records)]
    connect.wait_beyond(lambda: len(received()), connect.records - 1)
    must_match(received(), expected)
    connect.wait_beyond(lambda: len(reader.read()), connect.records - 1)
    must_match((json.dumps(json.loads(message.value())) for message in reader.read()), expected)


def dead_letter(connect: Connect) -> None:
    letters = connect.reader("http-dead")
    connect.produce("http-items", [("k", '{"id":-1}'), ("k", '{"name":"no id"}'), ("k", '{"id":-2}')])
    connect.until(lambda: must_match((message.value() for message in letters.read()), [b'{"name":"no id"}']))


def wrong_token(connect: Connect, api: Mock) -> None:
    def failure() -> str:
        task = connect.worker.task("http-refused")
        must(task["state"] == "FAILED", f"the task is {task}")
        return str(task["trace"])
    connect.worker.put("http-refused", {"connector.class": "HttpSource", "url": f"{api.url}/items", "topic.name.pattern": "http-refused", **COMMON,
                                        "bearer.token": "wr0ng"})
    trace = connect.until(failure)
    must("401 Unauthorized" in trace and "wr0ng" not in trace + connect.worker.said(), trace)


def partial_progress(connect: Connect, api: Mock) -> None:
    output = Journal(api.directory / "received")
    orders = [{"id": number, "delay": 0.05, **({"status": 500} if number == 20 else {})} for number in range(30)]
    connect.create_topic("http-slow", 1)
    connect.produce("http-slow", [(str(order["id"]), json.dumps(order)) for order in orders])
    config = {"connector.class": "HttpSink", "topics": "http-slow", "http.api.url": f"{api.url}/orders", "request.body.format": "json", **COMMON,
              "behavior.on.error": "ignore", "reporter.result.topic.name": "${connector}-results", "reporter.error.topic.name": "http-errors",
              # A session that expires on a busy machine would repeat records.
              "consumer.override.session.timeout.ms": "60000"}
    connect.create("http-slow", config)
    connect.until(lambda: must((offset := connect.worker.offset("http-slow")) == {"kafka_offset": 20}, f"the offset is {offset}"), 60)
    connect.until(lambda: must("500" in connect.worker.task("http-slow").get("retrying", ""), "the status does not show the outage"))
    connect.create("http-slow", config | {"bad.record.status.codes": "500"})
    accepted = [str(number) for number in range(30) if number != 20]
    results = connect.reader("http-slow-results")
    connect.until(lambda: must_match((message.key().decode() for message in results.read()), accepted), 120)
    must_match((str(order["id"]) for order in output.new_entries() if "delay" in order), accepted)
    errors = connect.reader("http-errors")
    connect.wait_beyond(lambda: len(errors.read()), 0)
    headers = dict(errors.read()[0].headers())
    must((headers["input_record_offset"], headers["status_code"], json.loads(headers["payload"])) == (b"20", b"500", orders[20]), f"{headers}")
