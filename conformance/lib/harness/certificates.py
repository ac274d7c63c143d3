"""A CA and one certificate for an address, which a test's server and its client both use."""
import subprocess
from pathlib import Path
from typing import NamedTuple


class Certificates(NamedTuple):
    ca: Path
    # The certificate and its private key.
    identity: Path


def create(directory: Path, address: str = "127.0.0.1") -> Certificates:
    def new(name: str, *options: str) -> Path:
        path = directory / f"{name}.pem"
        command = ["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-subj", f"/CN={name}"]
        subprocess.run([*command, "-keyout", f"{path}.key", "-out", str(path), *options], capture_output=True, check=True)
        return path
    ca = new("ca")
    identity = new("identity", "-CA", str(ca), "-CAkey", f"{ca}.key", "-addext", f"subjectAltName=IP:{address}", "-addext", "basicConstraints=CA:FALSE")
    identity.write_text(identity.read_text() + Path(f"{identity}.key").read_text())
    return Certificates(ca, identity)
