"""Writes Rust code that compiles only while a crate still has the public interface that it had at a release.

Usage: api_codegen.py CRATE.json RELEASE > FILE.rs, where CRATE.json is what rustdoc writes of the release (see README.md).

Each public path is imported, each function is called with the types of its signature, each struct and enum is taken apart without
a rest pattern where that was possible, each trait is implemented, and each trait implementation is required, Send and Sync included.
"""

import json
import sys
from collections import deque
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]

PRELUDE = {"AsRef", "AsyncFnOnce", "Box", "Clone", "Copy", "Default", "Eq", "Fn", "FnMut", "FnOnce", "From", "Future", "Into", "IntoIterator"}
PRELUDE |= {"Iterator", "Option", "Ord", "PartialEq", "PartialOrd", "Result", "Send", "Sized", "String", "Sync", "Unpin", "Vec"}
# Items that are defined in a private module of another crate, by their crate.
AT_ROOT = {"futures_core", "headwater_base", "headwater_link", "headwater_protocol", "headwater_records", "headwater_runtime"}
ELSEWHERE = {
    "DeserializeOwned": "serde::de::DeserializeOwned",
    "HostPort": "headwater_base::config::host_port::HostPort",
    "ConfigError": "headwater_base::config::ConfigError",
    "Backoff": "headwater_client::machine::backoff::Backoff",
    "Serialize": "serde::Serialize",
}
# Not a promise to programs: unstable, or about panics and destructors.
IGNORED_TRAITS = {"Drop", "Freeze", "RefUnwindSafe", "StructuralPartialEq", "UnsafeUnpin", "UnwindSafe"}


