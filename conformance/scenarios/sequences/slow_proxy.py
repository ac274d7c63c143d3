"""A TCP proxy on the loopback interface that delays each Produce request."""
import socket
import time
from contextlib import suppress
from threading import Thread

LATENCY_S = 0.02
PRODUCE_KEY = b"\0\0"


def start(port: int, broker_port: int) -> None:
    """Serves until the process ends."""
    listener = socket.create_server(("127.0.0.1", port))

    def accept() -> None:
        while True:
            Thread(target=relay_requests, args=(listener.accept()[0], broker_port), daemon=True).start()

    Thread(target=accept, daemon=True).start()


def relay_requests(client: socket.socket, broker_port: int) -> None:
    with suppress(OSError), client, socket.create_connection(("127.0.0.1", broker_port)) as broker, client.makefile("rb") as requests:
        for end in (client, broker):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        Thread(target=relay_responses, args=(broker, client), daemon=True).start()

        try:
            while size := requests.read(4):
                request = requests.read(int.from_bytes(size, "big"))
                if request.startswith(PRODUCE_KEY):
                    time.sleep(LATENCY_S)
                broker.sendall(size + request)
        finally:
            broker.shutdown(socket.SHUT_RDWR)


def relay_responses(broker: socket.socket, client: socket.socket) -> None:
    with suppress(OSError):
        while data := broker.recv(65536):
            client.sendall(data)
        client.shutdown(socket.SHUT_RDWR)
