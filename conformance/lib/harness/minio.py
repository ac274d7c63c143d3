"""MinIO, an S3 server, with static credentials on the loopback interface."""
import contextlib
import hashlib
import hmac
import http.client
import time
import urllib.parse
from xml.etree import ElementTree

from harness.databases import Database
from harness.results import must

KEY_ID, SECRET, REGION = "test", "testtest", "us-east-1"


class MinIO(Database):
    installed = "minio"

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port}"

    def command(self) -> list[str]:
        return [self.program("bin/minio"), "--certs-dir", str(self.directory / "certs"), "server", "--address", f"127.0.0.1:{self.port}", str(self.data)]

    def environment(self) -> dict[str, str]:
        return {"MINIO_ROOT_USER": KEY_ID, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_UPDATE": "off", "MINIO_BROWSER": "off"}

    def ping(self) -> None:
        self.request("GET", "")

    def request(self, method: str, path: str) -> bytes:
        """Sends a request without query and body, signed with Signature Version 4."""
        path, now, empty = "/" + urllib.parse.quote(path), time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256().hexdigest()
        headers = {"host": f"127.0.0.1:{self.port}", "x-amz-content-sha256": empty, "x-amz-date": now}
        names, scope = ";".join(headers), f"{now[:8]}/{REGION}/s3/aws4_request"
        canonical = "\n".join([method, path, "", *(f"{name}:{value}" for name, value in headers.items()), "", names, empty])
        signature = f"AWS4{SECRET}".encode()
        for part in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"]:
            signature = hmac.digest(signature, part.encode(), "sha256")
        headers["authorization"] = f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{scope}, SignedHeaders={names}, Signature={signature.hex()}"
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request(method, path, headers=headers)
            response = connection.getresponse()
            body = response.read()
        must(response.status < 300, f"{method} {path}: {response.status} {body!r}")
        return body

    def objects(self, bucket: str) -> dict[str, str]:
        """The keys and ETags of the first 1,000 objects."""
        listing = ElementTree.fromstring(self.request("GET", bucket))
        return {it.findtext("{*}Key", ""): it.findtext("{*}ETag", "") for it in listing.iterfind("{*}Contents")}

    def open_uploads(self) -> int:
        """Counts multipart uploads on the disk, because MinIO lists them reliably only for a known key."""
        return len(list(self.data.glob(".minio.sys/multipart/*/*/xl.meta")))
