"""The port of a node of `headwater start --secure`, whose user `ann` may read one of two topics."""
import re
import socket
import struct
from contextlib import ExitStack, suppress
from pathlib import Path

import psycopg
from harness.paths import HEADWATER
from harness.ports import free_port
from harness.processes import Process
from harness.results import Checks, Failed, eventually, must
from servers import output

WAIT_S, MAX_CONNECTIONS = 120, 4


def state_of(connection: psycopg.Connection, query: str) -> str | None:
    try:
        connection.execute(query)
    except psycopg.Error as error:
        return str(error.sqlstate)
    return None


class Secured(Process):
    def __init__(self, directory: Path) -> None:
        directory.mkdir()
        super().__init__(directory / "node.log")
        self.data, self.bootstrap, self.port = directory / "data", f"localhost:{free_port()}", free_port()

    def start(self) -> None:
        settings = [f"sql.postgresql.listener={self.port}", f"sql.postgresql.max.connections={MAX_CONNECTIONS}", "sql.postgresql.max.idle.ms=5000",
                    "services.authentication.cache.ms=500", "audit.enable=true"]
        self.spawn([HEADWATER, "start", "--secure", "--data", str(self.data), "--listen", self.bootstrap, "--services", "0",
                    *(f"--override=headwater.{setting}" for setting in settings)])

        def ready() -> None:
            self.must_run()
            must("is ready" in self.said(), "the node is starting")
        eventually(ready, WAIT_S)
        must("psql" not in self.said(), "output that is no terminal has the psql command")

        for topic in ("open", "secret"):
            self.headwater("topics", "create", topic)
            self.headwater("produce", topic, stdin=f'{{"{topic}_column": 1}}\n')
        self.headwater("users", "create", "ann", "--password-file", "-", stdin="ann-secret")
        self.headwater("acls", "create", "ann", "read", "--topic", "open")

    def headwater(self, *words: str, stdin: str = "") -> str:
        return output(HEADWATER, *words, "--server", self.bootstrap, stdin=stdin)

    def connect(self, user: str, password: str) -> psycopg.Connection:
        def attempt() -> psycopg.Connection:
            try:
                return psycopg.connect(host="localhost", hostaddr="127.0.0.1", port=self.port, user=user, password=password, autocommit=True,
                                       sslmode="verify-full", sslrootcert=str(self.data / "authority.pem"))
            except psycopg.OperationalError as error:
                # An earlier session may still be closing.
                must("Too many" not in str(error), str(error))
                raise
        return eventually(attempt, WAIT_S)

    def admin(self) -> psycopg.Connection:
        return self.connect("admin", re.findall(r'password\\?="([^"]+)"', (self.data / "client.properties").read_text())[0])

    def ann(self) -> psycopg.Connection:
        return self.connect("ann", "ann-secret")

    def must_audit(self, *parts: str) -> None:
        def look() -> None:
            events = self.headwater("consume", "__headwater_audit", "--from-beginning").splitlines()
            must(any(all(part in event for part in parts) for event in events), f"no audit event has {parts}")
        eventually(look, WAIT_S, 1)


def authenticates(node: Secured) -> None:
    with node.ann() as ann:
        must(ann.execute("SELECT current_user").fetchall() == [("ann",)] and ann.pgconn.ssl_in_use, "ann is not herself, or has no TLS")
    try:
        node.connect("ann", "wrong").close()
    except psycopg.OperationalError as error:
        must("invalid user name or password" in str(error), str(error))
    else:
        raise AssertionError("a wrong password is accepted")
    node.must_audit("User:ann", "Authenticate", "invalid user name or password")


def authorizes(node: Secured) -> None:
    columns = "SELECT table_name, column_name FROM information_schema.columns WHERE table_schema IN ('public', 'topics') AND column_name ~ '_column' ORDER BY 1"
    with node.admin() as admin, node.ann() as ann:
        admin.execute("CREATE STREAM hidden (secret_column INT) WITH (KAFKA_TOPIC = 'secret', VALUE_FORMAT = 'JSON')")
        must(admin.execute(columns).fetchall() == [("hidden", "secret_column"), ("open", "open_column")], "the administrator lacks a column")
        must(ann.execute(columns).fetchall() == [("open", "open_column")], "ann has other columns than those of her topic")
        must(ann.execute("SELECT to_regclass('hidden'), to_regclass('secret')").fetchall() == [(None, None)], "ann finds a hidden relation")
        must(ann.execute("SELECT open_column FROM public.open").fetchall() == [(1,)], "ann cannot read her topic")

        states = [state_of(ann, query) for query in ("SELECT * FROM hidden", "COPY hidden TO STDOUT", "DROP STREAM hidden", "SELECT * FROM secret")]
        must(states == ["42501", "42501", "42501", "42P01"], f"the states are {states}")
    node.must_audit("User:admin", "CREATE", "STREAM HIDDEN")
    node.must_audit("User:ann", "Statement", "on topic secret")


