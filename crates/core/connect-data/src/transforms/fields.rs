//! Settings and helpers shared by the single message transforms that operate on a record's fields.

use std::sync::Arc;

pub(super) use crate::Defaults;
use crate::{ConnectError, Result, Schema, SchemaBuilder, Struct, Value, choices};

choices! {
    /// Whether a transform between fields and headers removes the original.
    pub(super) enum Operation {
        Move = "move",
        Copy = "copy",
    }
}

impl Defaults {
    pub(super) fn apply(self, value: Value, schema: &Schema) -> Value {
        if value.is_null() { self.replacement(schema).cloned().unwrap_or_default() } else { value }
    }

    /// The values of all fields.
    pub(super) fn values(self, value: Struct) -> Vec<Value> {
        let schema = value.schema().clone();
        value
            .into_values()
            .into_iter()
            .zip(schema.fields())
            .map(|(value, field)| self.apply(value, &field.schema))
            .collect()
    }

    /// A copy of one field, with its schema.
    pub(super) fn field(self, value: &Struct, name: &str) -> Result<(Schema, Value)> {
        let index = value.schema().field_index(name).ok_or_else(|| unknown_field(name))?;
        let schema = value.schema().fields()[index].schema.clone();
        let value = self.apply(value.values()[index].clone(), &schema);
        Ok((schema, value))
    }
}

pub(super) fn unknown_field(name: &str) -> ConnectError {
    ConnectError::data(format!("Unknown field: {name}"))
}

/// Starts a struct schema that has no fields yet, copying the name, version, documentation and
/// parameters of `schema`.
pub(super) fn struct_like(schema: &Schema) -> SchemaBuilder {
    SchemaBuilder::structure().basics_of(schema)
}

pub(super) fn not_a_struct(value: &Value, purpose: &str) -> ConnectError {
    ConnectError::data(format!(
        "Only Struct objects supported for [{purpose}], found: {}",
        value.type_name()
    ))
}

pub(super) fn not_a_map(value: &Value, purpose: &str) -> ConnectError {
    let found = value.type_name();
    ConnectError::data(format!(
        "Only Map objects supported in absence of schema for [{purpose}], found: {found}"
    ))
}

pub(super) fn require_struct(value: Value, purpose: &str) -> Result<Struct> {
    if let Value::Struct(value) = value { Ok(value) } else { Err(not_a_struct(&value, purpose)) }
}

pub(super) fn require_map(value: Value, purpose: &str) -> Result<Entries> {
    if let Value::Map(entries) = value {
        Ok(Entries(entries))
    } else {
        Err(not_a_map(&value, purpose))
    }
}

/// A map whose keys are field names.
pub(super) struct Entries(pub Vec<(Value, Value)>);

impl Entries {
    fn position(&self, name: &str) -> Option<usize> {
        self.0.iter().position(|(key, _)| key.as_str() == Some(name))
    }

    /// Returns a mutable reference to the map's value for `name`, inserting null first if the key
    /// is absent.
    pub fn entry(&mut self, name: &Arc<str>) -> &mut Value {
        let position = self.position(name).unwrap_or_else(|| {
            self.0.push((name.clone().into(), Value::Null));
            self.0.len() - 1
        });
        &mut self.0[position].1
    }

    pub fn update(
        &mut self,
        name: &Arc<str>,
        change: impl FnOnce(Value) -> Result<Value>,
    ) -> Result<()> {
        let value = self.entry(name);
        *value = change(std::mem::take(value))?;
        Ok(())
    }

    /// Removes an entry and returns its value, or null if the key is absent.
    pub fn remove(&mut self, name: &str) -> Value {
        self.position(name).map_or(Value::Null, |position| self.0.remove(position).1)
    }
}

impl From<Entries> for Value {
    fn from(entries: Entries) -> Self {
        Self::Map(entries.0)
    }
}

/// Copies selected fields of a struct, possibly renamed, into a struct with a new schema.
pub(super) struct Projection {
    schema: Schema,
    /// For each field of `schema`, its index in the original struct.
    indexes: Vec<usize>,
}

impl Projection {
    /// Keeps the fields for which `rename` returns a name.
    pub fn new(original: &Schema, rename: impl Fn(&Arc<str>) -> Option<Arc<str>>) -> Result<Self> {
        let mut builder = struct_like(original);
        let mut indexes = Vec::new();
        for (index, field) in original.fields().iter().enumerate() {
            if let Some(name) = rename(&field.name) {
                builder = builder.field(name, field.schema.clone());
                indexes.push(index);
            }
        }
        Ok(Self { schema: builder.try_build()?, indexes })
    }

    pub fn apply(&self, value: Struct, defaults: Defaults) -> Struct {
        let mut values = defaults.values(value);
        let kept = self.indexes.iter().map(|index| std::mem::take(&mut values[*index]));
        Struct::from_values(self.schema.clone(), kept.collect())
    }
}
