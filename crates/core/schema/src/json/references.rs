//! Resolves `$ref` within the schema and its references. Nothing is ever loaded.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::Draft;
use crate::limits::{Budget, Exhausted, MAX_NAME_BYTES};
use crate::value::Value;

/// The base URI of a schema without `$id`.
const DEFAULT_BASE: &str = "schema:/";

/// A JSON value in the schema or in one of its references.
#[derive(Clone)]
pub struct Location<'a> {
    pub value: &'a Value,
    /// The base URI that this JSON value inherits from its enclosing schema. [`Resolver::enter`]
    /// applies the value's own `$id`.
    pub base: Rc<str>,
    pub draft: Draft,
    is_document: bool,
}

impl<'a> Location<'a> {
    fn document(value: &'a Value, base: &str, default_draft: Draft) -> Self {
        let declared =
            value.as_object().and_then(|object| Draft::from_uri(object.get_str("$schema")?));
        Self {
            value,
            base: base.into(),
            draft: declared.unwrap_or(default_draft),
            is_document: true,
        }
    }

    /// Returns the location of a JSON value nested in this one. `self` must be a result of
    /// [`Resolver::enter`].
    pub fn child(&self, value: &'a Value) -> Self {
        Self { value, is_document: false, ..self.clone() }
    }

    fn keyword(&self, name: &str) -> Option<&'a str> {
        self.value.as_object()?.get_str(name)
    }
}

pub struct Resolver<'a> {
    /// Documents, subschemas with an `$id`, and anchors, by absolute URI.
    by_uri: BTreeMap<String, Location<'a>>,
    /// The referenced schemas by reference name. Used to resolve a `$ref` that matches the name
    /// literally but appears under a different base URI.
    by_name: BTreeMap<&'a str, Location<'a>>,
    uri_bytes: Budget,
}

impl<'a> Resolver<'a> {
    /// Creates a `$ref` resolver, and also returns the location of the root schema.
    pub fn new(
        root: &'a Value,
        documents: &'a [(&'a str, Value)],
    ) -> Result<(Self, Location<'a>), Exhausted> {
        let mut resolver = Self {
            by_uri: BTreeMap::new(),
            by_name: BTreeMap::new(),
            uri_bytes: Budget::new(MAX_NAME_BYTES),
        };
        let root = Location::document(root, DEFAULT_BASE, Draft::V7);
        let base = resolver.enter(&root)?.base;
        resolver.by_uri.insert(DEFAULT_BASE.to_owned(), root.clone());
        resolver.index(&root)?;
        for (name, document) in documents {
            let name = name.trim_end_matches('#');
            let uri = resolver.absolute(&base, name)?;
            let location = Location::document(document, &uri, root.draft);
            resolver.by_uri.entry(uri).or_insert_with(|| location.clone());
            resolver.index(&location)?;
            resolver.by_name.insert(name, location);
        }
        Ok((resolver, root))
    }

    fn absolute(&mut self, base: &str, reference: &str) -> Result<String, Exhausted> {
        self.uri_bytes.spend(base.len() + reference.len())?;
        Ok(join(base, reference))
    }

    /// Applies a subschema's `$id`, and returns its location with the resulting base URI.
    pub fn enter(&mut self, location: &Location<'a>) -> Result<Location<'a>, Exhausted> {
        // Up to draft 7, all keywords beside `$ref` are ignored. A document's root `$id` still
        // applies, because schema generators write it beside a `$ref`.
        if location.draft <= Draft::V7
            && !location.is_document
            && location.keyword("$ref").is_some()
        {
            return Ok(location.clone());
        }
        self.apply_id(location)
    }

    fn apply_id(&mut self, location: &Location<'a>) -> Result<Location<'a>, Exhausted> {
        let id = location.keyword(location.draft.id_keyword()).map(|id| split_fragment(id).0);
        Ok(match id.filter(|id| !id.is_empty()) {
            Some(id) => {
                Location { base: self.absolute(&location.base, id)?.into(), ..location.clone() }
            }
            None => location.clone(),
        })
    }

    /// Indexes the ids and anchors of a JSON Schema, so that references to them can be resolved. If
    /// one is declared twice, the first declaration is used.
    fn index(&mut self, location: &Location<'a>) -> Result<(), Exhausted> {
        let inner = self.apply_id(location)?;
        let id = location.keyword(location.draft.id_keyword()).map(split_fragment);
        let anchors = [
            id.map(|(_, fragment)| fragment),
            location.keyword("$anchor"),
            location.keyword("$dynamicAnchor"),
        ];
        for anchor in anchors.into_iter().flatten() {
            self.uri_bytes.spend(inner.base.len())?;
            let uri = if anchor.is_empty() {
                inner.base.to_string()
            } else {
                format!("{}#{anchor}", inner.base)
            };
            self.by_uri.entry(uri).or_insert_with(|| location.clone());
        }
        match location.value {
            Value::Array(items) => items.iter().try_for_each(|item| self.index(&inner.child(item))),
            Value::Object(object) => {
                object.iter().try_for_each(|(_, member)| self.index(&inner.child(member)))
            }
            _ => Ok(()),
        }
    }

    /// Resolves a `$ref` against the base URI `base`.
    pub fn resolve(
        &mut self,
        base: &str,
        reference: &str,
    ) -> Result<Option<Location<'a>>, Exhausted> {
        let (name, fragment) = split_fragment(reference);
        let uri = self.absolute(base, name)?;
        if let Some(identified) = self.by_uri.get(&format!("{uri}#{fragment}")) {
            return Ok(Some(identified.clone()));
        }
        let Some(document) = self.by_uri.get(&uri).or_else(|| self.by_name.get(name)).cloned()
        else {
            return Ok(None);
        };
        let pointer =
            percent_encoding::percent_decode_str(fragment).decode_utf8_lossy().into_owned();
        if !pointer.is_empty() && !pointer.starts_with('/') {
            let base = self.enter(&document)?.base;
            self.uri_bytes.spend(base.len())?;
            return Ok(self.by_uri.get(&format!("{base}#{fragment}")).cloned());
        }
        match (self.follow(document.clone(), &pointer)?, pointer.strip_prefix("/$defs/")) {
            // If a `/$defs/` pointer does not resolve, try `/definitions/` instead, as Confluent
            // does.
            (None, Some(rest)) => self.follow(document, &format!("/definitions/{rest}")),
            (found, _) => Ok(found),
        }
    }

    /// Follows a JSON pointer.
    fn follow(
        &mut self,
        mut location: Location<'a>,
        pointer: &str,
    ) -> Result<Option<Location<'a>>, Exhausted> {
        for token in pointer.split('/').skip(1) {
            let next = match location.value {
                Value::Object(object) => object.get(&token.replace("~1", "/").replace("~0", "~")),
                Value::Array(items) => token.parse().ok().and_then(|index: usize| items.get(index)),
                _ => None,
            };
            let Some(next) = next else { return Ok(None) };
            location = self.enter(&location)?.child(next);
        }
        Ok(Some(location))
    }
}

