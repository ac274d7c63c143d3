#!/usr/bin/env python3
"""Records the public Rust API of the checked-out version as a module of this crate's test. See ../README.md."""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
from collections import Counter, defaultdict
from dataclasses import dataclass
from pathlib import Path

from checks import PROBE, Checks, through_aliases
from public_api import EXEMPT_ITEMS, PUBLIC_CRATES, Json, PublicApi, display
from repeats import remove_repeats

PACKAGE = "headwater-released-api"
CRATE = Path(__file__).resolve().parent.parent
CARGO_CHECK = ["cargo", "check", "--package", PACKAGE, "--test", "it", "--message-format", "short", "--color", "never"]


@dataclass
class Line:
    text: str
    # The path of the item that the line checks. It is empty for imports and comments.
    item: str = ""


class Fixture:
    """The checks of one release: a module with a file for each crate that defines public items."""

    def __init__(self, api: PublicApi, version: str, directory: Path) -> None:
        self.version = version
        self.directory = directory
        self.not_recorded: set[str] = set()
        self.files: dict[str, list[Line]] = defaultdict(lambda: [self.header(), Line(""), Line("use super::*;")])
        self.add_checks(api)

        root = ["#![allow(warnings, unused, clippy::all, clippy::pedantic)]", ""]
        root += [f"mod {name};" for name in self.files]
        root += ["", *api.imports(), ""]
        root += [f"fn {trait.lower()}(_: impl {trait}) {{}}" for trait in ("Send", "Sync", "Unpin")]
        self.files["mod"] = [self.header(), *map(Line, root)]

    def header(self) -> Line:
        return Line(f"//! The public API of release {self.version}. Written by `api_codegen.py`; do not edit.")

    def add_checks(self, api: PublicApi) -> None:
        names: dict[str, Counter[str]] = defaultdict(Counter)
        for definition in sorted(api.items):
            if definition[-1] == "module":
                continue
            if definition in EXEMPT_ITEMS or definition not in api.paths:
                self.not_recorded.add(f"{display(definition)}: {EXEMPT_ITEMS.get(definition, 'it has no public path')}")
                continue

            path = api.paths[definition]
            file = definition[0].removeprefix("headwater_")
            self.files[file] += [Line(""), Line(f"// {path}")]
            try:
                for check in Checks(definition, api, names[file]).lines():
                    self.files[file] += [Line(text.replace("& ", "&"), path) for text in through_aliases(check)]
            except NotImplementedError as reason:
                self.not_recorded.add(f"{path}: {reason}")

    def write(self) -> None:
        for name, lines in self.files.items():
            (self.directory / f"{name}.rs").write_text("".join(line.text.removesuffix(PROBE) + "\n" for line in lines), encoding="utf-8")
        (self.directory / "not_recorded.txt").write_text("".join(line + "\n" for line in sorted(self.not_recorded)), encoding="utf-8")

    def compile(self, command: list[str]) -> None:
        """Writes the files, and removes the checks that the compiler rejects until the rest compiles."""
        while True:
            self.write()
            result = subprocess.run(command, cwd=CRATE, capture_output=True, text=True, check=False)
            if result.returncode == 0:
                return

            errors = re.findall(rf"{self.directory.name}/(\w+)\.rs:(\d+):\d+: error\S* (.*)", result.stderr)
            rejected = {(file, int(number) - 1): message for file, number, message in reversed(errors)}
            if not rejected or not all(self.files[file][index].item for file, index in rejected):
                sys.exit(result.stderr)

            for (file, index), message in sorted(rejected.items(), reverse=True):
                line = self.files[file].pop(index)
                lacks_auto_trait = line.text.endswith(PROBE) and re.search("between threads safely|be unpinned", message)
                if not lacks_auto_trait:
                    function = re.match(r"(?:const )?fn (\w+)", line.text)
                    self.not_recorded.add(f"{line.item} ({function[1] if function else 'implementation'}): {message.split(': ')[0]}")


def run_rustdoc(package: Json, metadata: Json) -> list[Path]:
    """Describes the workspace crates that the package depends on, and returns the JSON files."""
    names = sorted(dependency["name"] for dependency in package["dependencies"] if "path" in dependency)
    files = [Path(metadata["target_directory"], "doc", f"{name.replace('-', '_')}.json") for name in names]

    # `--all-features` would also enable the test hooks of the internal crates.
    public = [member for member in metadata["packages"] if member["name"].replace("-", "_") in PUBLIC_CRATES]
    features = sorted({feature for member in public for feature in member["features"]})

    # Cargo skips a crate whose HTML is up to date, which would leave an old description in place.
    for file in files:
        file.unlink(missing_ok=True)
        (file.with_suffix("") / "index.html").unlink(missing_ok=True)

    command = ["cargo", "doc", "--no-deps", "--lib", "--features", ",".join(features), *(f"--package={name}" for name in names)]
    subprocess.run(command, cwd=CRATE, env=os.environ | {"RUSTDOC": str(CRATE / "record/rustdoc-json")}, check=True)
    return files


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    metadata = json.loads(subprocess.check_output(["cargo", "metadata", "--no-deps", "--format-version", "1"], cwd=CRATE))
    package = next(package for package in metadata["packages"] if package["name"] == PACKAGE)
    version = package["version"]

    directory = CRATE / "tests/it" / re.sub(r"\W", "_", f"v{version}")
    if directory.exists():
        sys.exit(f"Release {version} is already recorded. Set the new version in Cargo.toml first.")

    api = PublicApi(run_rustdoc(package, metadata))
    fixture = Fixture(api, version, directory)

    test_root = directory.with_name("main.rs")
    original = test_root.read_text(encoding="utf-8")
    directory.mkdir()
    try:
        test_root.write_text(f"{original}#[rustfmt::skip]\nmod {directory.name};\n", encoding="utf-8")
        fixture.compile(CARGO_CHECK)
        remove_repeats(directory)
        subprocess.run(CARGO_CHECK, cwd=CRATE, check=True)
    except BaseException:
        # A partial fixture would count as a recorded release in the next run.
        test_root.write_text(original, encoding="utf-8")
        shutil.rmtree(directory)
        raise

    checks = sum(bool(line.item) for lines in fixture.files.values() for line in lines)
    print(f"Made {checks} checks of {len(api.items)} items, and wrote the new ones to {directory}.")
    for line in sorted(fixture.not_recorded):
        print(f"Not recorded: {line}")


if __name__ == "__main__":
    main()
