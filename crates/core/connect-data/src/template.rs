//! Structs that share most of their values, such as the `source` block of a table's change events.
//! The shared values are stored once and encoded once.

use std::sync::{Arc, OnceLock};

use crate::{Defaults, Field, Result, Struct, Value};

/// A format in which a struct's fields follow each other, with all options that affect their bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Encoding {
    Json { defaults: Defaults, numeric_decimals: bool },
    Avro { defaults: Defaults },
}

/// Makes structs that differ only in some fields. They behave like any other [`Struct`], but cost
/// less to build, clone and serialize.
#[derive(Debug, Clone)]
pub struct StructTemplate(Arc<Template>);

#[derive(Debug)]
struct Template {
    prototype: Struct,
    /// The indexes of the variable fields, in ascending order.
    variable_indexes: Vec<usize>,
    /// The constant fields in the first encoding that was used; `None` if one of them is invalid.
    /// One encoding is enough, because a task has one converter for its values.
    encoded: OnceLock<Option<EncodedConstants>>,
}

#[derive(Debug)]
struct EncodedConstants {
    encoding: Encoding,
    /// The bytes before each variable field, and then those after the last one.
    runs: Vec<Vec<u8>>,
}

/// Appends a field, given its index, its definition and its value.
type WriteField<'a> = &'a dyn Fn(&mut Vec<u8>, usize, &Field, &Value) -> Result<()>;

impl StructTemplate {
    /// A template with the values of `prototype` in all fields except `variable_fields`.
    ///
    /// # Panics
    /// Unless `variable_fields` are distinct fields of the prototype, in its schema's order.
    pub fn new(prototype: Struct, variable_fields: &[&str]) -> Self {
        let index = |name: &&str| prototype.schema().field_index(name).expect("a field's name");
        let variable_indexes = Vec::from_iter(variable_fields.iter().map(index));
        assert!(variable_indexes.is_sorted_by(|a, b| a < b), "fields in the schema's order");

        Self(Arc::new(Template { prototype, variable_indexes, encoded: OnceLock::new() }))
    }

    /// Builds a struct from the values of the variable fields.
    ///
    /// # Panics
    /// If the number of values is not the number of variable fields.
    pub fn fill(&self, variables: Vec<Value>) -> Struct {
        let template = Arc::clone(&self.0);
        assert_eq!(variables.len(), template.variable_indexes.len(), "a value for each field");

        let schema = template.prototype.schema().clone();
        Struct::from_template(schema, FilledTemplate { template, variables, all: OnceLock::new() })
    }
}

impl Template {
    fn encode(&self, encoding: Encoding, write_field: WriteField<'_>) -> Result<EncodedConstants> {
        let mut runs = Vec::new();
        let mut run = Vec::new();
        for (index, (field, value)) in self.prototype.iter().enumerate() {
            if self.variable_indexes.contains(&index) {
                runs.push(std::mem::take(&mut run));
            } else {
                write_field(&mut run, index, field, value)?;
            }
        }

        runs.push(run);
        Ok(EncodedConstants { encoding, runs })
    }
}

/// The values of a struct that a template has made.
pub(crate) struct FilledTemplate {
    template: Arc<Template>,
    variables: Vec<Value>,
    /// The values of all fields, once a caller has asked for them as a slice.
    all: OnceLock<Vec<Value>>,
}

impl FilledTemplate {
    pub(crate) fn value(&self, index: usize) -> &Value {
        match self.template.variable_indexes.binary_search(&index) {
            Ok(position) => &self.variables[position],
            Err(_) => &self.template.prototype.values()[index],
        }
    }

    pub(crate) fn values(&self) -> &[Value] {
        self.all.get_or_init(|| self.to_values())
    }

    pub(crate) fn to_values(&self) -> Vec<Value> {
        let count = self.template.prototype.values().len();
        (0..count).map(|index| self.value(index).clone()).collect()
    }

    /// Appends all fields and returns true, or returns false if the template has no constants in
    /// this encoding.
    pub(crate) fn try_write(
        &self,
        out: &mut Vec<u8>,
        encoding: Encoding,
        write_field: WriteField<'_>,
    ) -> Result<bool> {
        let template = &*self.template;
        // The caller meets the error of an invalid constant again when it writes each field.
        let encoded = template.encoded.get_or_init(|| template.encode(encoding, write_field).ok());
        let Some(encoded) = encoded.as_ref().filter(|it| it.encoding == encoding) else {
            return Ok(false);
        };

        let fields = template.prototype.schema().fields();
        let variables = template.variable_indexes.iter().zip(&self.variables);
        out.extend_from_slice(&encoded.runs[0]);
        for ((&index, value), run) in variables.zip(&encoded.runs[1..]) {
            write_field(out, index, &fields[index], value)?;
            out.extend_from_slice(run);
        }
        Ok(true)
    }
}
