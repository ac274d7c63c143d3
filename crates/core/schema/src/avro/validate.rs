//! The checks for a new schema: legal names, and defaults that fit their types.

use super::{AvroSchema, Field, Node, NodeId, Primitive, Shape};
use crate::SchemaError;
use crate::error::Quoted;
use crate::limits::{Budget, Exhausted, MAX_STEPS};
use crate::value::Value;

pub(crate) fn validate(schema: &AvroSchema) -> Result<(), SchemaError> {
    if let Some(id) = schema.unresolvable {
        return Err(SchemaError::invalid(format!(
            "The {} is used from another namespace inside its own definition: give it a namespace",
            schema.nodes[id].describe()
        )));
    }
    let mut defaults = Defaults { schema, budget: Budget::new(MAX_STEPS) };
    for node in &schema.nodes {
        check_names(node)?;
        for field in fields(node) {
            if let Some(default) = &field.default
                && !defaults.fits_field(default, field)?
            {
                return Err(SchemaError::invalid(format!(
                    "The default {} of the field {} in {} does not fit its type, {}",
                    Quoted(&default.to_string()),
                    Quoted(&field.name),
                    node.describe(),
                    schema.nodes[field.node].describe(),
                )));
            }
        }
    }
    Ok(())
}

/// Rejects a field whose type is an empty union, because normalization takes a default's type from
/// the union's first branch.
pub(crate) fn validate_normalized(schema: &AvroSchema) -> Result<(), SchemaError> {
    let is_empty_union =
        |field: &&Field| schema.nodes[field.node].shape == Shape::Union(Vec::new());
    match schema.nodes.iter().flat_map(fields).find(is_empty_union) {
        Some(field) => Err(SchemaError::invalid(format!(
            "The schema cannot be normalized: the field {} is a union without branches",
            Quoted(&field.name)
        ))),
        None => Ok(()),
    }
}

fn fields(node: &Node) -> &[Field] {
    if let Shape::Record(record) = &node.shape { &record.fields } else { &[] }
}

fn check_names(node: &Node) -> Result<(), SchemaError> {
    let Some(naming) = &node.naming else { return Ok(()) };
    let symbols =
        if let Shape::Enum { symbols, .. } = &node.shape { symbols.as_slice() } else { &[] };
    let is_legal = |name: &str| {
        name.starts_with(|c: char| !c.is_ascii_digit())
            && name.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'_')
    };
    let mut names = (naming.name.0.split('.'))
        .chain(naming.aliases.iter().map(|alias| alias.simple()))
        .chain(fields(node).iter().map(|field| field.name.as_str()))
        .chain(symbols.iter().map(String::as_str));
    match names.find(|name| !is_legal(name)) {
        Some(name) => Err(SchemaError::invalid(format!(
            "The name {} in {} is illegal: use ASCII letters, digits and '_', and do not start \
             with a digit",
            Quoted(name),
            node.describe(),
        ))),
        None => Ok(()),
    }
}

/// Validates field defaults within a work budget. A record's default can depend on its fields'
/// defaults and every union branch is tried, so validation could otherwise be endless or
/// exponential.
struct Defaults<'a> {
    schema: &'a AvroSchema,
    budget: Budget,
}

impl Defaults<'_> {
    fn fits_field(&mut self, value: &Value, field: &Field) -> Result<bool, Exhausted> {
        match (&self.schema.nodes[field.node].shape, value.as_str()) {
            (
                Shape::Primitive(Primitive::Float | Primitive::Double),
                Some("NaN" | "Infinity" | "-Infinity"),
            ) => Ok(true),
            _ => self.fits(value, field.node),
        }
    }

    /// Whether a default value is valid for a type. As in Java, any string is valid for an enum or
    /// a fixed type.
    fn fits(&mut self, value: &Value, id: NodeId) -> Result<bool, Exhausted> {
        self.budget.descend()?;
        let fits = match (&self.schema.nodes[id].shape, value) {
            (Shape::Primitive(Primitive::Null), Value::Null)
            | (Shape::Primitive(Primitive::Boolean), Value::Bool(_))
            | (Shape::Primitive(Primitive::Float | Primitive::Double), Value::Number(_))
            | (Shape::Primitive(Primitive::Bytes | Primitive::String), Value::String(_))
            | (Shape::Enum { .. } | Shape::Fixed(_), Value::String(_)) => true,
            (Shape::Primitive(Primitive::Int), _) => value.as_integer::<i32>().is_some(),
            (Shape::Primitive(Primitive::Long), _) => value.as_integer::<i64>().is_some(),
            (Shape::Array(id), Value::Array(items)) => all(items, |item| self.fits(item, *id))?,
            (Shape::Map(id), Value::Object(object)) => {
                all(object.iter(), |(_, value)| self.fits(value, *id))?
            }
            (Shape::Union(branches), _) => {
                !all(branches, |branch| Ok(!self.fits(value, *branch)?))?
            }
            (Shape::Record(record), Value::Object(object)) => all(&record.fields, |field| {
                self.budget.spend_on_text(field.name.len())?;
                let value = object.get(&field.name).or(field.default.as_ref());
                value.map_or(Ok(false), |value| self.fits_field(value, field))
            })?,
            _ => false,
        };
        self.budget.ascend();
        Ok(fits)
    }
}

fn all<T>(
    items: impl IntoIterator<Item = T>,
    mut test: impl FnMut(T) -> Result<bool, Exhausted>,
) -> Result<bool, Exhausted> {
    for item in items {
        if !test(item)? {
            return Ok(false);
        }
    }
    Ok(true)
}
