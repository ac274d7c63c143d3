"""PostgreSQL and MariaDB with URLs, TLS and password users."""
import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

from harness.databases import MariaDB, PostgreSQL

# It needs percent-encoding in a URL.
PASSWORD = "s3cr3t/@+x"


def make_certificates(directory: Path) -> None:
    """The CAs `ca` and `other`, and certificates of `ca` for the server `localhost` and the client `certified`."""
    def issue(name: str, subject: str, *options: str) -> None:
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj", f"/CN={subject}",
                        "-keyout", f"{name}.key", "-out", f"{name}.pem", *options], cwd=directory, check=True, capture_output=True)
    issue("ca", "ca")
    issue("other", "other")
    signed = ("-CA", "ca.pem", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE")
    issue("server", "localhost", *signed, "-addext", "subjectAltName=DNS:localhost")
    issue("client", "certified", *signed)
    subprocess.run(["openssl", "pkcs8", "-topk8", "-nocrypt", "-in", "client.key", "-outform", "DER", "-out", "client.pk8"], cwd=directory, check=True)


class Postgres(PostgreSQL):
    """The user `secure` needs TLS and a password, and `certified` also a certificate."""

    def __init__(self, certificates: Path) -> None:
        super().__init__()
        self.certificates = certificates
        self.url = f"jdbc:postgresql://127.0.0.1:{self.port}/postgres?user=postgres&sslmode=disable"

    def initialize(self) -> None:
        super().initialize()
        for name in ("server.pem", "server.key", "ca.pem"):
            os.chown(shutil.copy(self.certificates / name, self.data), self.data.stat().st_uid, -1)
        with open(self.data / "postgresql.conf", "a") as settings:
            settings.write("ssl = on\nssl_cert_file = 'server.pem'\nssl_key_file = 'server.key'\nssl_ca_file = 'ca.pem'\ntimezone = 'Asia/Tokyo'\n")
        (self.data / "pg_hba.conf").write_text("host all postgres 127.0.0.1/32 trust\nhostssl all secure 127.0.0.1/32 scram-sha-256\n"
                                               "hostssl all certified 127.0.0.1/32 scram-sha-256 clientcert=verify-full\n")

    def create_users(self) -> None:
        self.sql(f"CREATE USER secure PASSWORD '{PASSWORD}'; CREATE USER certified PASSWORD '{PASSWORD}'")

    def kill(self) -> None:
        """Kills the sessions too, as a crash of the machine would."""
        # A running server would replace the killed processes, and the new ones would keep its shared memory.
        self.signal(signal.SIGSTOP)
        for child in Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text().split():
            subprocess.run(["kill", "-KILL", child], check=False, capture_output=True)
        super().kill()

    def start(self) -> None:
        """A session of the killed server may still hold its shared memory, and then the new one exits."""
        deadline = time.monotonic() + 60
        while True:
            try:
                return super().start()
            except RuntimeError:
                if time.monotonic() > deadline:
                    raise


class Maria(MariaDB):
    """With the same users as `Postgres`."""

    def __init__(self, certificates: Path) -> None:
        super().__init__()
        self.certificates = certificates
        self.url = f"jdbc:mysql://127.0.0.1:{self.port}/test?user=root&useSSL=false"

    def command(self) -> list[str]:
        files = {"cert": "server.pem", "key": "server.key", "ca": "ca.pem"}
        return [*super().command(), "--default-time-zone=+09:00", *(f"--ssl-{option}={self.certificates / name}" for option, name in files.items())]

    def create_users(self) -> None:
        for user, requirement in (("secure", "SSL"), ("certified", "X509")):
            self.sql(f"CREATE USER {user}@localhost IDENTIFIED BY '{PASSWORD}' REQUIRE {requirement}; GRANT ALL ON test.* TO {user}@localhost")


Server = Postgres | Maria
