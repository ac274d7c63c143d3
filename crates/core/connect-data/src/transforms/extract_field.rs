//! `ExtractField`: replaces the key or value by one of its fields.

use std::sync::Arc;

use super::fields::{Defaults, require_map, require_struct, unknown_field};
use super::{Configurable, PartTransform};
use crate::{
    ConfigDef, ConnectError, Properties, Record, Result, SchemaAndValue, Value, choices, settings,
};

const PURPOSE: &str = "field extraction";

pub(super) struct ExtractField {
    path: Vec<String>,
    defaults: Defaults,
}

choices! {
    enum FieldSyntax {
        V1 = "V1",
        V2 = "V2",
    }
}

settings! {
    struct ExtractFieldConfig {
        /// The field to extract.
        field: String = string("field").required();
        defaults: Defaults = Defaults::setting();
        /// With V2, dots select nested fields, and backticks enclose a name that contains dots.
        syntax: FieldSyntax = string("field.syntax.version").default("V1");
    }
}

impl Configurable for ExtractField {
    fn config_def() -> ConfigDef {
        ExtractFieldConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let ExtractFieldConfig { field, defaults, syntax } =
            ExtractFieldConfig::declaration().parse(properties)?;
        let path = match syntax {
            FieldSyntax::V1 => vec![field],
            FieldSyntax::V2 => parse_path(&field)?,
        };
        Ok(Self { path, defaults })
    }
}

/// Splits a dotted field path into names, which may be quoted with backticks. A backtick ends a
/// quoted name only if it is unescaped and is followed by a dot or the end of the path.
fn parse_path(text: &str) -> Result<Vec<String>> {
    let mut path = Vec::new();
    let mut pieces = text.split('.');
    while let Some(piece) = pieces.next() {
        let Some(mut piece) = piece.strip_prefix('`') else {
            path.push(piece.to_owned());
            continue;
        };
        let mut name = String::new();
        while !piece.ends_with('`') || piece.ends_with("\\`") {
            name += &piece
                .strip_suffix("\\`")
                .map_or_else(|| format!("{piece}."), |start| format!("{start}`."));
            piece = pieces.next().ok_or_else(|| {
                ConnectError::config(format!("Incomplete backtick pair in path: [{text}]"))
            })?;
        }
        path.push(name + &piece[..piece.len() - 1]);
    }
    Ok(path)
}

impl PartTransform for ExtractField {
    fn removes(&self, field: &Arc<str>) -> bool {
        *self.path[0] != **field
    }

    fn apply(&mut self, data: SchemaAndValue, _: &mut Record) -> Result<SchemaAndValue> {
        let SchemaAndValue { mut schema, mut value } = data;
        for (depth, name) in self.path.iter().enumerate() {
            let Some(parent) = schema.take() else {
                value =
                    if value.is_null() { value } else { require_map(value, PURPOSE)?.remove(name) };
                continue;
            };
            let field = parent.field(name).ok_or_else(|| unknown_field(&self.path.join(".")))?;
            if !value.is_null() {
                let mut fields = require_struct(value, PURPOSE)?;
                let index = fields.schema().field_index(name);
                // Java's setting applies only to the last field of a path.
                let defaults = match self.defaults {
                    Defaults::Never if depth + 1 < self.path.len() => Defaults::Always,
                    defaults => defaults,
                };
                value = defaults.apply(
                    index.map_or(Value::Null, |index| {
                        std::mem::take(&mut fields.values_mut()[index])
                    }),
                    &field.schema,
                );
            }
            schema = Some(field.schema.clone());
        }
        Ok(SchemaAndValue { schema, value })
    }
}
