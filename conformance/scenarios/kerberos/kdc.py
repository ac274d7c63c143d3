"""An MIT KDC for two realms, of which the first trusts the second. Nothing is looked up in DNS."""
import os
import subprocess
from pathlib import Path

from harness.paths import CACHE
from harness.ports import free_port
from harness.processes import Process
from harness.results import eventually, must

REALM = "HEADWATER.TEST"
OTHER_REALM = "OTHER.TEST"
PROGRAMS = CACHE / "kerberos/usr"
LIBRARIES = next(PROGRAMS.glob("lib/*-linux-gnu"))
ENVIRONMENT = {"LD_LIBRARY_PATH": str(LIBRARIES), "PATH": f"{PROGRAMS}/bin:{PROGRAMS}/sbin"}


class Kdc(Process):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder / "kdc.log")
        self.folder = folder
        # The KDC also needs the UDP port, which `free_port` holds on 127.0.0.1 as its reservation.
        self.address = f"127.0.0.88:{free_port()}"

        # Every process of the suite inherits these, so none reads the system's configuration.
        os.environ.update(
            KRB5_CONFIG=self.client_config(clock_skew_s=300), KRB5_KDC_PROFILE=self.server_config(), KRB5RCACHEDIR=str(folder),
            KRB5CCNAME=str(folder / "default.cache"), KRB5_CLIENT_KTNAME=str(folder / "absent.keytab"), SASL_PATH=str(LIBRARIES / "sasl2"),
        )
        for realm in (REALM, OTHER_REALM):
            self.run("kdb5_util", "-r", realm, "-P", "master-secret", "create", "-s")
            self.administer(f"addprinc -pw trust-secret krbtgt/{REALM}@{OTHER_REALM}", realm)

    def client_config(self, clock_skew_s: int) -> str:
        lines = [
            "[libdefaults]", f"default_realm = {REALM}", f"clockskew = {clock_skew_s}", "udp_preference_limit = 1",
            "dns_lookup_kdc = false", "dns_lookup_realm = false", "dns_uri_lookup = false", "dns_canonicalize_hostname = false",
            "rdns = false", 'qualify_shortname = ""',
            "[domain_realm]", f"localhost = {REALM}",
            "[realms]", *(f"{realm} = {{\nkdc = {self.address}\n}}" for realm in (REALM, OTHER_REALM)),
        ]
        return self.write(f"krb5-{clock_skew_s}.conf", lines)

    def server_config(self) -> str:
        lines = [
            "[kdcdefaults]", f"kdc_listen = {self.address}", f"kdc_tcp_listen = {self.address}",
            "[dbmodules]", f"db_module_dir = {LIBRARIES}/krb5/plugins/kdb",
            "[logging]", "default = STDERR",
            "[realms]",
        ]
        for realm in (REALM, OTHER_REALM):
            lines += [f"{realm} = {{", f"database_name = {self.folder}/{realm}", f"key_stash_file = {self.folder}/{realm}.stash", "}"]
        return self.write("kdc.conf", lines)

    def write(self, name: str, lines: list[str]) -> str:
        (self.folder / name).write_text("\n".join(lines) + "\n")
        return str(self.folder / name)

    def run(self, *command: str) -> None:
        done = subprocess.run(command, env=os.environ | ENVIRONMENT, capture_output=True, text=True, timeout=120, check=False)
        must(done.returncode == 0, f"{command}: {done.stderr}")

    def administer(self, command: str, realm: str = REALM) -> None:
        self.run("kadmin.local", "-r", realm, *command.split())

    def start(self) -> None:
        self.spawn(["krb5kdc", "-n", "-r", REALM, "-r", OTHER_REALM], ENVIRONMENT)
        eventually(lambda: self.kinit("alice"), 60)

    def keytab(self, name: str, realm: str = REALM) -> Path:
        """The keytab of a principal, which is created at its first use."""
        path = self.folder / f"{name.replace('/', '-')}@{realm}.keytab"
        if not path.exists():
            self.administer(f"addprinc -randkey +requires_preauth {name}", realm)
            self.administer(f"ktadd -k {path} {name}", realm)
        return path

    def kinit(self, name: str, lifetime_s: int = 3600) -> None:
        """Replaces the tickets in the default cache."""
        self.run("kinit", "-l", f"{lifetime_s}s", "-k", "-t", str(self.keytab(name)), name)