class Generator:
    """Turns rustdoc's description of one crate into items of Rust."""

    def __init__(self, crate: Json) -> None:
        self.items: dict[int, Json] = {int(key): item for key, item in crate["index"].items()}
        self.definitions: dict[int, list[str]] = {int(key): entry["path"] for key, entry in crate["paths"].items()}
        self.paths: dict[int, str] = {}
        self.all_paths: list[str] = []
        self.self_type = ""
        self.count = 0
        self.find_paths(self.items[crate["root"]])

    def find_paths(self, root: Json) -> None:
        """Walks the public modules; the shortest path of an item is the one that is used."""
        modules = deque([(root["name"], root)])
        while modules:
            prefix, module = modules.popleft()
            for key in module["inner"]["module"]["items"]:
                use = self.items[key]["inner"].get("use")
                name, target = (use["name"], use["id"]) if use else (self.items[key]["name"], key)
                self.all_paths.append(f"{prefix}::{name}")
                self.paths.setdefault(target, f"{prefix}::{name}")
                if "module" in self.items.get(target, {}).get("inner", {}):
                    modules.append((f"{prefix}::{name}", self.items[target]))

    def name_of(self, key: int) -> str:
        if key in self.paths:
            return self.paths[key]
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
        parts += [f"{it['name']} = {self.type(it['binding']['equality']['type'])}" for it in angled["constraints"]]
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
                return f"({''.join(self.type(part) + ', ' for part in it)})"
            case "impl_trait":
                return f"impl {self.bounds(it)}"
            case "dyn_trait":
                return "dyn " + " + ".join(self.path(bound["trait"]) for bound in it["traits"])
            case "qualified_path":
                return f"<{self.type(it['self_type'])} as {self.path(it['trait'])}>::{it['name']}"
        raise ValueError(f"a type of an unknown kind: {node}")

    def bounds(self, bounds: list[Json]) -> str:
        def one(bound: Json) -> str:
            if "outlives" in bound:
                return str(bound["outlives"])
            if "use" in bound:
                return f"use<{', '.join(next(iter(arg.values())) for arg in bound['use'])}>"
            return ("?" if bound["trait_bound"]["modifier"] == "maybe" else "") + self.path(bound["trait_bound"]["trait"])

        return " + ".join(map(one, bounds))

    def generics(self, *scopes: Json) -> tuple[str, str]:
        """The parameter list and the where clause of nested scopes."""
        lifetimes, types, clauses = [], [], []
        for scope in scopes:
            for param in scope["params"]:
                kind = param["kind"].get("type")
                if kind is None:
                    lifetimes.append(param["name"])
                elif not kind["is_synthetic"]:
                    types.append(param["name"] + (f": {self.bounds(kind['bounds'])}" if kind["bounds"] else ""))
            for predicate in scope["where_predicates"]:
                bound = predicate["bound_predicate"]
                clauses.append(f"{self.type(bound['type'])}: {self.bounds(bound['bounds'])}")
        return angle(lifetimes + types), f" where {', '.join(clauses)}" if clauses else ""

    def define(self, scopes: list[Json], parameters: str, output: str, body: str, prefix: str = "") -> str:
        self.count += 1
        declared, clause = self.generics(*scopes)
        return f"{prefix}fn f{self.count}{declared}({parameters}){output and ' -> ' + output}{clause} {{ {body} }}"

    def call(self, path: str, function: Json, scopes: list[Json]) -> Iterator[str]:
        """Calls a function, and gives its result the type that it had."""
        inputs, output = function["sig"]["inputs"], function["sig"]["output"]
        types = [self.type(node) for _, node in inputs]
        result = self.type(output) if output else ""
        scopes = [*scopes, function["generics"]]
        # A method's result borrows from `self`; a free function has to say so.
        if inputs and inputs[0][0] == "self" and types[0].startswith("& ") and ("& " in result or "'_" in result):
            types[0], result = "&'s" + types[0][1:], result.replace("& ", "&'s ").replace("'_", "'s")
            scopes.append({"params": [{"name": "'s", "kind": {}}], "where_predicates": []})
        parameters = ", ".join(f"a{index}: {text}" for index, text in enumerate(types))
        called = f"{path}({', '.join(f'a{index}' for index in range(len(types)))})"
        header = function["header"]
        prefix = "async " if header["is_async"] else "const " if header["is_const"] else ""
        yield self.define(scopes, parameters, result, called + (".await" if header["is_async"] else ""), prefix)
        # The futures of `shared` may move between threads.
        if header["is_async"] and "::shared::" in path and "IntoIterator" not in parameters:
            yield self.define(scopes, parameters, "", f"fn send(_: impl Send) {{}} send({called})")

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
        is_open = "non_exhaustive" in item["attrs"]
        if "variants" in it:
            variants = [self.items[key] for key in it["variants"]]
            arms = [self.pattern(f"{path}::{one['name']}", one["inner"]["variant"]["kind"], "non_exhaustive" in one["attrs"]) for one in variants] + [("_", "")] * is_open
        else:
            arms = [self.pattern(path, it["kind"], is_open)]
        body = " ".join(f"{pattern} => {{ {checks} }}" for pattern, checks in arms)
        yield self.define([it["generics"]], f"a: &{path}{arguments}", "", f"match a {{ {body} }}")
        for key in it["impls"]:
            yield from self.implementation(self.items[key]["inner"]["impl"])

    def implementation(self, impl: Json) -> Iterator[str]:
        if impl["blanket_impl"] or impl["is_negative"]:
            return
        members = [self.items[key] for key in impl["items"]]
        if impl["trait"] is None:
            self.self_type = self.type(impl["for"])
            for member in members:
                yield from self.call(f"<{self.self_type}>::{member['name']}", member["inner"]["function"], [impl["generics"]])
        elif self.definitions[impl["trait"]["id"]][-1] not in IGNORED_TRAITS:
            self.self_type, trait = self.type(impl["for"]), self.path(impl["trait"])
            types = [f"{it['name']} = {self.type(it['inner']['assoc_type']['type'])}" for it in members if "assoc_type" in it["inner"]]
            if types:
                trait = f"{trait[:-1]}, {', '.join(types)}>" if trait.endswith(">") else trait + angle(types)
            yield self.define([impl["generics"]], f"a: {self.self_type}", f"impl {trait}", "a")

    def trait(self, path: str, it: Json) -> Iterator[str]:
        """Implements a trait with its required methods, and again with all of them."""
        methods = [self.items[key] for key in it["items"]]
        arguments = angle([param["name"] for param in it["generics"]["params"]])
        declared, clause = self.generics(it["generics"])
        self.self_type = "Self"
        for with_provided in {False, any(method["inner"]["function"]["has_body"] for method in methods)} if methods else ():
            body = ""
            for method in methods:
                function = method["inner"]["function"]
                if with_provided or not function["has_body"]:
                    inputs = ", ".join(f"{name}: {self.type(node)}" for name, node in function["sig"]["inputs"])
                    output = function["sig"]["output"]
                    body += f"fn {method['name']}({inputs}) -> {self.type(output) if output else '()'} {{ loop {{}} }} "
            yield f"const _: () = {{ struct Own; impl{declared} {path}{arguments} for Own{clause} {{ {body}}} }};"
        if it["is_dyn_compatible"]:
            yield self.define([it["generics"]], f"_: &dyn {path}{arguments}", "", "")

    def lines(self) -> Iterator[str]:
        yield from (f"use {path} as _;" for path in self.all_paths)
        for key, path in self.paths.items():
            item = self.items.get(key)
            if item is None or item["crate_id"] != 0:
                continue
            ((kind, it),) = item["inner"].items()
            if kind in ("struct", "enum"):
                yield from self.data_type(path, item, it)
            elif kind == "function":
                yield from self.call(path, it, [])
            elif kind == "trait":
                yield from self.trait(path, it)
            elif kind == "type_alias":
                arguments = angle([param["name"] for param in it["generics"]["params"]])
                yield self.define([it["generics"]], f"a: {path}{arguments}", self.type(it["type"]), "a")
            elif kind != "module":
                raise ValueError(f"{path} is a {kind}, for which there is no rule")


def angle(parts: list[str]) -> str:
    return f"<{', '.join(parts)}>" if parts else ""


def main() -> None:
    with open(sys.argv[1], encoding="utf-8") as file:
        crate = json.load(file)
    name = crate["index"][str(crate["root"])]["name"]
    print(f"//! The public interface of `{name}` at commit {sys.argv[2]}. Written by `api_codegen.py`; do not edit.")
    print("#![allow(warnings, unused, clippy::all, clippy::pedantic)]\n")
    for line in Generator(crate).lines():
        print(line.replace("& ", "&"))


if __name__ == "__main__":
    main()
