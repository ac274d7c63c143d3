"""A TCP proxy on the loopback interface that delays requests."""
import contextlib
import fcntl
import os
import socket
import threading
import time
from typing import Self

PIPE_BYTES = 1 << 20


class DelayingProxy:
    """Delays each read from a client by `delay_s`, which is once for a request without a body. `splice` keeps the CPU cost low."""

    def __init__(self, server_port: int) -> None:
        self.server_port, self.delay_s = server_port, 0.0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.listener.getsockname()[1]

    def __enter__(self) -> Self:
        threading.Thread(target=self.accept, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, server = self.listener.accept()[0], socket.create_connection(("127.0.0.1", self.server_port))
                for source, target in ((client, server), (server, client)):
                    target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    threading.Thread(target=self.forward, args=(source, target, source is client), daemon=True).start()

    def forward(self, source: socket.socket, target: socket.socket, is_delayed: bool) -> None:
        reader, writer = os.pipe()
        with contextlib.suppress(OSError):
            fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
        with contextlib.suppress(OSError):
            while pending := os.splice(source.fileno(), writer, PIPE_BYTES):
                if is_delayed and self.delay_s:
                    time.sleep(self.delay_s)
                while pending:
                    pending -= os.splice(reader, target.fileno(), pending)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
        os.close(reader)
        os.close(writer)
