//! Finds the records and fields of an Avro schema that can have tags. A path is the full name of a
//! record, then the name of a field. The namespace may be left out.

use super::Name;
use crate::limits::Exhausted;
use crate::tags::{EntityType, Walk};
use crate::value::Value;

/// Visits the taggable records and fields of `schema`, the JSON of an Avro type in `namespace`.
pub(crate) fn walk_entities(
    walk: &mut Walk<'_>,
    schema: &mut Value,
    namespace: &str,
) -> Result<(), Exhausted> {
    let object = match schema {
        Value::Array(branches) => {
            return branches.iter_mut().try_for_each(|it| walk_entities(walk, it, namespace));
        }
        Value::Object(object) => object,
        _ => return Ok(()),
    };

    let name = match (object.get_str("type"), object.get_str("name")) {
        (Some("record" | "error"), Some(name)) => {
            Name::new(name, object.get_str("namespace").unwrap_or(namespace))
        }
        (kind, _) => {
            let inner = object.get_mut(if kind == Some("map") { "values" } else { "items" });
            return inner.map_or(Ok(()), |inner| walk_entities(walk, inner, namespace));
        }
    };

    let path = walk.join(name.namespace(), name.simple())?;
    walk.visit_object(EntityType::Record, Some(&path), &[name.simple()], object);

    let Some(Value::Array(fields)) = object.get_mut("fields") else { return Ok(()) };
    for field in fields {
        let Value::Object(field) = field else { continue };
        let field_name = field.get_str("name").unwrap_or_default();
        let full = walk.join(&path, field_name)?;
        let short = walk.join(name.simple(), field_name)?;
        walk.visit_object(EntityType::Field, Some(&full), &[&short], field);
        field
            .get_mut("type")
            .map_or(Ok(()), |inner| walk_entities(walk, inner, name.namespace()))?;
    }

    Ok(())
}
