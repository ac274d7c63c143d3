#!/usr/bin/env python3
"""Writes the wheel and the npm packages of one Linux or macOS binary, and prints their names.

    language_packages.py BINARY VERSION MACHINE DIR NOTICES

NOTICES is a file with the output of notices.py.
For a macOS binary, MACOSX_DEPLOYMENT_TARGET must be the version for which it was built.
"""

import base64
import hashlib
import io
import json
import os
import re
import stat
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

HERE = Path(__file__).parent
SUMMARY = "A Kafka platform in one binary, with fixtures for tests"
LICENSE = (HERE.parent / "LICENSE").read_bytes()
NODE_CPUS = {"x86_64": "x64", "aarch64": "arm64"}
MACH_O_MAGIC = bytes.fromhex("cffaedfe")
COMPRESSION_LEVEL = int(os.environ.get("HEADWATER_COMPRESSION_LEVEL", "9"))


def mode_of(name: str) -> int:
    return 0o755 if Path(name).name in ("headwater", "cli.js") else 0o644


def glibc_minor(binary: Path) -> int:
    """The oldest glibc 2.N that can load the binary. With it in the tag, pip refuses the wheel on an older system."""
    versions = subprocess.check_output(["readelf", "--version-info", binary], text=True)
    oldest = 36 if "GLIBC_ABI_DT_RELR" in versions else 17
    return max([oldest, *map(int, re.findall(r"GLIBC_2\.(\d+)", versions))])


def is_for_macos(binary: Path) -> bool:
    with binary.open("rb") as file:
        return file.read(4) == MACH_O_MAGIC


def write_wheel(binary: Path, version: str, machine: str, directory: Path, notices: Path) -> str:
    name = f"headwater-{version}"
    system = f"macosx_{os.environ['MACOSX_DEPLOYMENT_TARGET'].replace('.', '_')}" if is_for_macos(binary) else f"manylinux_2_{glibc_minor(binary)}"
    tag = f"py3-none-{system}_{machine}"
    files = {f"headwater/{file.name}": file.read_bytes() for file in sorted((HERE / "python/headwater").iterdir()) if file.is_file()}
    files[f"{name}.data/scripts/headwater"] = binary.read_bytes()
    metadata = {
        "METADATA": f"Metadata-Version: 2.1\nName: headwater\nVersion: {version}\nSummary: {SUMMARY}\nLicense: Apache-2.0\nRequires-Python: >=3.9\n",
        "WHEEL": f"Wheel-Version: 1.0\nGenerator: headwater\nRoot-Is-Purelib: false\nTag: {tag}\n",
        "entry_points.txt": "[pytest11]\nheadwater = headwater.pytest_plugin\n",
        "LICENSE": LICENSE.decode(),
        notices.name: notices.read_text(encoding="utf-8"),
    }
    files.update({f"{name}.dist-info/{file}": text.encode() for file, text in metadata.items()})
    record = ""
    for path, content in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
        record += f"{path},sha256={digest},{len(content)}\n"
    files[f"{name}.dist-info/RECORD"] = f"{record}{name}.dist-info/RECORD,,\n".encode()
    wheel = directory / f"{name}-{tag}.whl"
    with zipfile.ZipFile(wheel, "w") as archive:
        for path, content in files.items():
            entry = zipfile.ZipInfo(path)
            entry.external_attr = (stat.S_IFREG | mode_of(path)) << 16
            archive.writestr(entry, content, zipfile.ZIP_DEFLATED, COMPRESSION_LEVEL)
    return wheel.name


def write_npm_package(name: str, version: str, fields: dict[str, object], files: dict[str, bytes], directory: Path) -> str:
    manifest = {"name": name, "version": version, "description": SUMMARY, "license": "Apache-2.0", **fields}
    package = directory / f"{name}-{version}.tgz"
    with tarfile.open(package, "w:gz", compresslevel=COMPRESSION_LEVEL) as archive:
        for path, content in {"package.json": json.dumps(manifest, indent=2).encode(), "LICENSE": LICENSE, **files}.items():
            entry = tarfile.TarInfo(f"package/{path}")
            entry.size = len(content)
            entry.mode = mode_of(path)
            archive.addfile(entry, io.BytesIO(content))
    return package.name


def main(binary: Path, version: str, machine: str, directory: Path, notices: Path) -> None:
    print(write_wheel(binary, version, machine, directory, notices))
    cpu = NODE_CPUS.get(machine, machine)
    system = "darwin" if is_for_macos(binary) else "linux"
    platform: dict[str, object] = {"os": [system], "cpu": [cpu], "preferUnplugged": True}
    if system == "linux":
        platform["libc"] = ["glibc"]
    files = {"bin/headwater": binary.read_bytes(), notices.name: notices.read_bytes()}
    print(write_npm_package(f"headwater-{system}-{cpu}", version, platform, files, directory))
    # The names are not published. npm would fetch optionalDependencies by name, possibly from another owner, but never optional peers.
    platforms = [f"headwater-{system}-{cpu}" for system in ("linux", "darwin") for cpu in NODE_CPUS.values()]
    launcher: dict[str, object] = {
        "main": "index.js",
        "types": "types.d.ts",
        "bin": {"headwater": "cli.js"},
        "engines": {"node": ">=18"},
        "peerDependencies": dict.fromkeys(platforms, version),
        "peerDependenciesMeta": {name: {"optional": True} for name in platforms},
    }
    sources = {name: (HERE / "npm" / name).read_bytes() for name in ("index.js", "cli.js", "types.d.ts")}
    print(write_npm_package("headwater", version, launcher, sources, directory))


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2], sys.argv[3], Path(sys.argv[4]), Path(sys.argv[5]))
