"""Finds the items of the public API in rustdoc's JSON, and the paths by which a program names them."""

import json
import sys
from collections import Counter, deque
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]
# The path at which an item is defined, which may pass through private modules, followed by its kind.
Definition = tuple[str, ...]

FORMAT_VERSION = 57
# docs/reference/rust-api.md has the same list. An item that several crates export is named through the first of them.
PUBLIC_CRATES = [
    "headwater_client",
    "headwater_serdes",
    "headwater_topology",
    "headwater_streams",
    "headwater_listener",
    "headwater_failure_store",
    "headwater_idempotent",
    "headwater_test_broker",
    "headwater_connect_data",
    "headwater_connector_api",
    "headwater_http_client",
]
# These items are public although no signature of a public crate uses them.
OTHER_PUBLIC_ITEMS: list[Definition] = [("headwater_base", "config", "topic_values", "TopicConfigValues", "struct")]
# These items are not public although a signature uses them, for the given reason.
EXEMPT_ITEMS: dict[Definition, str] = {("headwater_base", "planted", "PlantedBug", "enum"): "it lists the bugs that the simulation injects to test itself"}

PRELUDE = {"AsRef", "AsyncFnOnce", "Box", "Clone", "Copy", "Default", "Eq", "Fn", "FnMut", "FnOnce", "From", "Future", "Into", "IntoIterator"}
PRELUDE |= {"Iterator", "Option", "Ord", "PartialEq", "PartialOrd", "Result", "Send", "Sized", "String", "Sync", "Unpin", "Vec"}


class Crate:
    """rustdoc's description of one crate."""

    def __init__(self, file: Path) -> None:
        document = json.loads(file.read_bytes())
        if document["format_version"] != FORMAT_VERSION:
            sys.exit(f"{file} has format {document['format_version']}, but the generator reads format {FORMAT_VERSION}, which Rust 1.95 writes.")

        self.items: dict[int, Json] = {int(key): item for key, item in document["index"].items()}
        self.definitions: dict[int, Definition] = {int(key): (*entry["path"], entry["kind"]) for key, entry in document["paths"].items()}

    def visible(self, keys: Iterable[int | None]) -> list[Json]:
        return [self.items[key] for key in keys if key in self.items and "doc(hidden)" not in str(self.items[key]["attrs"])]

    def mentions(self, node: object) -> Iterator[Definition]:
        """Yields the workspace's types and traits that occur in a piece of JSON."""
        if isinstance(node, dict):
            if "path" in node and "id" in node and is_ours(self.definitions[node["id"]]):
                yield self.definitions[node["id"]]
            yield from self.mentions(list(node.values()))
        elif isinstance(node, list):
            for child in node:
                yield from self.mentions(child)

    def exposed_by(self, item: Json) -> Iterator[Definition]:
        """Yields the types and traits in the signatures of an item and of its fields, variants and methods."""
        ((kind, inner),) = item["inner"].items()
        if kind == "impl" and inner["trait"]:
            # `impl From<Internal>` gives a program no access to `Internal`, whereas an associated type such as `Deref::Target` does.
            if not inner["blanket_impl"]:
                yield from self.mentions([member["inner"].get("assoc_type") for member in self.visible(inner["items"])])
            return

        yield from self.mentions(inner)
        if kind in ("struct", "enum", "variant", "trait", "impl"):
            members = [*field_keys(inner.get("kind", "")), *inner.get("variants", []), *inner.get("items", []), *inner.get("impls", [])]
            for member in self.visible(members):
                yield from self.exposed_by(member)


class PublicApi:
    """What the public crates export, and every item of the workspace that their signatures lead to."""

    def __init__(self, files: list[Path]) -> None:
        self.defined: dict[Definition, tuple[Crate, Json]] = {}
        for crate in map(Crate, files):
            for key, item in crate.items.items():
                if item["crate_id"] == 0 and key in crate.definitions:
                    self.defined[crate.definitions[key]] = (crate, item)

        self.exports = [export for name in PUBLIC_CRATES for export in self.exports_of(name)]
        self.items = self.reachable([definition for _, definition in self.exports] + OTHER_PUBLIC_ITEMS)

        # The type of a public field can be in a hidden module, so a hidden path is the last choice.
        others = [export for with_hidden in (False, True) for file in files for export in self.exports_of(file.stem, with_hidden)]
        self.paths: dict[Definition, str] = {}
        for path, definition in self.exports + others:
            self.paths.setdefault(definition, path)

        # A type whose name is unique is imported, which keeps the fixtures readable.
        names = {definition: path.rsplit("::")[-1] for definition, path in self.paths.items() if definition in self.items}
        counts = Counter([*names.values(), *PRELUDE])
        self.short_names = {definition: name for definition, name in names.items() if counts[name] == 1 and name[0].isupper()}

    def exports_of(self, name: str, with_hidden: bool = False) -> Iterator[tuple[str, Definition]]:
        """Yields each public path of a crate with its definition, shortest first."""
        modules = deque([(name, *self.defined[name, "module"])])
        while modules:
            prefix, crate, module = modules.popleft()
            keys = module["inner"]["module"]["items"]
            for item in [crate.items[key] for key in keys] if with_hidden else crate.visible(keys):
                use = item["inner"].get("use")
                if use and use["is_glob"] and use["id"] in crate.items:
                    modules.append((prefix, crate, crate.items[use["id"]]))
                    continue

                definition = crate.definitions[(use or item)["id"]]
                path = prefix
                if not (use and use["is_glob"]):
                    path += f"::{(use or item)['name']}"
                    yield path, definition
                elif definition[-1] != "module" or definition not in self.defined:
                    sys.exit(f"The generator cannot list the names that {prefix} imports from {use['source']}::*.")

                # A public crate that is re-exported as a module is recorded under its own name.
                is_public_crate = path != prefix and definition[-2] in PUBLIC_CRATES
                if definition[-1] == "module" and definition in self.defined and not is_public_crate:
                    modules.append((path, *self.defined[definition]))

    def reachable(self, roots: list[Definition]) -> set[Definition]:
        found: set[Definition] = set()
        pending = list(filter(is_ours, roots))
        while pending:
            definition = pending.pop()
            if (definition[0], "module") not in self.defined:
                sys.exit(f"The public API uses {display(definition)}. Add its crate to the dependencies of headwater-released-api.")

            if definition not in found and definition in self.defined:
                crate, item = self.defined[definition]
                pending.extend(crate.exposed_by(item))
            found.add(definition)
        return found

    def imports(self) -> list[str]:
        """Returns a `use` declaration for each public path."""
        named = {self.paths[definition] for definition in self.short_names}
        paths = named | {path for path, _ in self.exports}
        return [f"use {path};" if path in named else f"use {path} as _;" for path in sorted(paths)]


def field_keys(kind: Json | str) -> list[int | None]:
    """Returns the fields of a struct or a variant. A private field of a tuple is `None`."""
    if isinstance(kind, str):
        return []
    (fields,) = kind.values()
    return list(fields["fields"] if isinstance(fields, dict) else fields)


def is_ours(definition: Definition) -> bool:
    return definition[0].startswith("headwater_")


def display(definition: Definition) -> str:
    return "::".join(definition[:-1])
