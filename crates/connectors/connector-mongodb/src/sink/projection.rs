//! Allow lists and block lists of fields. In a path, `*` is any name, `**` is everything below, and
//! `a*` is any name with that prefix.

use mongodb::bson::{Bson, Document};

use super::documents::{each_document, retain};

#[derive(Clone, Debug)]
pub struct Projection {
    is_allow_list: bool,
    paths: Vec<String>,
}

impl Projection {
    pub fn allow(paths: &[String]) -> Self {
        Self { is_allow_list: true, paths: paths.to_vec() }
    }

    pub fn block(paths: &[String]) -> Self {
        Self { is_allow_list: false, paths: paths.to_vec() }
    }

    pub fn apply(&self, document: &mut Document) {
        if self.is_allow_list {
            allow(document, &self.paths.iter().map(String::as_str).collect::<Vec<_>>());
        } else {
            self.paths.iter().for_each(|path| block(document, path));
        }
    }
}

/// Matches the first segment of a dotted `path` against the field `name`. Returns `None` on a
/// mismatch, and otherwise the rest of the path, if any.
fn step<'a>(path: &'a str, name: &str) -> Option<Option<&'a str>> {
    let (first, rest) =
        path.split_once('.').map_or((path, None), |(first, rest)| (first, Some(rest)));
    let matches = first
        .strip_suffix('*')
        .map_or(first == name, |prefix| prefix == "*" || name.starts_with(prefix));
    matches.then_some(rest)
}

/// Keeps only the fields on the allow list. As in the Java connector, a listed field keeps only its
/// listed subfields, while a prefix pattern keeps all of them.
fn allow(document: &mut Document, paths: &[&str]) {
    retain(document, |name, value| {
        let keeps_all = |path: &str| path != "*" && path.ends_with('*');
        let below = |path| step(path, name).map(|rest| rest.or(keeps_all(path).then_some("**")));
        let matching: Vec<Option<&str>> = paths.iter().copied().filter_map(below).collect();
        let rest: Vec<&str> = matching.iter().copied().flatten().collect();
        each_document(value, |inner| allow(inner, &rest));
        !matching.is_empty()
    });
}

/// Removes the fields that match a block list path. As in the Java connector, `*` removes every
/// field that is not a document.
fn block(document: &mut Document, path: &str) {
    retain(document, |name, value| match step(path, name) {
        None => true,
        Some(_) if path.starts_with("**") => false,
        Some(_) if path.starts_with('*') && !matches!(value, Bson::Document(_)) => false,
        Some(None) => path == "*",
        Some(Some(rest)) => {
            each_document(value, |inner| block(inner, rest));
            true
        }
    });
}