fn split_fragment(uri: &str) -> (&str, &str) {
    uri.split_once('#').unwrap_or((uri, ""))
}

/// Splits a URI into its scheme, its authority with the two slashes, and its path.
fn split_uri(uri: &str) -> (&str, &str, &str) {
    let scheme_end =
        uri.find([':', '/']).filter(|at| uri[*at..].starts_with(':')).map_or(0, |at| at + 1);
    let (scheme, rest) = uri.split_at(scheme_end);
    let authority_end =
        rest.strip_prefix("//").map_or(0, |host| 2 + host.find('/').unwrap_or(host.len()));
    (scheme, &rest[..authority_end], &rest[authority_end..])
}

/// Resolves a reference without a fragment against a base URI, as in RFC 3986, section 5.2.
fn join(base: &str, reference: &str) -> String {
    let (scheme, authority, base_path) = split_uri(base);
    let path = match split_uri(reference) {
        ("", "", "") => return base.to_owned(),
        ("", "", path) if path.starts_with('/') => path.to_owned(),
        ("", "", path) => {
            format!("{}/{path}", base_path.rsplit_once('/').map_or("", |(directory, _)| directory))
        }
        ("", ..) => return format!("{scheme}{reference}"),
        _ => return reference.to_owned(),
    };
    let mut segments = Vec::new();
    for segment in path.split('/') {
        match segment {
            ".." if segments.len() > 1 => _ = segments.pop(),
            "." | ".." => {}
            _ => segments.push(segment),
        }
    }
    format!("{scheme}{authority}{}", segments.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn references_resolve_as_in_rfc_3986() {
        for (reference, resolved) in [
            ("", "http://a/b/c/d"),
            ("g", "http://a/b/c/g"),
            ("./g/h", "http://a/b/c/g/h"),
            ("/g", "http://a/g"),
            ("//g/h", "http://g/h"),
            ("../g", "http://a/b/g"),
            ("../../../g", "http://a/g"),
            ("urn:g", "urn:g"),
        ] {
            assert_eq!(join("http://a/b/c/d", reference), resolved);
        }
        assert_eq!(join("http://a", "g"), "http://a/g");
    }
}
