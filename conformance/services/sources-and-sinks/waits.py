"""REFRESH MATERIALIZED VIEW beside a source that lags, beside a locked or stopped table and the snapshot of another, and with authentication."""
import queue
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path

from freshness import must_give
from shop import PASSWORD, WAIT_S, Node, Shop

from harness.results import Checks, eventually, must

# It exceeds the 20 seconds for which one request to Connect waits.
LAG_S = 23
COUNT = "REFRESH MATERIALIZED VIEW totals; SELECT n FROM totals;"
VIEW = "CREATE MATERIALIZED VIEW totals AS SELECT count(*) AS n FROM orders;"


class SlowLink:
    """Forwards connections to the database, and delays what a replication connection receives by `delay_s`."""

    def __init__(self, port: int) -> None:
        self.target, self.delay_s = port, 0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self) -> None:
        self.listener.close()

    def accept(self) -> None:
        with suppress(OSError):
            while True:
                client, server = self.listener.accept()[0], socket.create_connection(("127.0.0.1", self.target))
                is_streaming = threading.Event()
                responses: queue.Queue[tuple[float, bytes]] = queue.Queue()
                threading.Thread(target=self.send_requests, args=(client, server, is_streaming), daemon=True).start()
                threading.Thread(target=self.receive, args=(server, responses, is_streaming), daemon=True).start()
                threading.Thread(target=self.send_responses, args=(responses, client), daemon=True).start()

    def send_requests(self, client: socket.socket, server: socket.socket, is_streaming: threading.Event) -> None:
        with suppress(OSError):
            while data := client.recv(65536):
                if b"START_REPLICATION" in data:
                    is_streaming.set()
                server.sendall(data)
            server.shutdown(socket.SHUT_RDWR)

    def receive(self, server: socket.socket, responses: queue.Queue[tuple[float, bytes]], is_streaming: threading.Event) -> None:
        with server, suppress(OSError):
            while data := server.recv(65536):
                responses.put((time.monotonic() + (self.delay_s if is_streaming.is_set() else 0), data))
        responses.put((0, b""))

    def send_responses(self, responses: queue.Queue[tuple[float, bytes]], client: socket.socket) -> None:
        with client, suppress(OSError):
            while (response := responses.get())[1]:
                time.sleep(max(0, response[0] - time.monotonic()))
                client.sendall(response[1])


def create_view(node: Node, shop: Shop, link: SlowLink) -> None:
    source = shop.statements()[0].replace(f":{shop.port}/", f":{link.port}/")
    shop.sql(node.advice(source))
    must_give(node, f"{source} {VIEW} {COUNT}", "0")


def refresh_ends_although_the_source_always_lags(node: Node, shop: Shop, link: SlowLink) -> None:
    # In one step, the connection would be silent for so long that the source gives it up.
    link.delay_s = LAG_S // 2
    time.sleep(link.delay_s + 1)
    link.delay_s = LAG_S
    shop.sql("INSERT INTO orders VALUES (1)")
    writes = "UPDATE customers SET name = now() WHERE id = 1; SELECT pg_sleep(0.5);\n" * (2 * WAIT_S)
    with subprocess.Popen(shop.client(), stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) as writer:
        try:
            assert writer.stdin
            writer.stdin.write(writes)
            writer.stdin.flush()
            output = node.headwater("sql", "--format", "csv", "-e", COUNT)
            must("1" in output.splitlines() and "has not confirmed for 15 seconds" in output, output)
            must(writer.poll() is None, "REFRESH has ended only after the writes")
        finally:
            link.delay_s = 0
            writer.kill()
    node.shows("SHOW VIEWS;", "CURRENT")


def refresh_does_not_wait_for_another_table(node: Node, shop: Shop, _: SlowLink) -> None:
    must_give(node, COUNT, "1")
    shop.sql("CREATE TABLE extras (id INT PRIMARY KEY); INSERT INTO extras SELECT generate_series(1, 3000000)")
    statement = "ALTER SOURCE shop ADD TABLES (extras);"
    shop.sql(node.advice(statement))
    node.sql(f"{statement} CREATE MATERIALIZED VIEW extra AS SELECT id FROM extras WHERE id < 0;")

    shop.sql("INSERT INTO orders VALUES (2)")
    must_give(node, COUNT, "2")
    must("has not finished its snapshot" in node.sql("SHOW VIEWS;"), "REFRESH has waited for the snapshot")


