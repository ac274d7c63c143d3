"""Tables in Azurite, Microsoft's emulator of Azure's storage, and in a stand-in for Google Cloud Storage.

Every client has explicit credentials and an endpoint on the loopback interface, so none asks for those of a cloud instance.
"""
import base64
import json
import subprocess
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, quote, unquote, urlsplit

from captured import FAST, oracle
from pyarrow import fs
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.io.pyarrow import PyArrowFile, PyArrowFileIO
from readers import ALL, must_match

from harness.databases import Database
from harness.results import Checks, eventually, must
from shop import WAIT_S, Node, Shop

ACCOUNT, KEY = "account", base64.b64encode(b"the key of a test account").decode()
AZURE_ROOT = f"abfss://files@{ACCOUNT}.dfs.core.windows.net/"
EMAIL = "sink@test.iam.gserviceaccount.com"
# The files of the lake, by their paths below the bucket.
Listing = Callable[[], list[str]]


class Azurite(Database):
    installed = "azurite-3.38.0"

    def command(self) -> list[str]:
        return [self.program("node_modules/.bin/azurite-blob"), "--blobHost", "127.0.0.1", "--blobPort", str(self.port), "--location", str(self.data),
                "--disableTelemetry", "--skipApiVersionCheck", "--silent"]

    def environment(self) -> dict[str, str]:
        return {"AZURITE_ACCOUNTS": f"{ACCOUNT}:{KEY}"}

    def ping(self) -> None:
        must("successfully listens" in self.said(), "Azurite has not started")

    def files(self) -> Any:
        return azure_files(f"127.0.0.1:{self.port}")


def azure_files(address: str) -> Any:
    return fs.AzureFileSystem(ACCOUNT, account_key=KEY, blob_storage_authority=address, dfs_storage_authority=address, blob_storage_scheme="http",
                              dfs_storage_scheme="http")


class AzuriteFiles(PyArrowFileIO):
    """Lets PyIceberg read Azurite with Arrow's client."""

    def new_input(self, location: str) -> PyArrowFile:
        must(location.startswith(AZURE_ROOT), f"the metadata names {location}")
        return PyArrowFile(location, f"files/{location.removeprefix(AZURE_ROOT)}", azure_files(self.properties["azurite"]))


class GoogleStandIn(BaseHTTPRequestHandler):
    """Not Google's service: the part of its XML API that the sink needs, on a directory. It does not check a token's signature."""

    protocol_version = "HTTP/1.1"
    root: Path

    def respond(self, status: int, body: bytes = b"", **headers: str) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": str(len(body)), "ETag": '"1"', "Last-Modified": formatdate(usegmt=True), **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body)

    def listing(self, bucket: Path, query: dict[str, list[str]]) -> bytes:
        """Returns two objects on each page."""
        keys = sorted(str(it.relative_to(bucket)) for it in bucket.rglob("*") if it.is_file())
        keys = [key for key in keys if key.startswith(query["prefix"][0]) and key > query.get("continuation-token", [""])[0]]
        page = "".join(f"<Contents><Key>{key}</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>" for key in keys[:2])
        token = f"<NextContinuationToken>{keys[1]}</NextContinuationToken>" if len(keys) > 2 else ""
        return f"<ListBucketResult>{page}{token}</ListBucketResult>".encode()

    def serve(self) -> None:
        url, body = urlsplit(self.path), self.rfile.read(int(self.headers.get("Content-Length", "0")))
        path, token = self.root / unquote(url.path).lstrip("/"), self.headers.get("Authorization", "").split(".")
        if len(token) != 3 or json.loads(base64.urlsafe_b64decode(token[1] + "=="))["iss"] != EMAIL:
            self.respond(401, b"<Error><Code>AuthenticationRequired</Code></Error>")
        elif self.command == "PUT":
            path.parent.mkdir(parents=True, exist_ok=True)
            (staged := self.root / f"staged-{threading.get_ident()}").write_bytes(body)
            staged.replace(path)
            self.respond(200)
        elif url.query:
            self.respond(200, self.listing(path, parse_qs(url.query)))
        elif not path.is_file():
            self.respond(404, b"<Error><Code>NoSuchKey</Code></Error>")
        elif self.command == "DELETE":
            path.unlink()
            self.respond(204)
        elif wanted := self.headers.get("Range", "").removeprefix("bytes="):
            (first, last), content = map(int, wanted.split("-")), path.read_bytes()
            self.respond(206, content[first:last + 1], Content_Range=f"bytes {wanted}/{len(content)}")
        else:
            self.respond(200, path.read_bytes())

    do_GET = do_PUT = do_DELETE = serve

    def log_message(self, *_: object, **__: object) -> None:
        pass