def grants(node: Secured) -> None:
    rights = ("SELECT has_table_privilege(oid, 'select'), relacl::text, reltuples, (SELECT array_agg(grantee::text) FROM "
              "information_schema.role_table_grants WHERE table_name = relname) FROM pg_class WHERE relname = 'counts'")
    users = "SELECT DISTINCT usename FROM pg_stat_activity ORDER BY 1"
    with node.admin() as admin, node.ann() as ann:
        admin.execute("CREATE MATERIALIZED VIEW counts AS SELECT secret_column AS n, 'ann' AS reader FROM hidden")
        admin.execute("GRANT SELECT ON counts TO ann, bob")
        for prepare in (False, True, True):
            rows = ann.execute("SELECT n FROM counts WHERE reader = current_user AND n = %s", [1], prepare=prepare).fetchall()
            must(rows == [(1,)], f"ann reads {rows}")

        found = [connection.execute(query).fetchall() for query in (rights, users) for connection in (admin, ann)]
        must(found == [[(True, "{ann=r/admin,bob=r/admin}", 1, ["ann", "bob"])], [(True, "{ann=r/headwater}", 1, ["ann"])],
                       [("admin",), ("ann",)], [("ann",)]], f"the catalogs have {found}")
        must(state_of(ann, "GRANT SELECT ON hidden TO ann") == state_of(ann, "SELECT * FROM hidden") == "42501", "ann reaches the view's input")

        admin.execute("REVOKE SELECT ON counts FROM ann")
        must(state_of(ann, "SELECT n FROM counts") == "42501" and not ann.execute(rights).fetchall(), "ann keeps the view")

        create = "CREATE MATERIALIZED VIEW counts AS SELECT secret_column AS n FROM hidden"
        admin.execute(f"BEGIN; GRANT SELECT ON counts TO ann; DROP MATERIALIZED VIEW counts; {create}; COMMIT")
        admin.execute("BEGIN; GRANT SELECT ON counts TO ann; ROLLBACK")
        must(state_of(ann, "SELECT n FROM counts") == "42501", "a grant has reached a later view, or has survived a rollback")
        admin.execute(f"BEGIN; DROP MATERIALIZED VIEW counts; {create}; GRANT SELECT ON counts TO ann; COMMIT")
        admin.execute("ALTER MATERIALIZED VIEW counts RENAME TO renamed; CREATE VIEW plain AS SELECT n FROM renamed")
        must(ann.execute("SELECT * FROM renamed, plain").fetchall() == [(1, 1)], "a renamed view has lost its grant")
        admin.execute("DROP MATERIALIZED VIEW renamed CASCADE")
    node.must_audit("User:admin", "GRANT", "SELECT ON COUNTS FOR User:ann, User:bob")
    eventually(lambda: must("sql:" not in node.headwater("acls", "list"), "a grant has outlived its view"), WAIT_S)


def frame(kind: bytes, body: bytes) -> bytes:
    return kind + struct.pack("!i", len(body) + 4) + body


def limits(node: Secured) -> None:
    startup = frame(b"", struct.pack("!i", 3 << 16) + b"user\0ann\0\0")
    for sent in (startup + b"p\x7f\xff\xff\xff", startup + frame(b"p", b"ann-secret\0") + b"Q\x00\x10\x00\x01"):
        with socket.create_connection(("127.0.0.1", node.port), WAIT_S) as raw:
            raw.sendall(sent)
            raw.shutdown(socket.SHUT_WR)
            must(b"C54000\0" in raw.makefile("rb").read(), "a length above the limit is not refused")

    with ExitStack() as stack:
        sessions = [stack.enter_context(node.ann()) for _ in range(MAX_CONNECTIONS)]
        with socket.create_connection(("127.0.0.1", node.port), WAIT_S) as raw:
            raw.sendall(startup + frame(b"p", b"ann-secret\0"))
            must(b"C53300\0" in raw.makefile("rb").read(), "a connection above the limit is not refused")

        results = [sessions[0].pgconn.prepare(f"s{number}".encode(), b"SELECT 1") for number in range(1001)]
        must([result.error_field(ord("C")) for result in results[-2:]] == [None, b"54000"], "prepared statements have another limit")
        states = [state_of(sessions[1], f"DECLARE c{number} CURSOR WITH HOLD FOR SELECT 1") for number in range(65)]
        must(states[-2:] == [None, "54000"], "cursors have another limit")

        idle = sessions[2]
        idle.execute("DECLARE large CURSOR WITH HOLD FOR SELECT n FROM generate_series(1, 100000) n")
        with socket.socket(fileno=socket.dup(idle.fileno())) as raw:
            raw.settimeout(WAIT_S)
            raw.recv(1, socket.MSG_PEEK)
        must(state_of(idle, "SELECT 1") is not None and idle.closed, "an idle session keeps its cursor")
        must(state_of(sessions[3], "SELECT 1") is None, "an idle session without a cursor has ended")


def revokes(node: Secured) -> None:
    with node.admin() as admin, node.ann() as ann:
        admin.execute("CREATE STREAM declared (open_column INT) WITH (KAFKA_TOPIC = 'open', VALUE_FORMAT = 'JSON')")
        must(state_of(ann, "SELECT * FROM declared") is None, "ann cannot read the stream")
        node.headwater("acls", "delete", "ann", "read", "--topic", "open")
        eventually(lambda: must(state_of(ann, "SELECT * FROM declared") == "42501", "ann still reads the stream"), WAIT_S)

        node.headwater("users", "delete", "ann")
        eventually(lambda: must(state_of(ann, "SELECT 1") and ann.closed, "ann's session continues"), WAIT_S)


def run(checks: Checks, directory: Path) -> None:
    node = Secured(directory)
    try:
        checks.check("safety: a secured node starts", node.start)
        for name, check in {"TLS and passwords": authenticates, "ACLs and catalogs": authorizes, "grants": grants, "limits": limits,
                            "revocation": revokes}.items():
            with suppress(Failed):
                checks.check(f"safety: {name}", check, node)
    finally:
        node.close()
