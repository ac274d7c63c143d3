//! Integration tests of the schema crate's public API.

mod apache_avro;
mod avro;
mod json;
mod limits;
mod protobuf;
mod recordings;
mod records;
mod seeded;
mod tags;

use headwater_schema::{Dependency, Schema, SchemaError, SchemaType};

/// Parses and validates a new schema as a registry does. `references` holds the name and text of
/// each schema that it references.
fn register(
    kind: SchemaType,
    text: &str,
    references: &[(&str, &str)],
) -> Result<Schema, SchemaError> {
    let dependencies: Vec<_> =
        references.iter().map(|(name, text)| Dependency { name, text }).collect();
    let schema = Schema::parse(kind, text, &dependencies)?;
    schema.validate()?;
    Ok(schema)
}

/// The error types and paths of the incompatibilities, in the format of the recorded Confluent
/// responses.
fn reasons(reader: &Schema, writer: &Schema) -> String {
    let found = reader.incompatibilities(writer);
    found
        .iter()
        .map(|it| format!("{} {}", it.kind, it.path).trim_end().to_owned())
        .collect::<Vec<_>>()
        .join("; ")
}

fn testdata(name: &str) -> String {
    std::fs::read_to_string(format!("{}/testdata/{name}", env!("CARGO_MANIFEST_DIR"))).expect(name)
}
