"""Signs in with each recipe of docs/secure/sign-on.md, against mocks of Entra ID, Okta and Google.

The mocks follow the providers' documentation, and have not been compared with the real services. They use HTTPS with a private CA.
"""
import base64
import json
import re
import secrets
import ssl
import subprocess
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlencode, urlsplit

from harness import certificates
from harness.paths import HEADWATER
from harness.ports import free_port
from harness.processes import Process
from harness.results import eventually, must

MANUAL = Path(__file__).parents[3] / "docs/secure/sign-on.md"
CLIENT = "headwater"
GRAPH = "00000003-0000-0000-c000-000000000000"
TOKEN_SECONDS = 3600

Claims = dict[str, Any]


@dataclass
class Issued:
    """What a provider issues for one authorization request, apart from the claims that all providers set."""
    identity: Claims
    # None stands for an opaque access token.
    access: Claims | None
    has_refresh_token: bool


def entra(user: str, request: dict[str, str]) -> Issued:
    """Without the scope of an API, the access token is for Microsoft Graph."""
    identity = {"sub": "pairwise", "oid": user, "preferred_username": f"{user}@example.test", "groups": ["ops"]}
    return Issued(identity, {"sub": "other", "oid": user, "aud": GRAPH}, "offline_access" in request["scope"])


def okta(user: str, request: dict[str, str]) -> Issued:
    """A custom authorization server with a groups claim in its access tokens."""
    return Issued({"sub": "00u1"}, {"sub": user, "aud": "api://default", "groups": ["ops"]}, "offline_access" in request["scope"])


def google(user: str, request: dict[str, str]) -> Issued:
    must("offline_access" not in request["scope"], "invalid_scope")
    is_offline = request.get("access_type") == "offline" and request.get("prompt") == "consent"
    return Issued({"sub": "1076", "email": user, "email_verified": user != "unverified"}, None, is_offline)


