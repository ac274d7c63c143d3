//! The crate through its public API.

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

/// What a registry does with a new schema. `references` are names and texts.
fn register(kind: SchemaType, text: &str, references: &[(&str, &str)]) -> Result<Schema, SchemaError> {
    let dependencies: Vec<_> = references.iter().map(|(name, text)| Dependency { name, text }).collect();
    let schema = Schema::parse(kind, text, &dependencies)?;
    schema.validate()?;
    Ok(schema)
}

/// Kinds and paths as the recordings have them.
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
