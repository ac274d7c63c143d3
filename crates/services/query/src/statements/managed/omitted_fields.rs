//! Lists the fields of a stream's Avro schemas that the stream does not declare. A sink into Iceberg
//! leaves those out, and gives a column to each field that a later schema adds.

use std::collections::BTreeSet;

use headwater_sql::{Collection, ColumnRole, Field, Type};
use serde_json::Value;

/// The sink's setting with the paths of the fields.
pub(super) const SETTING: &str = "headwater.table.omitted.fields";

/// The paths are in lower case, with a dot after each struct. `PATH.*` stands for all fields of a
/// struct whose definition is unknown.
pub(super) fn of_schema(stream: &Collection, schema: &Value) -> BTreeSet<String> {
    let columns = stream.columns.iter().filter(|it| it.role == ColumnRole::Value);
    let row = Type::Struct(columns.map(|it| Field::new(it.name.clone(), it.ty.clone())).collect());

    let mut paths = BTreeSet::new();
    collect(schema, schema, &row, "", &mut paths);
    paths
}

/// Whether SQL has derived the schema from a declaration.
pub(super) fn is_derived(schema: &Value) -> bool {
    schema["name"].as_str().is_some_and(|name| name.ends_with("KsqlDataSourceSchema"))
}

/// It follows the declared type, and so ends for a recursive schema too.
fn collect(
    root: &Value,
    avro: &Value,
    declared: &Type,
    prefix: &str,
    paths: &mut BTreeSet<String>,
) {
    let branches = avro.as_array().map_or(std::slice::from_ref(avro), Vec::as_slice);
    let avro = match Vec::from_iter(branches.iter().filter(|it| **it != "null"))[..] {
        [Value::String(name)] => definition(root, name).unwrap_or(&Value::Null),
        [only] => only,
        _ => &Value::Null,
    };

    match (declared, avro["fields"].as_array()) {
        (Type::Struct(known), Some(fields)) => {
            for field in fields {
                let name = field["name"].as_str().unwrap_or_default().to_lowercase();
                let path = format!("{prefix}{name}");
                match known.iter().find(|it| it.name.to_lowercase() == name) {
                    Some(it) => collect(root, &field["type"], &it.ty, &format!("{path}."), paths),
                    None => drop(paths.insert(path)),
                }
            }
        }
        (Type::Struct(_), None) => drop(paths.insert(format!("{prefix}*"))),
        (Type::Array(item), _) => collect(root, &avro["items"], item, prefix, paths),
        (Type::Map(_, value), _) => {
            // Connect writes some maps as arrays of records with a key and a value.
            let values = avro.get("values").unwrap_or(&avro["items"]["fields"][1]["type"]);
            collect(root, values, value, prefix, paths);
        }
        _ => {}
    }
}

/// The record with this name, unless the schema has several or none.
fn definition<'a>(root: &'a Value, name: &str) -> Option<&'a Value> {
    let short = |name: &str| name.rsplit('.').next().unwrap_or_default().to_owned();
    let (mut pending, mut found) = (vec![root], Vec::new());
    while let Some(node) = pending.pop() {
        if node["type"] == "record" && node["name"].as_str().map(short) == Some(short(name)) {
            found.push(node);
        }
        pending.extend(node.as_array().into_iter().flatten());
        pending.extend(node.as_object().into_iter().flat_map(|it| it.values()));
    }
    found.pop().filter(|_| found.is_empty())
}