def url64(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Mock(ThreadingHTTPServer):
    def __init__(self, work: Path, issue: Callable[[str, dict[str, str]], Issued]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.certificates = certificates.create(work)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificates.identity)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.origin = f"https://127.0.0.1:{self.server_port}"
        self.issuer = self.origin
        self.issue = issue
        self.grants: dict[str, tuple[Issued, str]] = {}
        self.is_down = False
        self.key = work / "signing.pem"
        self.key.write_bytes(self.openssl("genpkey", "-algorithm", "RSA"))
        # The modulus stands before the exponent, at the end of the public key.
        public = self.openssl("pkey", "-in", str(self.key), "-pubout", "-outform", "DER")
        self.keys = {"keys": [{"kty": "RSA", "kid": "1", "use": "sig", "n": url64(public[-261:-5]), "e": url64(public[-3:])}]}

    @staticmethod
    def openssl(*words: str, given: bytes = b"") -> bytes:
        return subprocess.run(["openssl", *words], input=given, capture_output=True, check=True).stdout

    def jwt(self, claims: Claims) -> str:
        now = int(time.time())
        parts = ({"alg": "RS256", "kid": "1"}, {"iss": self.issuer, "aud": CLIENT, "iat": now, "exp": now + TOKEN_SECONDS} | claims)
        text = ".".join(url64(json.dumps(part).encode()) for part in parts)
        return f"{text}.{url64(self.openssl('dgst', '-sha256', '-sign', str(self.key), given=text.encode()))}"


class Handler(BaseHTTPRequestHandler):
    server: Mock

    def do_GET(self) -> None:
        origin = self.server.origin
        discovery = {"issuer": self.server.issuer, "authorization_endpoint": f"{origin}/authorize", "token_endpoint": f"{origin}/token",
                     "jwks_uri": f"{origin}/keys"}
        self.respond(discovery if self.path.endswith("/.well-known/openid-configuration") else self.server.keys)

    def do_POST(self) -> None:
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        issued, nonce = self.server.grants.pop(form["code"])
        access = self.server.jwt(issued.access) if issued.access else secrets.token_hex()
        refresh = {"refresh_token": secrets.token_hex()} if issued.has_refresh_token else {}
        self.respond({"id_token": self.server.jwt(issued.identity | {"nonce": nonce}), "access_token": access, "token_type": "Bearer"} | refresh)

    def respond(self, body: object) -> None:
        text = json.dumps(body).encode()
        self.send_response(503 if self.server.is_down else 200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, format: str, *args: Any) -> None:
        pass


class NoRedirect(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *_: Any) -> None:
        return None


class Node:
    """A secured node with the settings of a recipe. Every URL in them is replaced by one of the mock."""

    def __init__(self, work: Path, mock: Mock, heading: str) -> None:
        recipe = MANUAL.read_text().split(f"### {heading}\n")[1].split("```")[1].splitlines()[1:]
        self.settings = dict(re.sub(r"https://[^/]+", mock.origin, line).split("=", 1) for line in recipe)
        mock.issuer = self.settings["headwater.services.oidc.issuer.url"]
        self.mock = mock
        self.data = work / "data"
        self.address = f"127.0.0.1:{free_port()}"
        self.broker = f"127.0.0.1:{free_port()}"
        self.process = Process(work / "node.log")
        own = {"console.url": f"https://{self.address}", "client.id": CLIENT, "client.secret": "s3cret", "ca.location": str(mock.certificates.ca)}
        self.settings |= {f"headwater.services.oidc.{name}": value for name, value in own.items()}

    def start(self) -> None:
        if not self.process.ended():
            self.process.stop()
        self.process.log.unlink(missing_ok=True)
        self.process.spawn([HEADWATER, "start", "--secure", "--data", str(self.data), "--listen", self.broker, "--services", self.address,
                            *(f"--override={name}={value}" for name, value in self.settings.items())])
        eventually(lambda: must("is ready" in self.process.said(), f"the node is not ready: {self.process.said()[-500:]}"), 60)

    def add_password_user(self, name: str) -> None:
        subprocess.run([HEADWATER, "kafka-configs", "--bootstrap-server", self.broker, "--command-config", str(self.data / "client.properties"), "--alter",
                        "--user", name, "--add-config", "SCRAM-SHA-256=[password=s3cret]"], check=True, capture_output=True)

    def sign_in(self, user: str) -> tuple[Claims, Issued]:
        """Does what a browser does. Returns the console's session, and what the provider has issued."""
        context = ssl.create_default_context(cafile=self.data / "authority.pem")
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context), NoRedirect,
                                              urllib.request.HTTPCookieProcessor())

        def follow(path: str) -> str:
            try:
                browser.open(f"https://{self.address}{path}", timeout=60).close()
            except urllib.error.HTTPError as redirect:
                return str(redirect.headers["Location"])
            raise AssertionError(f"{path} did not redirect")

        request = dict(parse_qsl(urlsplit(follow("/api/session/oidc")).query))
        must("state" in request, "the console did not redirect to the provider")
        issued, code = self.mock.issue(user, request), secrets.token_hex()
        self.mock.grants[code] = issued, request["nonce"]
        follow(f"/api/session/oidc/callback?{urlencode({'code': code, 'state': request['state']})}")
        with browser.open(f"https://{self.address}/api/session", timeout=60) as response:
            return json.load(response), issued

    def accepts(self, user: str, groups: list[str]) -> None:
        session, issued = self.sign_in(user)
        must(session["user"] == user and session["groups"] == groups, f"{user}: {session}")
        must(issued.has_refresh_token, "the recipe does not ask for a refresh token")

    def refuses(self, user: str, reason: str) -> None:
        session, _ = self.sign_in(user)
        must(session["user"] is None and reason in session["sign_on_failure"] + self.process.said(), f"{user}: {session}")


@contextmanager
def node_with(work: Path, heading: str, issue: Callable[[str, dict[str, str]], Issued]) -> Iterator[Node]:
    work = work / f"recipe-{issue.__name__}"
    work.mkdir()
    with Mock(work, issue) as mock:
        threading.Thread(target=mock.serve_forever, daemon=True).start()
        node = Node(work, mock, heading)
        try:
            yield node
        finally:
            node.process.close()
            mock.shutdown()


def check_entra(work: Path) -> None:
    """The recipe for Entra ID works, and without oidc.token the refusal suggests it"""
    with node_with(work, "Entra ID", entra) as node:
        token = node.settings.pop("headwater.services.oidc.token")
        node.start()
        node.refuses("ann", "oidc.token=id")

        node.settings["headwater.services.oidc.token"] = token
        node.start()
        node.accepts("ann", ["ops"])


def check_okta(work: Path) -> None:
    """The recipe for Okta works after an outage during the node's start, and no account gets the name of a password user"""
    with node_with(work, "Okta", okta) as node:
        node.mock.is_down = True
        node.start()
        node.add_password_user("billing")

        node.mock.is_down = False
        eventually(lambda: node.accepts("ann", ["ops"]), 60)
        node.refuses("billing", "reserve.password.users")


def check_google(work: Path) -> None:
    """The recipe for Google works, and an unverified address is refused"""
    with node_with(work, "Google", google) as node:
        node.start()
        node.accepts("ann@example.test", [])
        node.refuses("unverified", "has not verified")


CHECKS = [check_entra, check_okta, check_google]
