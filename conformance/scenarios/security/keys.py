"""Certificates, and keys that sign tokens; openssl does the work."""
import base64
import subprocess
from pathlib import Path

CURVES = {"P-256": 32, "P-384": 48}


def openssl(folder: Path, words: str, given: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *words.split()], cwd=folder, input=given, capture_output=True, check=True).stdout


def url64(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def make_certificates(folder: Path) -> None:
    """ca.pem, and NAME.pem with key and certificate: of the node, and a right, a wrong and an expired one of a client."""
    new = "req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    for name in ("ca", "other"):
        openssl(folder, f"{new} -x509 -days 2 -subj /CN=authority -addext keyUsage=keyCertSign -keyout {name}.key -out {name}.pem")
    (folder / "extensions").write_text("subjectAltName=DNS:localhost,IP:127.0.0.1\nbasicConstraints=CA:FALSE\n")
    for name, authority, days in (("node", "ca", 2), ("right", "ca", 2), ("wrong", "other", 2), ("expired", "ca", 0)):
        request = openssl(folder, f"{new} -subj /CN={name} -keyout {name}.key")
        signed = openssl(folder, f"x509 -req -days {days} -CA {authority}.pem -CAkey {authority}.key -extfile extensions", request)
        (folder / f"{name}.pem").write_bytes((folder / f"{name}.key").read_bytes() + signed)


class Key:
    """A private key of a kind: RSA, Ed25519 or a curve. `public` is its JWK."""

    def __init__(self, folder: Path, name: str, kind: str) -> None:
        self.folder, self.file, self.width = folder, f"{name}.signing", CURVES.get(kind, 0)
        algorithm = f"EC -pkeyopt ec_paramgen_curve:{kind}" if self.width else kind
        openssl(folder, f"genpkey -algorithm {algorithm} -out {self.file}")
        # The numbers stand at the end of the public key; behind the modulus there is the exponent.
        der = openssl(folder, f"pkey -in {self.file} -pubout -outform DER")
        if kind == "RSA":
            numbers = {"kty": "RSA", "n": url64(der[-261:-5]), "e": url64(der[-3:])}
        elif self.width:
            numbers = {"kty": "EC", "crv": kind, "x": url64(der[-2 * self.width:-self.width]), "y": url64(der[-self.width:])}
        else:
            numbers = {"kty": "OKP", "crv": kind, "x": url64(der[-32:])}
        self.public = {"kid": name, "use": "sig"} | numbers

    def sign(self, algorithm: str, text: bytes) -> bytes:
        if algorithm == "EdDSA":
            (self.folder / "signed").write_bytes(text)
            return openssl(self.folder, f"pkeyutl -sign -inkey {self.file} -rawin -in signed")
        padding = "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest" if algorithm.startswith("PS") else ""
        signature = openssl(self.folder, f"dgst -sha{algorithm[2:]} -sign {self.file} {padding}", text)
        if not self.width:
            return signature
        # A sequence of two integers becomes the two, side by side.
        end = 4 + signature[3]
        return b"".join(number.lstrip(b"\0").rjust(self.width, b"\0") for number in (signature[4:end], signature[end + 2:]))