def a_locked_table_waits_alone_for_its_publication(node: Node, shop: Shop, _: SlowLink) -> None:
    shop.sql("CREATE TABLE free (id INT PRIMARY KEY); CREATE TABLE locked (id INT PRIMARY KEY); INSERT INTO locked VALUES (7)")
    node.sql(f"CREATE SOURCE owner FROM {shop.url('postgres')} FOR TABLES (free); CREATE MATERIALIZED VIEW frees AS SELECT id FROM free;")
    node.sql("REFRESH MATERIALIZED VIEW frees;")

    with ThreadPoolExecutor() as pool, subprocess.Popen(shop.client(), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
        print("BEGIN; LOCK TABLE locked IN SHARE UPDATE EXCLUSIVE MODE; SELECT 'ready';", file=client.stdin, flush=True)
        must(client.stdout and "ready\n" in client.stdout, "the table was not locked")
        node.sql("ALTER SOURCE owner ADD TABLES (locked); CREATE MATERIALIZED VIEW lockeds AS SELECT id FROM locked;")
        node.problem("SHOW SOURCES;", "locked", "not published")
        shop.sql("INSERT INTO free VALUES (4242)")
        node.shows("SELECT id FROM frees;", "4242")
        refresh = pool.submit(node.headwater, "sql", "-e", "REFRESH MATERIALIZED VIEW lockeds; SELECT id + 7000 FROM lockeds;", codes=(0, 1))
        time.sleep(3)
    must("7007" in refresh.result() or "cannot catch up" in refresh.result(), f"REFRESH has passed over the table: {refresh.result()}")
    node.shows("SELECT id + 7000 FROM lockeds;", "7007")


def a_refresh_fails_while_a_table_is_stopped(node: Node, shop: Shop, _: SlowLink) -> None:
    shop.sql("ALTER TABLE free ADD body TEXT; ALTER TABLE free ALTER body SET STORAGE EXTERNAL; INSERT INTO free VALUES (1, repeat('x', 34000000))")
    node.problem("SHOW VIEWS;", "FREES", "STOPPED")
    node.refuses("REFRESH MATERIALIZED VIEW frees;", "cannot catch up")


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node, closing(SlowLink(shop.port)) as link:
        for step in [create_view, refresh_ends_although_the_source_always_lags, a_locked_table_waits_alone_for_its_publication,
                     a_refresh_fails_while_a_table_is_stopped, refresh_does_not_wait_for_another_table]:
            checks.check(step.__name__.replace("_", " "), step, node, shop, link)


class SecuredNode(Node):
    """Its commands use the settings in `credentials`, at first those of the administrator."""

    def __init__(self, directory: Path) -> None:
        super().__init__(directory)
        self.command.append("--secure")
        self.url, self.credentials = f"https://{self.id}", directory / "data/client.properties"

    def start(self) -> None:
        self.spawn(self.command)
        eventually(lambda: self.sql("SHOW VIEWS;"), WAIT_S, 0.5)

    def headwater(self, *words: str, codes: tuple[int, ...] = (0,)) -> str:
        return super().headwater(*words, "--command-config", str(self.credentials), codes=codes)

    def become_reader(self, topic: str) -> None:
        password, settings = self.directory / "password", self.directory / "ann.properties"
        password.write_text(PASSWORD)
        self.headwater("users", "create", "ann", "--password-file", str(password))
        self.headwater("acls", "create", "ann", "read", "--topic", topic)

        login = f'org.apache.kafka.common.security.scram.ScramLoginModule required username="ann" password="{PASSWORD}";'
        kept = [line for line in self.credentials.read_text().splitlines() if line.startswith(("security", "ssl"))]
        settings.write_text("\n".join([*kept, "sasl.mechanism=SCRAM-SHA-256", f"sasl.jaas.config={login}", ""]))
        self.credentials = settings


def a_reader_of_a_view_reads_its_own_writes(node: SecuredNode, shop: Shop) -> None:
    source = shop.statements()[0]
    shop.sql(node.advice(source))
    must_give(node, f"{source} {VIEW} CREATE MATERIALIZED VIEW hidden AS SELECT id FROM orders; {COUNT}", "0")

    node.become_reader("TOTALS")
    eventually(lambda: node.sql("SELECT n FROM totals;"), WAIT_S, 0.5)
    for count in range(1, 4):
        shop.sql(f"INSERT INTO orders VALUES ({count})")
        must_give(node, COUNT, str(count))
    node.refuses("REFRESH MATERIALIZED VIEW hidden;", "HIDDEN")


def a_source_whose_owner_is_denied_keeps_running(node: SecuredNode, shop: Shop) -> None:
    of_ann, of_administrator = node.credentials, node.directory / "data/client.properties"
    node.credentials = of_administrator
    node.headwater("kafka-acls", "--add", "--allow-principal", "User:ann", "--operation", "All", "--cluster", "--topic", "*")
    node.credentials = of_ann
    eventually(lambda: node.sql("ALTER SOURCE shop ADOPT;"), WAIT_S, 0.5)

    node.credentials = of_administrator
    node.headwater("kafka-acls", "--add", "--deny-principal", "User:ann", "--operation", "Write", "--topic", "shop.public.orders")
    node.problem("SHOW SOURCES;", "User:ann is denied WRITE", "The source keeps running.")
    shop.sql("INSERT INTO orders VALUES (4)")
    node.shows("SELECT 'rows: ' || count(*) FROM orders;", "rows: 4")


def run_secured(checks: Checks, work: Path) -> None:
    with Shop() as shop, SecuredNode(work) as node:
        checks.check("with authentication, a reader of only the view refreshes it", a_reader_of_a_view_reads_its_own_writes, node, shop)
        checks.check("a source whose owner is denied says so, and keeps running", a_source_whose_owner_is_denied_keeps_running, node, shop)
