//! Finds the column of a field: by its name, by the table's name mapping, or ignoring case.

use std::collections::BTreeMap;

use headwater_connect_data::{ConnectError, Result, Schema};
use headwater_iceberg::metadata::Metadata;
use headwater_iceberg::schema::{Field, Type};
use serde::Deserialize;

use crate::settings::IGNORES_CASE;

const NAME_MAPPING: &str = "schema.name-mapping.default";

#[derive(Deserialize)]
struct MappedField {
    #[serde(rename = "field-id")]
    id: Option<i32>,
    #[serde(default)]
    names: Vec<String>,
    #[serde(default)]
    fields: Vec<MappedField>,
}

#[derive(Default)]
pub(super) struct Names {
    /// Whether case is ignored in the table's own columns. In nested ones it always is.
    ignores_case: bool,
    /// The names that the table's mapping has for each field id.
    mapped: BTreeMap<i32, Vec<String>>,
    /// The spelling that SQL has for each nested field id. As in a SELECT, it takes precedence.
    declared: BTreeMap<i32, String>,
}

pub(super) fn differ_only_in_case(left: &str, right: &str) -> bool {
    left.chars().flat_map(char::to_lowercase).eq(right.chars().flat_map(char::to_lowercase))
}

pub(super) fn two_fields(column: &str) -> ConnectError {
    ConnectError::data(format!(
        "The record has two fields for the column {column:.100}. Rename one of them."
    ))
}

/// The name of the member from which each column has got its value.
pub(super) struct Sources<'a> {
    columns: &'a [Field],
    names: Vec<Option<&'a str>>,
}

impl<'a> Sources<'a> {
    pub(super) fn new(columns: &'a [Field]) -> Self {
        Self { columns, names: vec![None; columns.len()] }
    }

    /// JSON may repeat a name, of which the last value counts. Another name would lose a value.
    pub(super) fn note(&mut self, at: usize, name: &'a str) -> Result<()> {
        match self.names[at].replace(name) {
            Some(earlier) if earlier != name => Err(two_fields(&self.columns[at].name)),
            _ => Ok(()),
        }
    }
}

impl Names {
    pub(super) fn new(ignores_case: bool) -> Self {
        Self { ignores_case, ..Self::default() }
    }

    pub(super) fn read_mapping(&mut self, table: &Metadata) -> Result<()> {
        let Some(json) = table.properties.get(NAME_MAPPING) else { return Ok(()) };
        let mut pending: Vec<MappedField> = serde_json::from_str(json).map_err(|error| {
            ConnectError::fatal(format!("The table's property {NAME_MAPPING} is invalid: {error}"))
        })?;
        while let Some(MappedField { id, names, fields }) = pending.pop() {
            self.mapped.extend(id.map(|id| (id, names)));
            pending.extend(fields);
        }
        Ok(())
    }

    /// Notes the names of the nested fields that a column was declared with.
    pub(super) fn declare(&mut self, column: &Field, declared: &Schema) {
        if let Type::Struct(columns) = &column.ty {
            for field in declared.fields() {
                let Some(at) = self.nested(columns, &field.name) else { continue };
                self.declared.insert(columns[at].id, field.name.to_string());
                self.declare(&columns[at], &field.schema);
            }
        } else if let Some((item, schema)) =
            column.ty.children().last().zip(declared.value_schema())
        {
            self.declare(item, schema);
        }
    }

    fn spelling<'a>(&'a self, column: &'a Field) -> &'a str {
        self.declared.get(&column.id).unwrap_or(&column.name)
    }

    fn is_mapped(&self, column: &Field, name: &str) -> bool {
        self.mapped.get(&column.id).is_some_and(|names| names.iter().any(|it| it == name))
    }

    fn position(&self, columns: &[Field], name: &str, ignores_case: bool) -> Option<usize> {
        let find = |matches: &dyn Fn(&Field) -> bool| columns.iter().position(matches);
        (columns.iter().position(|it| it.name == name))
            .or_else(|| find(&|it| self.is_mapped(it, name)))
            .or_else(|| find(&|it| ignores_case && differ_only_in_case(&it.name, name)))
    }

    /// The index of a field's column among those of the table.
    pub(super) fn column(&self, columns: &[Field], name: &str) -> Option<usize> {
        self.position(columns, name, self.ignores_case)
    }

    /// The index of a nested field's column among those of its struct.
    pub(super) fn nested(&self, columns: &[Field], name: &str) -> Option<usize> {
        self.position(columns, name, true)
    }

    /// The last of these fields that one of a struct's columns reads.
    pub(super) fn field<'a, T>(
        &self,
        (column, siblings): (&Field, &[Field]),
        fields: &'a [T],
        name: impl Fn(&T) -> &str,
    ) -> Option<&'a T> {
        let find = |matches: &dyn Fn(&str) -> bool| fields.iter().rfind(|it| matches(name(it)));
        let is_taken = |name: &str| siblings.iter().any(|it| self.spelling(it) == name);
        let own = self.spelling(column);
        (fields.iter().rfind(|it| name(it) == own))
            .or_else(|| find(&|it| self.is_mapped(column, it)))
            .or_else(|| find(&|it| differ_only_in_case(it, own) && !is_taken(it)))
    }

    /// Refuses a field that would need a second column with the same name apart from its case.
    /// Several readers cannot open such a table.
    pub(super) fn require_same_case(&self, columns: &[Field], name: &str) -> Result<()> {
        if self.column(columns, name).is_some() || self.nested(columns, name).is_none() {
            return Ok(());
        }
        Err(ConnectError::config(format!(
            "The field {name:.100} differs from a column of the table only in case. Set \
             {IGNORES_CASE}=true, or rename the field."
        )))
    }

    /// Gives the fields of a record the names of their columns, so that none is added beside those.
    pub(super) fn rename(&self, fields: &mut [Field], columns: &[Field]) -> Result<()> {
        fields.iter().try_for_each(|field| self.require_same_case(columns, &field.name))?;
        self.rename_nested(fields, columns)
    }

    fn rename_nested(&self, fields: &mut [Field], columns: &[Field]) -> Result<()> {
        let mut is_taken = vec![false; columns.len()];
        for field in fields {
            let Some(at) = self.nested(columns, &field.name) else { continue };
            if std::mem::replace(&mut is_taken[at], true) {
                return Err(two_fields(&columns[at].name));
            }
            field.name.clone_from(&columns[at].name);
            self.rename_nested(field.ty.children_mut(), columns[at].ty.children())?;
        }
        Ok(())
    }
}
