"""Writes Rust code that compiles only while a crate still has the public interface that it had at a release.

Usage: api_codegen.py DOC_DIRECTORY CRATE RELEASE FILE.rs CHECK_COMMAND... (see README.md).

Each public path is imported, each function is called with the types of its signature, each struct and enum is taken apart without
a rest pattern where that was possible, each trait is implemented, and each trait implementation is required, Send and Sync included.
"""

import json
import re
import subprocess
import sys
from collections import Counter, deque
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]

PRELUDE = {"AsRef", "AsyncFnOnce", "Box", "Clone", "Copy", "Default", "Eq", "Fn", "FnMut", "FnOnce", "From", "Future", "Into", "IntoIterator"}
PRELUDE |= {"Iterator", "Option", "Ord", "PartialEq", "PartialOrd", "Result", "Send", "Sized", "String", "Sync", "Unpin", "Vec"}
# Items that are defined in a private module of another crate, by their crate.
AT_ROOT = {"futures_core", "headwater_base", "headwater_link", "headwater_protocol", "headwater_records", "headwater_runtime"}
AT_ROOT |= {"apache_avro", "headwater_tls", "prost", "prost_reflect", "rusqlite", "schemars", "serde_json", "tokio_postgres"}
ELSEWHERE = {
    "DeserializeOwned": "serde::de::DeserializeOwned",
    "HostPort": "headwater_base::config::host_port::HostPort",
    "ConfigError": "headwater_base::config::ConfigError",
    "Backoff": "headwater_client::machine::backoff::Backoff",
    "Deserialize": "serde::Deserialize",
    "Serialize": "serde::Serialize",
}
# Not a promise to programs: unstable, or about panics and destructors.
IGNORED_TRAITS = {"Drop", "Freeze", "RefUnwindSafe", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin", "UnwindSafe"}
# Crates whose re-exported items are checked in full. Of other re-exports only the path is checked.
FOLLOWED = {"headwater_streams": {"headwater_topology"}, "headwater_serdes": {"headwater_base", "headwater_schema"}}
# rustdoc does not know the auto traits of an opaque type. Lines with this suffix are kept if they compile.
PROBE = " // probe"


class Workspace:
    """rustdoc's descriptions of several crates, and their public paths as a user of one crate writes them."""

    def __init__(self, directory: Path, name: str) -> None:
        self.crates = {file.stem: Generator(json.loads(file.read_bytes()), self) for file in sorted(directory.glob("*.json"))}
        self.defined = {crate.definitions[key]: (crate, item) for crate in self.crates.values()
                        for key, item in crate.items.items() if item["crate_id"] == 0 and key in crate.definitions}
        self.followed = {name, *FOLLOWED.get(name, ())}
        self.exports = list(self.walk(name, self.followed))
        self.paths: dict[tuple[str, ...], str] = {}
        for path, definition in self.exports + [it for other in ["headwater_client", *self.crates] for it in self.walk(other, {other})]:
            self.paths.setdefault(definition, path)
        self.names: Counter[str] = Counter()

    def walk(self, root: str, followed: set[str]) -> Iterator[tuple[str, tuple[str, ...]]]:
        """Each public path with its definition, shortest first."""
        modules = deque([(root, *self.defined[root,])])
        while modules:
            prefix, crate, module = modules.popleft()
            for key in module["inner"]["module"]["items"]:
                if is_hidden(crate.items[key]):
                    continue
                use = crate.items[key]["inner"].get("use")
                definition = crate.definitions[use["id"] if use else key]
                path = prefix
                if not (use and use["is_glob"]):
                    path += f"::{(use or crate.items[key])['name']}"
                    yield path, definition
                if definition[0] in followed and "module" in self.defined[definition][1]["inner"]:
                    modules.append((path, *self.defined[definition]))

    def lines(self) -> Iterator[str]:
        """Imports every path, and uses the short name of each type whose name is unique."""
        counts = Counter(path.rsplit("::")[-1] for path in {self.paths[definition] for _, definition in self.exports})
        checked = {definition: self.paths[definition] for _, definition in self.exports if definition[0] in self.followed}
        for path, definition in self.exports:
            name = path.rsplit("::")[-1]
            is_short = self.paths[definition] == path and counts[name] == 1 and name[0].isupper() and name not in PRELUDE
            if is_short:
                self.paths[definition] = name
            yield f"use {path}{'' if is_short else ' as _'};"
        for definition, path in checked.items():
            crate, item = self.defined[definition]
            if "module" not in item["inner"]:
                yield from ["", f"// {path}", *crate.lines(self.paths[definition], item)]


class Generator:
    """Turns rustdoc's description of one crate into items of Rust."""

    def __init__(self, crate: Json, workspace: Workspace) -> None:
        self.items: dict[int, Json] = {int(key): item for key, item in crate["index"].items()}
        self.definitions = {int(key): tuple(entry["path"]) for key, entry in crate["paths"].items()}
        self.workspace = workspace
        self.item_name = ""
        self.self_type = ""
        # Added to the bounds of every type parameter.
        self.extra_bounds: list[str] = []

    def name_of(self, key: int) -> str:
        if self.definitions[key] in self.workspace.paths:
            return self.workspace.paths[self.definitions[key]]
        crate, *modules, name = self.definitions[key]
        if crate in ("core", "alloc", "std"):
            if name in PRELUDE and modules[0] not in ("fmt", "io"):
                return name
            return "::".join(["std", *modules[: 2 if name == "IntoIter" else 1], name])
        if name in ELSEWHERE:
            return ELSEWHERE[name]
        if "messages" in modules:
            return f"headwater_client::messages::{modules[-1]}::{name}"
        return f"{crate}::{name}" if crate in AT_ROOT else "::".join([crate, *modules, name])

    def path(self, path: Json) -> str:
        args = path["args"] or {}
        if "parenthesized" in args:
            call = args["parenthesized"]
            output = f" -> {self.type(call['output'])}" if call["output"] else ""
            return f"{self.name_of(path['id'])}({', '.join(map(self.type, call['inputs']))}){output}"
        angled = args.get("angle_bracketed", {"args": [], "constraints": []})
        parts = [arg.get("lifetime") or self.type(arg["type"]) for arg in angled["args"]]
        parts += [f"{it['name']} = {self.type(it['binding']['equality']['type'])}" if "equality" in it["binding"]
                  else f"{it['name']}: {self.bounds(it['binding']['constraint'])}" for it in angled["constraints"]]
        if self.extra_bounds and self.name_of(path["id"]) == "IntoIterator":
            parts.append("IntoIter: Send + Sync")
        return self.name_of(path["id"]) + angle(parts)

    def type(self, node: Json) -> str:
        ((kind, it),) = node.items()
        match kind:
            case "resolved_path":
                return self.path(it)
            case "generic" | "primitive":
                return self.self_type if it == "Self" else str(it)
            case "borrowed_ref":
                inner = self.type(it["type"])
                inner = f"({inner})" if inner.startswith(("impl ", "dyn ")) and " + " in inner else inner
                return f"&{it['lifetime'] or ''} {'mut ' if it['is_mutable'] else ''}{inner}"
            case "slice":
                return f"[{self.type(it)}]"
            case "array":
                return f"[{self.type(it['type'])}; {it['len']}]"
            case "tuple":
                return f"({', '.join(map(self.type, it))}{',' * (len(it) == 1)})"
            case "impl_trait":
                return " + ".join([f"impl {self.bounds(it)}", *self.extra_bounds])
            case "function_pointer":
                return f"fn({', '.join(self.type(part) for _, part in it['sig']['inputs'])}) -> {self.type(it['sig']['output'] or {'tuple': []})}"
            case "dyn_trait":
                return "dyn " + " + ".join([binder(bound) + self.path(bound["trait"]) for bound in it["traits"]] + [it["lifetime"]] * bool(it["lifetime"]))
            case "qualified_path" if not it["trait"]["path"] and "generic" in it["self_type"]:
                return f"{self.type(it['self_type'])}::{it['name']}"
            case "qualified_path":
                return f"<{self.type(it['self_type'])} as {self.path(it['trait'])}>::{it['name']}"
        raise ValueError(f"a type of an unknown kind: {node}")

    def bounds(self, bounds: list[Json]) -> str:
        def one(bound: Json) -> str:
            if "outlives" in bound:
                return str(bound["outlives"])
            if "use" in bound:
                return f"use<{', '.join(next(iter(arg.values())) for arg in bound['use'])}>"
            it = bound["trait_bound"]
            return binder(it) + ("?" if it["modifier"] == "maybe" else "") + self.path(it["trait"])

        return " + ".join(map(one, bounds))

    def generics(self, *scopes: Json) -> tuple[str, str]:
        """The parameter list and the where clause of nested scopes."""
        lifetimes, types, clauses = [], [], []
        for scope in scopes:
            for param in scope["params"]:
                kind = param["kind"].get("type")
                if "const" in param["kind"]:
                    types.append(f"const {param['name']}: {self.type(param['kind']['const']['type'])}")
                elif kind is None:
                    lifetimes.append(param["name"])
                elif not kind["is_synthetic"]:
                    bounds = " + ".join(filter(None, [self.bounds(kind["bounds"]), *self.extra_bounds]))
                    types.append(param["name"] + (bounds and f": {bounds}"))
            for predicate in scope["where_predicates"]:
                bound = predicate["bound_predicate"]
                clauses.append(f"{binder(bound)}{self.type(bound['type'])}: {self.bounds(bound['bounds'])}")
        return angle(lifetimes + types), f" where {', '.join(clauses)}" if clauses else ""

    def define(self, label: str, scopes: list[Json], parameters: str, output: str, body: str) -> str:
        name = label.lower() if label.startswith(self.item_name) else f"{self.item_name}_{label}"
        self.workspace.names[name] += 1
        if self.workspace.names[name] > 1:
            name += f"_{self.workspace.names[name]}"
        declared, clause = self.generics(*scopes)
        return f"fn {name}{declared}({parameters}){output and ' -> ' + output}{clause} {{ {body} }}"

    def call(self, path: str, function: Json, scopes: list[Json]) -> Iterator[str]:
        """Calls a function, and gives its result the type that it had."""
        inputs, output, header = function["sig"]["inputs"], function["sig"]["output"], function["header"]
        label = path.rsplit("::")[-1]
        names = ["this" if name == "self" else name if re.fullmatch(r"[a-z]\w*", name) else f"a{at}" for at, (name, _) in enumerate(inputs)]
        types = [self.type(node) for _, node in inputs]
        result = self.type(output) if output else ""
        scopes, borrow = [*scopes, function["generics"]], []
        # A method's result borrows from `self`; a free function has to say so.
        if names[:1] == ["this"] and types[0].startswith("& ") and ("& " in result or "'_" in result):
            types[0], result = "&'this" + types[0][1:], result.replace("& ", "&'this ").replace("'_", "'this")
            borrow = [{"params": [{"name": "'this", "kind": {}}], "where_predicates": []}]
        explicit = angle([it["name"] for it in function["generics"]["params"] if "lifetime" not in it["kind"] and not it["name"].startswith("impl ")])
        called = f"{path}{explicit and '::' + explicit}({', '.join(names)})"
        if header["is_async"]:
            result = f"impl Future<Output = {result or '()'}>"
        parameters = ", ".join(f"{name}: {text}" for name, text in zip(names, types, strict=True))
        yield "const " * header["is_const"] + self.define(label, scopes + borrow, parameters, result, called)
        if "impl " in result:
            self.extra_bounds = ["Send", "Sync"]
            parameters = ", ".join(f"{name}: {self.type(node)}" for name, (_, node) in zip(names, inputs, strict=True))
            for trait in ["send", "sync"] + ["unpin"] * (not header["is_async"]):
                yield self.define(f"{label}_is_{trait}", scopes, parameters, "", f"{trait}({called})") + PROBE
            self.extra_bounds = []

    def pattern(self, path: str, kind: Json | str, is_open: bool) -> tuple[str, str]:
        """A pattern that binds all public fields, and statements that check their types."""
        shapes: Json = kind if isinstance(kind, dict) else {kind: []}
        ((shape, it),) = shapes.items()
        keys = it["fields"] if isinstance(it, dict) else it
        is_open = is_open or None in keys or (isinstance(it, dict) and it["has_stripped_fields"])
        fields = [self.items[key] for key in keys if key is not None]
        names = [f"{field['name']}: b{index}" for index, field in enumerate(fields)]
        checks = " ".join(f"let _: &{self.type(field['inner']['struct_field'])} = b{index};" for index, field in enumerate(fields))
        if shape == "tuple" and not is_open:
            return f"{path}({', '.join(f'b{index}' for index in range(len(fields)))})", checks
        if not isinstance(kind, dict) and not is_open:
            return path, ""
        return f"{path} {{ {', '.join(names + ['..'] * is_open)} }}", checks

    def data_type(self, path: str, item: Json, it: Json) -> Iterator[str]:
        arguments = angle([param["name"] for param in it["generics"]["params"]])
        self.self_type = path + arguments
        is_open = "non_exhaustive" in item["attrs"] or it.get("has_stripped_variants", False)
        if "variants" in it:
            variants = [self.items[key] for key in it["variants"]]
            arms = [self.pattern(f"{path}::{one['name']}", one["inner"]["variant"]["kind"], "non_exhaustive" in one["attrs"]) for one in variants] + [("_", "")] * is_open
        else:
            arms = [self.pattern(path, it["kind"], is_open)]
        body = " ".join(f"{pattern} => {{ {checks} }}" for pattern, checks in arms)
        yield self.define("members", [it["generics"]], f"a: &{path}{arguments}", "", f"match a {{ {body} }}")
        required = angle([param["name"] for param in it["generics"]["params"] if not param["kind"].get("type", {}).get("default")])
        if required != arguments:
            defaults = [self.type(default) if (default := param["kind"].get("type", {}).get("default")) else param["name"]
                        for param in it["generics"]["params"]]
            yield self.define("defaults", [it["generics"]], f"a: {path}{required}", path + angle(defaults), "a")
        yield from self.implementations(it["impls"])

    def implementations(self, keys: list[int]) -> Iterator[str]:
        """Inherent members, then one line for all traits that a type implements under the same bounds."""
        traits: dict[tuple[str, tuple[str, str]], tuple[Json, list[str]]] = {}
        for impl in (self.items[key]["inner"]["impl"] for key in keys):
            if impl["blanket_impl"] or impl["is_negative"] or (impl["trait"] and self.definitions[impl["trait"]["id"]][-1] in IGNORED_TRAITS):
                continue
            members = [self.items[key] for key in impl["items"] if key in self.items and not is_hidden(self.items[key])]
            self.self_type = self.type(impl["for"])
            if impl["trait"] is None:
                for member in members:
                    path, inner = f"<{self.self_type}>::{member['name']}", member["inner"]
                    if "function" in inner:
                        yield from self.call(path, inner["function"], [impl["generics"]])
                    else:
                        yield self.constant(path, inner["assoc_const"], [impl["generics"]])
                continue
            trait = self.path(impl["trait"])
            types = [f"{it['name']} = {self.type(it['inner']['assoc_type']['type'])}" for it in members if "assoc_type" in it["inner"]]
            if types:
                trait = f"{trait[:-1]}, {', '.join(types)}>" if trait.endswith(">") else trait + angle(types)
            trait = trait.replace("& ", "&'any ").replace("'_", "'any")
            trait = f"for<'any> {trait}" if "'any" in trait else trait
            traits.setdefault((self.self_type, self.generics(impl["generics"])), (impl["generics"], []))[1].append(trait)
        for (self.self_type, _), (generics, names) in traits.items():
            yield self.define("traits", [generics], f"a: Box<{self.self_type}>", f"Box<impl ?Sized + {' + '.join(names)}>", "a")

    def constant(self, path: str, it: Json, scopes: list[Json]) -> str:
        return self.define(path.rsplit("::")[-1], scopes, "", self.type(it["type"]).replace("& ", "&'static "), path)

    def trait(self, path: str, it: Json) -> Iterator[str]:
        """Calls each method, and implements the trait with its required members only."""
        path += angle([param["name"] for param in it["generics"]["params"]])
        this = {"params": [{"name": f"This: {path}", "kind": {"type": {"is_synthetic": False, "bounds": []}}}], "where_predicates": []}
        required, provided = [], []
        for member in (self.items[key] for key in it["items"]):
            function = member["inner"].get("function")
            if function is None:
                required.append(f"type {member['name']} = This::{member['name']};")
                continue
            self.self_type = "This"
            yield from (line for line in self.call(f"<This as {path}>::{member['name']}", function, [it["generics"], this]) if PROBE not in line)
            self.self_type = "Self"
            declared, clause = self.generics(function["generics"])
            inputs = ", ".join(f"{name}: {self.type(node)}" for name, node in function["sig"]["inputs"])
            output = self.type(function["sig"]["output"] or {"tuple": []})
            body = "async { loop {} }" if output.startswith("impl Future") else "loop {}"
            method = "async " * function["header"]["is_async"] + f"fn {member['name']}{declared}({inputs}) -> {output}{clause} {{ {body} }}"
            (provided if function["has_body"] else required).append(method)
        self.self_type = "This"
        declared, clause = self.generics(it["generics"], this)
        supertraits = self.bounds(it["bounds"])
        if supertraits:
            yield self.define("supertraits", [it["generics"], this], "a: This", f"impl {supertraits}", "a")
            clause += f"{',' if clause else ' where'} Self: {supertraits}"
        for members in [required] * bool(it["items"]) + [required + provided] * bool(provided):
            yield f"const _: () = {{ struct Own<This>(*const This); impl{declared} {path} for Own<This>{clause} {{ {' '.join(members)} }} }};"
        if it["is_dyn_compatible"] and not any(member.startswith("type ") for member in required):
            yield self.define("dyn", [it["generics"]], f"_: &dyn {path}", "", "")
        yield from self.implementations(it["implementations"])

    def lines(self, path: str, item: Json) -> Iterator[str]:
        self.item_name = item["name"]
        ((kind, it),) = item["inner"].items()
        if kind in ("struct", "enum"):
            yield from self.data_type(path, item, it)
        elif kind == "function":
            yield from self.call(path, it, [])
        elif kind == "trait":
            yield from self.trait(path, it)
        elif kind == "constant":
            yield self.constant(path, it, [])
        elif kind == "type_alias":
            arguments = angle([param["name"] for param in it["generics"]["params"]])
            yield self.define("alias", [it["generics"]], f"a: Box<{path}{arguments}>", f"Box<{self.type(it['type'])}>", "a")
        else:
            raise ValueError(f"{path} is a {kind}, for which there is no rule")


def through_aliases(line: str) -> Iterator[str]:
    """The parameter of the serdes' `Serde<M>` is sealed, so a user can name the type only by its three aliases."""
    line = re.sub(r"Serde<headwater_serdes::typed::\w+::(\w+)<T>>", r"\1Serde<T>", line)
    sealed = re.search(r"M: headwater_serdes::typed::sealed::Mapping(<Value: Sync>)?", line)
    if sealed:
        serde = "serde::Serialize + serde::de::DeserializeOwned"
        for name, bounds in {"Avro": serde, "Json": serde, "Protobuf": "prost::Message + Default"}.items():
            concrete = line.replace(sealed[0], f"T: {bounds}{' + Sync' * bool(sealed[1])}").replace("<M as headwater_serdes::typed::sealed::Mapping>::Value", "T")
            yield concrete.replace("Serde<M>", f"{name}Serde<T>").replace("fn Serde", f"fn {name}Serde")
    else:
        yield re.sub(r"^(fn \w+Serde_alias.* -> )Box<\w+<T>>", r"\1impl Send + Sync", line)


def is_hidden(item: Json) -> bool:
    return "doc(hidden)" in str(item["attrs"])


def binder(bound: Json) -> str:
    names = angle([param["name"] for param in bound["generic_params"]])
    return names and f"for{names} "


def angle(parts: list[str]) -> str:
    return f"<{', '.join(parts)}>" if parts else ""


def main() -> None:
    directory, crate, release, file, *check = sys.argv[1:]
    lines = [
        f"//! The public API of `{crate}` at release {release}. Written by the client's `tests/api/api_codegen.py`; do not edit.",
        "#![allow(warnings, unused, clippy::all, clippy::pedantic)]",
        "",
        *(f"fn {trait.lower()}(_: impl {trait}) {{}}" for trait in ("Send", "Sync", "Unpin")),
        "",
        *(line.replace("& ", "&") for item in Workspace(Path(directory), crate).lines() for line in through_aliases(item)),
    ]
    while True:
        Path(file).write_text("".join(line.removesuffix(PROBE) + "\n" for line in lines), encoding="utf-8")
        done = subprocess.run(check, capture_output=True, text=True, check=False)
        if done.returncode == 0:
            return
        errors = re.findall(rf"{re.escape(Path(file).name)}:(\d+):\d+: error.*(?:between threads safely|be unpinned)", done.stderr)
        kept = [line for number, line in enumerate(lines, 1) if not (line.endswith(PROBE) and str(number) in errors)]
        if kept == lines:
            sys.exit(done.stderr)
        lines = kept


if __name__ == "__main__":
    main()
