//! A human-readable summary of a schema: a table of its fields and an example record. Each schema
//! type implements it in its own `outline` module.

use crate::value::Value;

const MAX_FIELDS: usize = 1_000;
/// The work limit for building a schema's outline. A named type is expanded at every use, so a
/// small schema can have a huge outline.
const MAX_STEPS: usize = 10_000;
const MAX_DEPTH: usize = 32;
/// The maximum length in bytes of a field's type, default or documentation in the schema outline.
/// Longer text is truncated, and a field with a longer name is omitted.
const MAX_TEXT_BYTES: usize = 2_000;

/// A schema's fields and an example record, from [`Schema::outline`](crate::Schema::outline). A
/// recursive type is expanded only once, and a very large type only partly.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outline {
    /// The schema's fields. Nested fields follow their parent.
    pub fields: Vec<OutlineField>,
    /// An example record for the schema, as JSON, filled with default or empty values. For a JSON
    /// Schema, most constraints are ignored, so the example may be invalid.
    pub example: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OutlineField {
    pub path: Vec<String>,
    /// The field's type, such as `string`, `null | long` or `array<Leg>`.
    pub type_name: String,
    /// Avro's logical type, or JSON Schema's `format`.
    pub logical_type: Option<String>,
    /// The field's default value, as JSON.
    pub default: Option<String>,
    pub doc: Option<String>,
}

/// Collects a schema's fields while the schema is traversed. The same traversal builds an example
/// value for each type.
#[derive(Default)]
pub(crate) struct Outliner {
    fields: Vec<OutlineField>,
    path: Vec<String>,
    /// The stack of schema types whose fields are currently being added to the outline.
    open: Vec<usize>,
    steps: usize,
}

impl Outliner {
    pub fn finish(self, example: &Value) -> Outline {
        Outline { fields: self.fields, example: example.to_string() }
    }

    /// Calls `walk` to list a schema type's fields and build its example value. Returns `None`
    /// instead if the type is recursive here, or the depth or step limit is reached.
    pub fn expand(
        &mut self,
        type_id: usize,
        walk: impl FnOnce(&mut Self) -> Option<Value>,
    ) -> Option<Value> {
        self.steps += 1;
        if self.open.contains(&type_id) || self.open.len() >= MAX_DEPTH || self.steps > MAX_STEPS {
            return None;
        }
        self.open.push(type_id);
        let example = walk(self);
        self.open.pop();
        example
    }

    /// Adds a field to the schema outline, followed by the nested fields that `walk` adds.
    pub fn field(
        &mut self,
        name: &str,
        describe: impl FnOnce() -> OutlineField,
        walk: impl FnOnce(&mut Self) -> Option<Value>,
    ) -> Option<(String, Value)> {
        if self.fields.len() >= MAX_FIELDS || name.len() > MAX_TEXT_BYTES {
            return None;
        }
        self.path.push(name.to_owned());
        let mut field = OutlineField { path: self.path.clone(), ..describe() };
        for text in [&mut field.logical_type, &mut field.default, &mut field.doc]
            .into_iter()
            .flatten()
            .chain([&mut field.type_name])
        {
            *text = text[..text.floor_char_boundary(MAX_TEXT_BYTES)].to_owned();
        }
        self.fields.push(field);
        let example = walk(self);
        self.path.pop();
        Some((name.to_owned(), example?))
    }
}

/// Whether a JSON value from the schema is short enough to copy into the generated example record.
pub(crate) fn is_short(value: &&Value) -> bool {
    value.to_string().len() <= MAX_TEXT_BYTES
}

pub(crate) fn zero() -> Value {
    Value::Number("0".to_owned())
}

#[cfg(test)]
mod tests {
    use crate::{Schema, SchemaType};

    /// Builds a schema's outline, asserts that its example record is valid, and returns one line of
    /// text per field.
    fn outline(kind: SchemaType, text: &str) -> Vec<String> {
        let schema = Schema::parse(kind, text, &[]).expect("valid");
        let outline = schema.outline().expect("an outline");
        let encoded = schema.codec().expect("a codec").from_json(&outline.example, &mut Vec::new());
        encoded.unwrap_or_else(|error| panic!("{}: {error}", outline.example));
        let line = |field: super::OutlineField| {
            let parts = [
                Some(field.path.join(".")),
                Some(field.type_name),
                field.logical_type,
                field.default,
                field.doc,
            ];
            parts.into_iter().flatten().collect::<Vec<_>>().join(" / ")
        };
        outline.fields.into_iter().map(line).collect()
    }

    #[test]
    fn avro() {
        let text = r#"{"type":"record","name":"a.Flight","fields":[
            {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"},"doc":"Planned"},
            {"name":"fare","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},
            {"name":"next","type":["null","Flight"],"default":null},
            {"name":"legs","type":{"type":"array","items":{"type":"record","name":"Leg","fields":[
                {"name":"kind","type":{"type":"enum","name":"Kind","symbols":["A","B"]}},
                {"name":"code","type":{"type":"fixed","name":"Code","size":3}}]}}}]}"#;
        let expected = [
            "at / long / timestamp-millis / Planned",
            "fare / bytes / decimal(9,2)",
            "next / null | Flight / null",
            "legs / array<Leg>",
            "legs.kind / enum Kind (A, B)",
            "legs.code / Code",
        ];
        assert_eq!(outline(SchemaType::Avro, text), expected);
    }

    #[test]
    fn protobuf() {
        let text = r#"syntax = "proto3"; import "google/protobuf/timestamp.proto";
            message Order { sint64 id = 1; repeated Item items = 2; map<string, fixed32> counts = 3; Order parent = 4;
              oneof pay { string card = 5; bool cash = 6; } google.protobuf.Timestamp at = 7; }
            message Item { enum Size { S = 0; L = 1; } Size size = 1; }"#;
        let expected = [
            "id / sint64",
            "items / repeated Item",
            "items.size / Item.Size",
            "counts / map<string, fixed32>",
            "parent / Order",
            "card / string",
            "cash / bool",
            "at / google.protobuf.Timestamp",
        ];
        assert_eq!(outline(SchemaType::Protobuf, text), expected);
    }

    #[test]
    fn json_schema() {
        let text = r##"{"type":"object","required":["n"],"properties":{"n":{"type":"integer","minimum":3,"description":"Count"},
            "day":{"type":["string","null"],"format":"date"},"to":{"$ref":"#/definitions/To"},"self":{"$ref":"#"}},
            "definitions":{"To":{"type":"object","properties":{"code":{"enum":["EWR"],"default":"EWR"}}}}}"##;
        let expected = [
            "n / integer / Count",
            "day / string | null / date",
            "to / To",
            "to.code / \"EWR\" / \"EWR\"",
            "self / #",
        ];
        assert_eq!(outline(SchemaType::Json, text), expected);
    }

    #[test]
    fn a_schema_that_doubles_at_each_level_has_a_bounded_outline() {
        let messages: String = (0..40)
            .map(|at| format!("message M{at} {{ M{0} a = 1; M{0} b = 2; }}", at + 1))
            .collect();
        let fields = outline(
            SchemaType::Protobuf,
            &format!("syntax = \"proto3\"; {messages} message M40 {{}}"),
        );
        assert_eq!(fields.len(), super::MAX_FIELDS);
    }
}
