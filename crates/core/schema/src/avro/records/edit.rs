//! Detects edits that implicitly switch a union value to another record branch, for example by
//! removing a field.

use crate::avro::{AvroSchema, NodeId, Shape};
use crate::error::Quoted;
use crate::record::{Walked, stop};
use crate::value::Value;

/// Rejects an edit that would implicitly switch an Avro union from one record type to another.
/// `old` and `new` are the value before and after the edit in Avro's JSON encoding; `written` is
/// the JSON as the user edited it.
pub fn check_branches(
    schema: &AvroSchema,
    id: NodeId,
    old: &Value,
    new: &Value,
    written: &Value,
) -> Walked {
    let check_member =
        |id, name: &str| match [old, new, written].map(|it| it.as_object()?.get(name)) {
            [Some(old), Some(new), Some(written)] => {
                check_branches(schema, id, old, new, written).map_err(|stop| stop.in_field(name))
            }
            _ => Ok(()),
        };

    match (&schema.nodes[id].shape, old, new, written) {
        (Shape::Record(record), ..) => {
            record.fields.iter().try_for_each(|field| check_member(field.node, &field.name))
        }
        (Shape::Map(values), Value::Object(old), ..) => {
            old.iter().try_for_each(|(key, _)| check_member(*values, key))
        }
        // Check an array's items only if the edit kept its length, because old and new items are
        // paired by position.
        (Shape::Array(items), Value::Array(old), Value::Array(new), Value::Array(written))
            if old.len() == new.len() =>
        {
            old.iter().zip(new).zip(written).enumerate().try_for_each(
                |(index, ((old, new), written))| {
                    check_branches(schema, *items, old, new, written)
                        .map_err(|stop| stop.in_item(index))
                },
            )
        }
        (Shape::Union(branches), ..) => check_union(schema, branches, old, new, written),
        _ => Ok(()),
    }
}

fn check_union(
    schema: &AvroSchema,
    branches: &[NodeId],
    old: &Value,
    new: &Value,
    written: &Value,
) -> Walked {
    let [Some((old_id, old)), Some((new_id, new))] = [old, new].map(|value| {
        let (name, inner) = value.only_member()?;
        Some((*branches.iter().find(|id| schema.nodes[**id].branch_name() == name)?, inner))
    }) else {
        return Ok(());
    };

    let [old_name, new_name] = [old_id, new_id].map(|id| schema.nodes[id].branch_name());
    let named = written
        .only_member()
        .filter(|(name, _)| *name == new_name || new_name.rsplit('.').next() == Some(name));
    if old_id == new_id {
        return check_branches(schema, new_id, old, new, named.map_or(written, |(_, inner)| inner));
    }

    if named.is_none() && old.as_object().is_some() && new.as_object().is_some() {
        return Err(stop(format_args!(
            "the edit changes its type from {} to {}; if that is intended, write \
             {{\"{new_name:.200}\": ...}}",
            Quoted(old_name),
            Quoted(new_name)
        )));
    }
    Ok(())
}
