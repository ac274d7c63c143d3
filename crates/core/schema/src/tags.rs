//! Inline schema tags: labels such as `PII` on a schema's records and fields, to which client-side
//! data rules refer. Each schema type has its own `tags` module, which lists the taggable records
//! and fields with their paths.

use std::collections::{BTreeMap, BTreeSet};

use crate::SchemaError;
use crate::error::Quoted;
use crate::limits::{Budget, Exhausted, MAX_NAME_BYTES};
use crate::value::{Object, Value};

/// The name of the attribute that holds inline tags in Avro and JSON Schema documents.
const ATTRIBUTE: &str = "confluent:tags";

/// Whether a schema tag applies to a record type or to a field (`entityType` in the REST API).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EntityType {
    /// An Avro record, a JSON object or a Protobuf message.
    Record,
    Field,
}

impl EntityType {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Record => "sr_record",
            Self::Field => "sr_field",
        }
    }

    /// The inverse of [`Self::as_str`]. Case does not matter.
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Record, Self::Field].into_iter().find(|it| it.as_str().eq_ignore_ascii_case(name))
    }
}

/// The tags of one record or field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntityTags {
    pub entity_type: EntityType,
    /// The path of the tagged record or field. For a field `id`: `shop.Order.id` in Avro,
    /// `Order.id` in Protobuf and `object.id` in JSON Schema.
    pub path: String,
    pub tags: Vec<String>,
}

/// A record or field of a schema, with its inline tags.
pub(crate) struct Entity<'a> {
    pub entity_type: EntityType,
    /// The path under which the record's or field's tags are listed; `None` if they are not listed.
    pub path: Option<&'a str>,
    /// Alternative paths that address this schema record or field in a tag edit. An alias does not
    /// apply if it is the `path` of another record or field.
    pub aliases: &'a [&'a str],
    pub tags: Vec<String>,
}

/// Visits each record and field of a schema, and returns its new tags if they change.
pub(crate) trait Visitor {
    fn visit(&mut self, entity: Entity<'_>) -> Option<Vec<String>>;
}

/// A traversal of a schema's records and fields. Each path repeats the enclosing names, so the
/// total size of the paths is limited.
pub(crate) struct Walk<'a> {
    visitor: &'a mut dyn Visitor,
    path_bytes: Budget,
}

impl<'a> Walk<'a> {
    fn new(visitor: &'a mut dyn Visitor) -> Self {
        Self { visitor, path_bytes: Budget::new(2 * MAX_NAME_BYTES) }
    }

    /// Joins `scope` and `name` with a dot, or returns `name` if `scope` is empty.
    pub fn join(&mut self, scope: &str, name: &str) -> Result<String, Exhausted> {
        self.path_bytes.spend(scope.len() + name.len())?;
        Ok(if scope.is_empty() { name.to_owned() } else { format!("{scope}.{name}") })
    }

    pub fn visit(&mut self, entity: Entity<'_>) -> Option<Vec<String>> {
        self.visitor.visit(entity)
    }

    /// Visits an Avro or JSON Schema record or field, whose tags are in `confluent:tags`.
    pub fn visit_object(
        &mut self,
        entity_type: EntityType,
        path: Option<&str>,
        aliases: &[&str],
        object: &mut Object,
    ) {
        let written = object.get(ATTRIBUTE).and_then(Value::as_array).unwrap_or_default();
        let tags = written
            .iter()
            .map(|tag| tag.as_str().map_or_else(|| tag.to_string(), str::to_owned))
            .collect();
        if let Some(tags) = self.visit(Entity { entity_type, path, aliases, tags }) {
            let list = Value::Array(tags.iter().map(|tag| tag.as_str().into()).collect());
            object.set(ATTRIBUTE, Some(list).filter(|_| !tags.is_empty()));
        }
    }
}

fn distinct(tags: impl IntoIterator<Item = String>) -> Vec<String> {
    let mut seen = BTreeSet::new();
    tags.into_iter().filter(|tag| seen.insert(tag.clone())).collect()
}

impl Visitor for Vec<EntityTags> {
    fn visit(&mut self, Entity { entity_type, path, tags, .. }: Entity<'_>) -> Option<Vec<String>> {
        let path = path.filter(|_| !tags.is_empty())?;
        self.push(EntityTags { entity_type, path: path.to_owned(), tags: distinct(tags) });
        None
    }
}

pub(crate) fn list(
    walk: impl FnOnce(&mut Walk<'_>) -> Result<(), Exhausted>,
) -> Result<Vec<EntityTags>, SchemaError> {
    let mut found = Vec::new();
    walk(&mut Walk::new(&mut found))?;
    Ok(found)
}

#[derive(Default)]
struct Edit<'a> {
    added: Vec<&'a String>,
    removed: BTreeSet<&'a String>,
}

struct Editor<'a> {
    /// The tag edits whose record or field has not been found yet.
    pending: BTreeMap<EntityType, BTreeMap<&'a str, Edit<'a>>>,
    uses_aliases: bool,
}

impl Visitor for Editor<'_> {
    fn visit(&mut self, entity: Entity<'_>) -> Option<Vec<String>> {
        let pending = self.pending.get_mut(&entity.entity_type)?;
        let paths = if self.uses_aliases { entity.aliases } else { entity.path.as_slice() };
        let edits: Vec<Edit<'_>> = paths.iter().filter_map(|path| pending.remove(*path)).collect();
        let added = edits.iter().flat_map(|edit| &edit.added).map(|tag| (*tag).clone());
        let is_kept = |tag: &String| edits.iter().all(|edit| !edit.removed.contains(tag));
        (!edits.is_empty()).then(|| distinct(entity.tags.into_iter().chain(added).filter(is_kept)))
    }
}

pub(crate) fn edit(
    add: &[EntityTags],
    remove: &[EntityTags],
    mut walk: impl FnMut(&mut Walk<'_>) -> Result<(), Exhausted>,
) -> Result<(), SchemaError> {
    let mut editor = Editor { pending: BTreeMap::new(), uses_aliases: false };
    for (entities, is_added) in [(add, true), (remove, false)] {
        for entity in entities {
            let path = entity.path.strip_prefix('.').unwrap_or(&entity.path);
            let edit =
                editor.pending.entry(entity.entity_type).or_default().entry(path).or_default();
            if is_added {
                edit.added.extend(&entity.tags)
            } else {
                edit.removed.extend(&entity.tags)
            }
        }
    }

    for uses_aliases in [false, true] {
        editor.uses_aliases = uses_aliases;
        walk(&mut Walk::new(&mut editor))?;
    }

    let unmatched = editor
        .pending
        .iter()
        .find_map(|(entity_type, edits)| Some((entity_type, edits.keys().next()?)));
    unmatched.map_or(Ok(()), |(entity_type, path)| {
        let entity = if *entity_type == EntityType::Record { "record" } else { "field" };
        Err(SchemaError::invalid(format!(
            "The schema defines no {entity} with the path {}",
            Quoted(path)
        )))
    })
}
