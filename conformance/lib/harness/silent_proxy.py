"""A TCP proxy whose connections can go silent: they stay open and acknowledge all packets, but forward nothing, not even their end."""
import socket
import threading
from contextlib import suppress
from typing import Self


class SilentProxy:
    """It forwards to a port of the loopback while its `with` block lasts."""

    def __init__(self, target_port: int, host: str = "127.0.0.1") -> None:
        self.target_port, self.host = target_port, host
        self.listener = socket.create_server((host, 0))
        self.port: int = self.listener.getsockname()[1]
        self.sockets: list[socket.socket] = []
        # Each connection keeps the event that was current when it was accepted.
        self.silenced = threading.Event()

    def __enter__(self) -> Self:
        threading.Thread(target=self.accept, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        for each in [self.listener, *self.sockets]:
            with suppress(OSError), each:
                each.shutdown(socket.SHUT_RDWR)

    def silence(self) -> None:
        """Silences the open connections for good, and also those that are opened before `mend`."""
        self.silenced.set()

    def mend(self) -> None:
        self.silenced = threading.Event()

    def accept(self) -> None:
        with suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                server = socket.create_connection(("127.0.0.1", self.target_port))
                self.sockets = [each for each in self.sockets if each.fileno() >= 0] + [client, server]
                threading.Thread(target=self.serve, args=(client, server, self.silenced), daemon=True).start()

    def serve(self, client: socket.socket, server: socket.socket, silenced: threading.Event) -> None:
        responses = threading.Thread(target=self.forward, args=(server, client, silenced), daemon=True)
        responses.start()
        self.forward(client, server, silenced)
        responses.join()
        client.close()
        server.close()

    @staticmethod
    def forward(source: socket.socket, target: socket.socket, silenced: threading.Event) -> None:
        with suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 16):
                if not silenced.is_set():
                    target.sendall(data)
        if not silenced.is_set():
            with suppress(OSError):
                target.shutdown(socket.SHUT_RDWR)
