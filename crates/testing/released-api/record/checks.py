"""Writes Rust items that compile only while a public item keeps its interface.

Each function is called with the types of its signature, each struct and enum is destructured without a rest pattern where that
is possible, each trait is implemented, and each trait implementation is required, including Send and Sync.
Every check is one line, so that the line number of a compiler error identifies it.
"""

import re
from collections import Counter
from collections.abc import Iterator

from public_api import Definition, Json, PublicApi, field_keys
from syntax import Syntax, angle

# Not a promise to programs: unstable, or about panics and destructors.
IGNORED_TRAITS = {"Drop", "Freeze", "RefUnwindSafe", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin", "UnwindSafe"}
# rustdoc does not know the auto traits of an opaque type. Lines with this suffix are kept if they compile.
PROBE = " // probe"


class Checks(Syntax):
    """Writes the checks of one item. `names` counts the function names that its file already has."""

    def __init__(self, definition: Definition, api: PublicApi, names: Counter[str]) -> None:
        crate, self.item = api.defined[definition]
        super().__init__(crate, api)
        self.item_name: str = self.item["name"]
        self.names = names

    def define(self, label: str, scopes: list[Json], parameters: str, output: str, body: str) -> str:
        name = label.lower() if label.startswith(self.item_name) else f"{self.item_name}_{label}"
        self.names[name] += 1
        if self.names[name] > 1:
            name += f"_{self.names[name]}"
        declared, clause = self.generics(*scopes)
        return f"fn {name}{declared}({parameters}){output and ' -> ' + output}{clause} {{ {body} }}"

    def call(self, path: str, function: Json, scopes: list[Json]) -> Iterator[str]:
        """Calls a function, and gives its result the type that it had."""
        inputs = function["sig"]["inputs"]
        output = function["sig"]["output"]
        header = function["header"]
        label = path.rsplit("::")[-1]
        names = ["this" if name == "self" else name if re.fullmatch(r"[a-z]\w*", name) else f"a{at}" for at, (name, _) in enumerate(inputs)]
        types = [self.type(node) for _, node in inputs]
        result = self.type(output) if output else ""
        scopes = [*scopes, function["generics"]]

        borrow = []
        # A method's result borrows from `self`; a free function has to say so.
        if names[:1] == ["this"] and types[0].startswith("& ") and ("& " in result or "'_" in result):
            types[0], result = "&'this" + types[0][1:], result.replace("& ", "&'this ").replace("'_", "'this")
            borrow = [{"params": [{"name": "'this", "kind": {}}], "where_predicates": []}]

        explicit = angle([it["name"] for it in function["generics"]["params"] if "lifetime" not in it["kind"] and not it["name"].startswith("impl ")])
        called = f"{path}{explicit and '::' + explicit}({', '.join(names)})"
        if header["is_async"]:
            result = f"impl Future<Output = {result or '()'}>"
        parameters = ", ".join(f"{name}: {text}" for name, text in zip(names, types, strict=True))
        body = called
        if result.startswith("&"):
            # The tuple prevents deref coercion, which would hide a change of the referenced type.
            result = f"({result},)"
            body = f"let returned = ({called},); returned"
        yield "const " * header["is_const"] + self.define(label, scopes + borrow, parameters, result, body)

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
        keys = field_keys(kind)
        is_open = is_open or None in keys or (isinstance(it, dict) and it["has_stripped_fields"])

        fields = [self.crate.items[key] for key in keys if key is not None]
        names = [f"{field['name']}: b{index}" for index, field in enumerate(fields)]
        # A reference would also accept a field that was wrapped in a `Box` or an `Arc`, by deref coercion.
        checks = " ".join(f"let _: *const {self.type(field['inner']['struct_field'])} = b{index};" for index, field in enumerate(fields))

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
            variants = [self.crate.items[key] for key in it["variants"]]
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
        for impl in (self.crate.items[key]["inner"]["impl"] for key in keys):
            if impl["blanket_impl"] or impl["is_negative"] or (impl["trait"] and self.crate.definitions[impl["trait"]["id"]][-2] in IGNORED_TRAITS):
                continue
            if not self.api.items.issuperset(self.crate.mentions([impl["trait"], impl["for"]])):
                continue

            members = self.crate.visible(impl["items"])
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
        required: list[str] = []
        provided: list[str] = []
        for member in (self.crate.items[key] for key in it["items"]):
            function = member["inner"].get("function")
            qualified = f"<This as {path}>::{member['name']}"
            self.self_type = "This"
            if constant := member["inner"].get("assoc_const"):
                yield self.constant(qualified, constant, [it["generics"], this])
                (provided if constant["value"] else required).append(f"const {member['name']}: {self.type(constant['type'])} = loop {{}};")
                continue
            if function is None:
                required.append(f"type {member['name']} = {qualified};")
                if bounds := self.bounds(member["inner"]["assoc_type"]["bounds"]):
                    yield self.define(member["name"], [it["generics"], this], f"a: Box<{qualified}>", f"Box<impl {bounds}>", "a")
                continue

            yield from (line for line in self.call(qualified, function, [it["generics"], this]) if PROBE not in line)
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

        # A program cannot implement a marker trait that has a blanket implementation.
        is_alias = not it["items"] and any("generic" in impl["inner"]["impl"]["for"] for impl in self.crate.visible(it["implementations"]))
        for members in [required] * (not is_alias) + [required + provided] * bool(provided):
            yield f"const _: () = {{ struct Own<This>(*const This); impl{declared} {path} for Own<This>{clause} {{ {' '.join(members)} }} }};"
        if it["is_dyn_compatible"] and not any(member.startswith("type ") for member in required):
            yield self.define("dyn", [it["generics"]], f"_: &dyn {path}", "", "")
        yield from self.implementations(it["implementations"])

    def lines(self) -> Iterator[str]:
        item = self.item
        path = self.name_of(item["id"])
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
            raise NotImplementedError(f"the generator has no rule for a {kind}")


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