class StandInFiles(PyArrowFileIO):
    """Lets PyIceberg read the stand-in's directory."""

    def new_input(self, location: str) -> PyArrowFile:
        must(location.startswith("gs://"), f"the metadata names {location}")
        return super().new_input(f"file://{GoogleStandIn.root}/{location.removeprefix('gs://')}")


@contextmanager
def google_stand_in(root: Path) -> Iterator[str]:
    GoogleStandIn.root = root
    with ThreadingHTTPServer(("127.0.0.1", 0), GoogleStandIn) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def a_source_is_written_and_dropped(node: Node, shop: Shop, url: str, properties: dict[str, str], files: Listing) -> None:
    catalog = RestCatalog("lake", uri=f"{node.url}/iceberg", **properties)

    def must_follow(name: str) -> None:
        def compare() -> None:
            must(catalog.table_exists(f"shop.{name}"), f"there is no table {name}")
            table = catalog.load_table(f"shop.{name}")
            must_match("PyIceberg", table, table.scan().to_arrow().to_pylist(), list(oracle(shop, f"SELECT * FROM {name}")(ALL)))
        eventually(compare, WAIT_S, 0.5)

    node.sql(f"CREATE SINK lake FROM SOURCE shop INTO '{url}&{FAST}';")
    must_follow("customers")
    shop.sql("UPDATE customers SET name = name || '+' WHERE id = 2; DELETE FROM customers WHERE id = (SELECT max(id) FROM customers)")
    must_follow("customers")
    node.headwater("connectors", "verify", "lake_customers")

    # The sink of a new table gets the secret of the others.
    shop.sql("INSERT INTO orders (id) SELECT count(*) FROM orders")
    node.sql("ALTER SOURCE shop ADD TABLES (orders);")
    must_follow("orders")
    must(files(), "no file is listed")
    node.sql("DROP SINK lake DELETE TABLES; ALTER SOURCE shop DROP TABLES (orders) DELETE TOPICS;")
    must(not files(), f"these files remain: {files()}")


def in_azure(node: Node, shop: Shop) -> None:
    with Azurite() as azurite:
        address = f"127.0.0.1:{azurite.port}"
        azurite.files().create_dir("files")
        url = f"iceberg:abfss://files:{{}}@{ACCOUNT}.dfs.core.windows.net/lake?adls.endpoint=http://{address}/{ACCOUNT}"
        node.refuses(f"CREATE SINK lake FROM customers INTO '{url.format('b3RoZXI%3D')}';", "403")
        node.refuses(f"CREATE SINK lake FROM customers INTO '{url.format(quote(KEY)).replace('files', 'missing')}';", "ContainerNotFound")

        properties = {"py-io-impl": "clouds.AzuriteFiles", "azurite": address}
        a_source_is_written_and_dropped(node, shop, url.format(quote(KEY)), properties,
                                        lambda: [it.path for it in azurite.files().get_file_info(fs.FileSelector("files", recursive=True)) if it.is_file])
        must(KEY not in node.said(), "the log has the key")


def in_google(node: Node, shop: Shop) -> None:
    private_key = subprocess.check_output(["openssl", "genpkey", "-quiet", "-algorithm", "RSA"], text=True)
    root, key = node.directory / "google", node.directory / "key.json"
    key.write_text(json.dumps({"private_key": private_key, "private_key_id": "1", "client_email": EMAIL}))
    with google_stand_in(root) as host:
        node.refuses(f"CREATE SINK lake FROM customers INTO 'iceberg:gs://:token@bucket/lake?gcs.service.host={host}';", "401")
        url = f"iceberg:gs://:${{directory:{key.parent}:{key.name}}}@bucket/lake?gcs.service.host={host}"
        a_source_is_written_and_dropped(node, shop, url, {"py-io-impl": "clouds.StandInFiles"}, lambda: [str(it) for it in root.rglob("*") if it.is_file()])


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        node.sql(f"CREATE SOURCE shop FROM 'postgresql://postgres@127.0.0.1:{shop.port}/postgres' FOR TABLES (customers);")
        checks.check("clouds: a source is written to Azurite with a shared key", in_azure, node, shop)
        checks.check("clouds: a source is written to a stand-in for Google with a service account", in_google, node, shop)
