//! Reads a schema file named on the command line, determines its format and resolves its
//! references.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use headwater_schema::limits::MAX_SCHEMA_BYTES;
use headwater_serdes::{Reference, RegistryClient, SchemaText, SchemaType, Version};

use crate::failure::Failure;

/// How a schema file is read.
#[derive(Debug, Default, clap::Args)]
pub struct SchemaFileOptions {
    /// The language of the schema file. Without it, the file's extension or content decides.
    #[arg(long, value_enum, ignore_case = true, value_name = "TYPE")]
    pub schema_type: Option<Language>,
    /// A registered schema that the file uses under NAME: an Avro type, a $ref or an import.
    /// Without VERSION, the latest.
    #[arg(long = "reference", value_name = "NAME=SUBJECT[@VERSION]")]
    pub references: Vec<String>,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub enum Language {
    Avro,
    Json,
    Protobuf,
}

impl SchemaFileOptions {
    pub async fn read(
        &self,
        file: &Path,
        registry: &RegistryClient,
    ) -> Result<SchemaText, Failure> {
        let text = read_text(file)?;
        let format = match self.schema_type {
            Some(Language::Avro) => SchemaType::Avro,
            Some(Language::Json) => SchemaType::Json,
            Some(Language::Protobuf) => SchemaType::Protobuf,
            None => format_of(file, &text),
        };
        let mut references = Vec::new();
        for text in &self.references {
            references.push(reference(text, registry).await?);
        }
        Ok(SchemaText { format, text, references })
    }
}

async fn reference(text: &str, registry: &RegistryClient) -> Result<Reference, Failure> {
    let malformed =
        || Failure(format!("--reference {text}: expected NAME=SUBJECT or NAME=SUBJECT@VERSION"));
    let (name, target) = text.split_once('=').ok_or_else(malformed)?;
    let numbered = target
        .rsplit_once('@')
        .and_then(|(subject, version)| Some((subject, version.parse().ok()?)));
    let (subject, version) = match numbered {
        Some(numbered) => numbered,
        None => (target, registry.version(target, Version::Latest).await?.version),
    };
    Ok(Reference { name: name.to_owned(), subject: subject.to_owned(), version })
}

/// The text of a file in UTF-8 or, with a byte order mark, in UTF-16.
pub fn read_text(file: &Path) -> Result<String, Failure> {
    read_text_within(file, "a schema", MAX_SCHEMA_BYTES)
}

/// Reads a text file like [`read_text`], with `max_bytes` as the size limit instead of the limit
/// for schemas.
pub fn read_text_within(file: &Path, what: &str, max_bytes: usize) -> Result<String, Failure> {
    let failed = |error: &dyn std::fmt::Display| Failure::about(file.display(), error);
    let mut bytes = Vec::new();
    let read =
        File::open(file).and_then(|it| it.take(max_bytes as u64 + 1).read_to_end(&mut bytes));
    if read.map_err(|error| failed(&error))? > max_bytes {
        return Err(failed(&format_args!("{what} may have at most {max_bytes} bytes")));
    }
    headwater_text::decode(&bytes).map_err(|error| failed(&error))
}

pub fn has_schema_extension(file: &Path) -> bool {
    ["avsc", "proto", "json"].contains(&extension(file).as_str())
}

fn extension(file: &Path) -> String {
    file.extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase()
}

/// Detects a schema's format from its file extension and content, because both Avro and JSON Schema
/// files can end in `.json`. Content that is valid in both formats, such as `{"type":"string"}`, is
/// treated as JSON Schema.
fn format_of(file: &Path, text: &str) -> SchemaType {
    let compact: String = text.split_whitespace().collect();
    let has = |pieces: &[&str]| pieces.iter().any(|piece| compact.contains(piece));
    match (extension(file).as_str(), compact.chars().next()) {
        ("avsc", _) => SchemaType::Avro,
        ("proto", _) => SchemaType::Protobuf,
        (_, Some('[' | '"')) => SchemaType::Avro,
        (_, Some('{')) if has(&[r#""$schema":"#]) => SchemaType::Json,
        (_, Some('{'))
            if has(&[
                r#""type":"record""#,
                r#""type":"enum""#,
                r#""type":"fixed""#,
                r#""type":"map""#,
            ]) =>
        {
            SchemaType::Avro
        }
        ("json", _) | (_, Some('{')) => SchemaType::Json,
        _ => SchemaType::Protobuf,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_extension_or_else_the_content_names_the_format() {
        let cases = [
            ("a.AVSC", r#"{"type": "string"}"#, SchemaType::Avro),
            ("a.json", r#"{"name": "A", "type" : "record", "fields": []}"#, SchemaType::Avro),
            ("a.json", r#"{"properties": {"type": {"const": "record"}}}"#, SchemaType::Json),
            ("a.json", "true", SchemaType::Json),
            ("a", "// An order.\nmessage A {}", SchemaType::Protobuf),
        ];
        for (file, text, format) in cases {
            assert_eq!(format_of(Path::new(file), text), format, "{text}");
        }
    }
}
