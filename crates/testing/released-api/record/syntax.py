"""Writes the types, bounds and generic parameters of rustdoc's JSON as Rust source."""

from public_api import PRELUDE, Crate, Json, PublicApi, display, is_ours

# rustdoc gives the path of an item's definition, which is often private. A third-party item is taken to be exported at the root
# of its crate, and an item of the standard library in its top-level module, unless it is listed here.
FOREIGN_PATHS = {
    ("http", "HeaderMap"): "reqwest::header::HeaderMap",
    ("rustls", "ResolvesClientCert"): "rustls::client::ResolvesClientCert",
    ("rustls", "ResolvesServerCert"): "rustls::server::ResolvesServerCert",
    ("rustls_pki_types", "Error"): "rustls::pki_types::pem::Error",
    ("serde_core", "Deserialize"): "serde::Deserialize",
    ("serde_core", "DeserializeOwned"): "serde::de::DeserializeOwned",
    ("serde_core", "Serialize"): "serde::Serialize",
    ("serde_core", "Visitor"): "serde::de::Visitor",
    ("tokio", "Instant"): "tokio::time::Instant",
    ("tokio", "Sender"): "tokio::sync::mpsc::Sender",
}


class Syntax:
    """Writes the types of one crate as a program outside the workspace names them."""

    def __init__(self, crate: Crate, api: PublicApi) -> None:
        self.crate = crate
        self.api = api
        # The text that replaces `Self`.
        self.self_type = ""
        # These bounds are added to every type parameter.
        self.extra_bounds: list[str] = []

    def name_of(self, key: int) -> str:
        definition = self.crate.definitions[key]
        if definition in self.api.paths:
            return self.api.short_names.get(definition, self.api.paths[definition])
        if is_ours(definition):
            return display(definition)

        crate, *modules, name, _ = definition
        if (crate, name) in FOREIGN_PATHS:
            return FOREIGN_PATHS[crate, name]
        if crate not in ("core", "alloc", "std"):
            return f"{crate}::{name}"
        if name in PRELUDE and modules[0] not in ("fmt", "io"):
            return name
        return "::".join(["std", *modules[: 2 if name == "IntoIter" else 1], name])

    def path(self, path: Json) -> str:
        args = path["args"] or {}
        if "parenthesized" in args:
            call = args["parenthesized"]
            output = f" -> {self.type(call['output'])}" if call["output"] else ""
            return f"{self.name_of(path['id'])}({', '.join(map(self.type, call['inputs']))}){output}"

        angled = args.get("angle_bracketed", {"args": [], "constraints": []})
        parts = [arg["const"]["expr"] if "const" in arg else arg.get("lifetime") or self.type(arg["type"]) for arg in angled["args"]]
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
                return self.self_type if it == "Self" else "!" if it == "never" else str(it)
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
        raise NotImplementedError(f"the generator has no rule for a type of the kind {kind}")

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
                if outlives := predicate.get("lifetime_predicate"):
                    clauses.append(f"{outlives['lifetime']}: {' + '.join(outlives['outlives'])}")
                    continue
                bound = predicate["bound_predicate"]
                clauses.append(f"{binder(bound)}{self.type(bound['type'])}: {self.bounds(bound['bounds'])}")
        return angle(lifetimes + types), f" where {', '.join(clauses)}" if clauses else ""


def binder(bound: Json) -> str:
    names = angle([param["name"] for param in bound["generic_params"]])
    return names and f"for{names} "


def angle(parts: list[str]) -> str:
    return f"<{', '.join(parts)}>" if parts else ""
