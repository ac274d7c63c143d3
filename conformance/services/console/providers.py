"""The identity providers for single sign-on. Both have ann in the group /ops, bob in /ops and /interns, and an account named admin."""
import json
import os
import subprocess
import zipfile
from dataclasses import dataclass
from pathlib import Path

from harness.ports import free_port

KEYCLOAK_VERSION = "26.7.3"
SECRET = "s3cret+/:="
# Another site than the console's, so that the browser applies SameSite.
HOST = "127.0.0.2"


@dataclass
class Provider:
    command: list[str]
    issuer: str
    keys: str


def mock(_: Path, redirect_uri: str) -> Provider:
    issuer = f"http://{HOST}:{free_port()}"
    return Provider(["node", str(Path(__file__).with_name("provider.mjs")), issuer, redirect_uri, SECRET], issuer, f"{issuer}/keys")


def realm(redirect_uri: str) -> dict[str, object]:
    mappers = {"oidc-audience-mapper": {"included.client.audience": "headwater"},
               "oidc-group-membership-mapper": {"claim.name": "groups", "full.path": "true"}}
    client = {"clientId": "headwater", "secret": SECRET, "redirectUris": [redirect_uri], "attributes": {"pkce.code.challenge.method": "S256"},
              "protocolMappers": [{"name": kind, "protocol": "openid-connect", "protocolMapper": kind, "config": {**config, "access.token.claim": "true"}}
                                  for kind, config in mappers.items()]}
    users = [{"username": name, "firstName": name, "lastName": name, "email": f"{name}@example.test", "enabled": True, "groups": groups,
              "credentials": [{"type": "password", "value": name}]} for name, groups in {"ann": ["/ops"], "bob": ["/ops", "/interns"], "admin": []}.items()]
    return {"realm": "test", "enabled": True, "accessTokenLifespan": 30, "revokeRefreshToken": True, "clients": [client], "users": users,
            "groups": [{"name": "ops"}, {"name": "interns"}]}


def keycloak(work: Path, redirect_uri: str) -> Provider:
    archive = Path(os.environ["HEADWATER_CACHE"], f"keycloak-quarkus-dist-{KEYCLOAK_VERSION}.zip")
    if not archive.exists():
        subprocess.run(["mvn", "-q", "-B", "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy", f"-DoutputDirectory={archive.parent}",
                        f"-Dartifact=org.keycloak:keycloak-quarkus-dist:{KEYCLOAK_VERSION}:zip"], cwd=work, check=True)
    with zipfile.ZipFile(archive) as files:
        files.extractall(work)
    home = work / f"keycloak-{KEYCLOAK_VERSION}"
    (home / "data/import").mkdir(parents=True)
    (home / "data/import/test-realm.json").write_text(json.dumps(realm(redirect_uri)))
    port = free_port()
    issuer = f"http://{HOST}:{port}/realms/test"
    command = ["env", "JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1", "sh", str(home / "bin/kc.sh"), "start-dev", f"--http-host={HOST}", f"--http-port={port}",
               "--cache=local", "--import-realm"]
    return Provider(command, issuer, f"{issuer}/protocol/openid-connect/certs")
