# ruff: noqa: N999
"""The Lambda sink against AWS's Runtime Interface Emulator, and against a mock for what the emulator lacks: errors and throttling."""
import json
import os
import signal
import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from fixture import PLAIN_JSON, Connect, must_match, restart
from harness.ports import free_port
from harness.paths import CACHE
from harness.processes import Process
from harness.results import eventually, must

from systems.aws_tools import CREDENTIALS, PYTHON

INSTALL = ("lambda_emulator", "aws_python")
# One write for each invocation, so that a kill leaves no partial line.
HANDLER = """
import os
def handler(event, context):
    lines = "".join("{topic} {key} {value[id]}\\n".format(**it["payload"]) for it in event)
    with open(os.environ["OUTPUT"], "ab", buffering=0) as output:
        output.write(lines.encode())
"""


class Emulator(Process):
    """Runs the handler with Lambda's Python runtime client. The function's name must be `function`."""

    def __init__(self, directory: Path) -> None:
        super().__init__(directory / "emulator.log")
        self.directory, self.output, self.port, self.runtime_port = directory, directory / "invoked", free_port(), free_port()
        (directory / "function.py").write_text(HANDLER)
        self.output.touch()

    def start(self) -> None:
        def ready() -> None:
            self.must_run()
            socket.create_connection(("127.0.0.1", self.port), 1).close()
        self.spawn([str(CACHE / "lambda-emulator/aws-lambda-rie"), "--log-level", "error", "--runtime-interface-emulator-address", f"127.0.0.1:{self.port}",
                    "--runtime-api-address", f"127.0.0.1:{self.runtime_port}", PYTHON, "-m", "awslambdaric", "function.handler"],
                   {"PYTHONPATH": str(self.directory), "OUTPUT": str(self.output)})
        eventually(ready, 60)

    def kill(self) -> None:
        """Also the runtime, which is its child. The emulator is stopped first, or it would report the runtime's death without an error header."""
        self.signal(signal.SIGSTOP)
        children = [int(pid) for file in Path(f"/proc/{self.pid}/task").glob("*/children") for pid in file.read_text().split()]
        for pid in children:
            os.kill(pid, signal.SIGKILL)
        super().kill()


class Mock(ThreadingHTTPServer):
    """Throttles every third request, and has an outage in every 50. The function fails on ids that end with 499."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), MockHandler)
        self.requests = 0
        self.accepted: list[str] = []

    def invoke(self, body: bytes) -> tuple[int, dict[str, str], object]:
        self.requests += 1
        if self.requests % 3 == 0:
            return 429, {"x-amzn-ErrorType": "TooManyRequestsException"}, {"message": "Rate Exceeded."}
        if self.requests % 50 == 0:
            return 500, {"x-amzn-ErrorType": "ServiceException"}, {"Message": "Internal error"}
        ids = [it["payload"]["value"]["id"] for it in json.loads(body)]
        if any(number % 1000 == 499 for number in ids):
            return 200, {"X-Amz-Function-Error": "Unhandled"}, {"errorType": "ValueError", "errorMessage": "unlucky"}
        self.accepted += map(str, ids)
        return 200, {}, None


class MockHandler(BaseHTTPRequestHandler):
    server: Mock
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self) -> None:
        status, headers, document = self.server.invoke(self.rfile.read(int(self.headers["Content-Length"])))
        body = json.dumps(document).encode()
        self.send_response(status)
        for name, value in {**headers, "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


def run(connect: Connect) -> None:
    connect.check("the emulator's function gets every record despite kills of the worker and of the emulator", emulated, connect)
    connect.check("under throttling, exactly the records that the function fails on are dead-lettered", mocked, connect)


def settings(topic: str, port: int) -> dict[str, str]:
    return {"connector.class": "io.confluent.connect.aws.lambda.AwsLambdaSinkConnector", "topics": topic, "aws.lambda.function.name": "function",
            "aws.lambda.region": "us-east-1", "aws.lambda.endpoint.url": f"http://127.0.0.1:{port}", "aws.lambda.batch.size": "100", **CREDENTIALS, **PLAIN_JSON}


def produce(connect: Connect, topic: str, numbers: range) -> None:
    connect.produce(topic, ((f"key-{number}", json.dumps({"id": number})) for number in numbers))


def emulated(connect: Connect) -> None:
    def invoked() -> list[str]:
        return emulator.output.read_text().splitlines()

    def kill_worker() -> None:
        # The emulator cannot overlap an invocation of the dead worker with one of the next, so it restarts too.
        connect.worker.kill()
        restart(emulator)()
        connect.worker.start()

    emulator = Emulator(connect.directory)
    connect.cleanup.callback(emulator.close)
    emulator.start()
    connect.create_topic("lambda-orders")
    connect.create("lambda-emulated", settings("lambda-orders", emulator.port))
    connect.under_faults(lambda numbers: produce(connect, "lambda-orders", numbers), lambda: len(set(invoked())),
                         [kill_worker, restart(emulator), kill_worker, restart(emulator)])
    expected = [f"lambda-orders key-{number} {number}" for number in range(connect.records)]
    connect.until(lambda: must_match(invoked(), expected, may_repeat=True))
    connect.delete("lambda-emulated")


def mocked(connect: Connect) -> None:
    mock, numbers = Mock(), range(min(connect.records, 10_000))
    threading.Thread(target=mock.serve_forever, daemon=True).start()
    connect.cleanup.callback(mock.shutdown)
    connect.create_topic("lambda-throttled")
    connect.create("lambda-mocked", settings("lambda-throttled", mock.server_port) | {
        "errors.tolerance": "all", "errors.deadletterqueue.topic.name": "lambda-dead", "errors.deadletterqueue.topic.replication.factor": "1",
        "errors.deadletterqueue.context.headers.enable": "true"})
    produce(connect, "lambda-throttled", numbers)
    dead = connect.reader("lambda-dead")
    connect.until(lambda: must_match(list(mock.accepted), (str(number) for number in numbers if number % 1000 != 499)))
    connect.until(lambda: must_match((it.key() for it in dead.read()), (f"key-{number}" for number in numbers if number % 1000 == 499)))
    must(all(b"ValueError: unlucky" in dict(it.headers())["__connect.errors.exception.message"] for it in dead.read()), "a dead letter lacks the reason")
