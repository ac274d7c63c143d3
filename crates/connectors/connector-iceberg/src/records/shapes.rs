//! Finds the columns that records need, for a new table and for the evolution of its schema.

use headwater_change_events::column_names;
use headwater_connect_data::{self as connect, ConnectError, ErrorKind, Record, Result, Value};
use headwater_connector_api::{Choice, SinkRecord};
use headwater_iceberg::evolution::{holds, new_schema};
use headwater_iceberg::schema::{Field, Schema, Type};

use super::events::Event;
use super::inference::{self, MAX_DEPTH, MAX_FIELDS};
use super::keys::key_members;
use super::kinds::is_number;
use super::values::Input;
use super::{Mapper, added_columns, declared_fields, types};
use crate::settings::EVOLVES;

/// The most records without a schema from which the types of a new table are chosen.
const MAX_SAMPLES: usize = 1000;

const MISSING_COLUMN: Choice = Choice {
    cause: "has a value without a column",
    setting: EVOLVES,
    values: &[("true", "add such columns"), ("false", "leave such values out")],
};

/// The columns that the records of one schema need.
pub(crate) struct Shape {
    pub(super) fields: Vec<Field>,
    /// The names of the key's columns.
    pub key: Vec<String>,
}

impl Mapper {
    /// The columns that a record needs, unless it has no schema, or an earlier record had the same.
    pub(crate) fn new_shape(&mut self, record: &Record, table: &Schema) -> Result<Option<Shape>> {
        if record.value.value.as_struct().is_none() && !self.config().keeps_history() {
            return Ok(None);
        }
        let Event::Write(Input::Value(Value::Struct(row), _)) = self.event(record, table)? else {
            return Ok(None);
        };
        let schema = row.schema();
        if self.is_declared() {
            let grows = self.catalog.settings.adds_fields_of_stream();
            return Ok(if grows { self.grown_shape(schema) } else { None });
        }
        if self.written_schemas.get(schema).is_some() {
            return Ok(None);
        }

        if self.config().follows_migrations {
            let names = schema.fields().iter().filter_map(|field| {
                Some((field.name.to_string(), column_names::of_field(schema, field)?.to_owned()))
            });
            self.source_names.extend(names);
        }

        let field = |it: &connect::Field| types::field(&self.column_of(it, table), &it.schema);
        let mut fields = Vec::from_iter(schema.fields().iter().map(field));
        let key = record.key.value.as_struct().filter(|_| self.uses_record_key());
        let key = Vec::from_iter(key.into_iter().flat_map(|it| it.schema().fields()).map(field));

        let column = |it: &Field| self.position(table, &it.name).map(|at| &table.fields[at].name);
        let names = key.iter().map(|it| column(it).unwrap_or(&it.name).clone()).collect();
        for field in key {
            if !fields.iter().any(|known| known.name.eq_ignore_ascii_case(&field.name)) {
                fields.push(field);
            }
        }
        Ok(Some(Shape {
            fields: types::complete(fields, added_columns(self.config()))?,
            key: names,
        }))
    }

    fn uses_record_key(&self) -> bool {
        self.config().upserts && self.id_columns.is_empty()
    }

    /// The table's columns, with those for the values that [`Self::read`] has left out of a record.
    pub(crate) fn inferred_shape(&self, record: &Record, table: &Schema) -> Result<Shape> {
        let mut fields = table.fields.clone();
        if let Event::Write(row) = self.event(record, table)? {
            let members = row.members().ok_or_else(|| self.not_a_row())?;
            let names = &self.conversion.names;
            for (name, _) in &members {
                names.require_same_case(&table.fields, name)?;
            }
            inference::extend(&mut fields, &members, names, 0);
        }
        Ok(Shape { fields, key: Vec::new() })
    }

    /// The fields of a shape, as the table should have them.
    ///
    /// A topic's first records can have earlier types than the table had at CREATE SINK. So a
    /// column that they have dropped returns with its declared type, if that holds their values.
    pub(crate) fn wanted_columns(&self, shape: &Shape, schema: &Schema) -> Result<Vec<Field>> {
        let Some(columns) = &self.catalog.settings.declared else {
            let mut fields = shape.fields.clone();
            self.conversion.names.rename(&mut fields, &schema.fields)?;
            return Ok(fields);
        };
        let declared = declared_fields(columns, Vec::new())?;

        let fields = shape.fields.iter().map(|field| {
            let is_wider = |it: &&Field| {
                it.doc == field.doc && holds(&it.ty, &field.ty)
                    || types::has_numbers_as_text(it)
                        && it.ty == Type::String
                        && is_number(&field.ty)
            };
            let found = declared.iter().find(|it| it.name == field.name).filter(is_wider);
            found.filter(|_| self.position(schema, &field.name).is_none()).unwrap_or(field)
        });
        Ok(fields.cloned().collect())
    }

    /// The columns for the first of these records; `None` if it has no row. If it has no schema,
    /// the others contribute, so that a first price of 10 does not make its column an integer. A
    /// record that the table would refuse contributes nothing.
    pub(crate) fn columns_of_new_table(
        &mut self,
        records: &[SinkRecord],
    ) -> Result<Option<Vec<Field>>> {
        let (first, table) = (&records[0], &Schema::default());
        if let Some(Shape { fields, .. }) = self.new_shape(&first.record, table)? {
            return self.check(first, &new_schema(&fields)).map(|()| Some(fields));
        }
        let Event::Write(row) = self.event(&first.record, table)? else { return Ok(None) };
        row.members().ok_or_else(|| self.not_a_row())?;

        // Without this check, each of many bad records would have all the later ones examined.
        if let Ok(own) = self.inferred_columns(&[first]) {
            self.check(first, &new_schema(&own))?;
        }

        let mut samples = Vec::from_iter(records.iter().take(MAX_SAMPLES));
        loop {
            let fields = self.inferred_columns(&samples)?;
            let (schema, count) = (new_schema(&fields), samples.len());
            samples.retain(|it| self.check(it, &schema).is_ok());
            if samples.len() == count || samples.is_empty() {
                return Ok(Some(fields));
            }
        }
    }

    fn inferred_columns(&self, records: &[&SinkRecord]) -> Result<Vec<Field>> {
        let (mut fields, names) = (Vec::new(), &self.conversion.names);
        for SinkRecord { record, .. } in records {
            let Ok(Event::Write(row)) = self.event(record, &Schema::default()) else { continue };
            let key = key_members(record).filter(|_| self.uses_record_key());
            for members in [row.members(), key].iter().flatten() {
                inference::extend(&mut fields, members, names, 0);
            }
        }

        // Only the record that has a field with the name of an added column is at fault.
        let added = added_columns(self.config());
        fields.retain(|field| names.nested(&added, &field.name).is_none());
        types::complete(fields, added)
    }

    /// Fails if this would be a bad record in a table with this schema.
    fn check(&mut self, record: &SinkRecord, schema: &Schema) -> Result<()> {
        self.forget_columns();
        let outcome = self.read(record, schema).and_then(|_| match self.config().evolves {
            Some(true) => self.require_all_values(record),
            _ => Ok(()),
        });
        outcome.or_else(|error| if error.kind() == ErrorKind::Data { Err(error) } else { Ok(()) })
    }

    /// Fails if [`Self::read`] has left out a value of this record, unless the user has chosen that.
    pub(crate) fn require_all_values(&self, record: &SinkRecord) -> Result<()> {
        let Some(name) = self.omitted.first() else { return Ok(()) };
        let lacks =
            |name| format!("The table {} lacks the field {name:.100}, or a part of it", self.table);

        match self.config().evolves {
            None => Err(MISSING_COLUMN.error(record).context(lacks(name))),
            Some(true) => Err(ConnectError::data(format!(
                "{}, and the sink adds no column without a name, beyond {MAX_FIELDS} in one struct, \
                 or below {MAX_DEPTH} levels.",
                lacks(name)
            ))),
            Some(false) if !self.has_stored_field => Err(ConnectError::data(format!(
                "No field of the record has a column in {}. Its first field is {name:.100}.",
                self.table
            ))),
            Some(false) => {
                for name in &self.omitted {
                    self.catalog.context.warn(format!(
                        "{}, so those values are not stored. Add the column, or set {EVOLVES}=true.",
                        lacks(name)
                    ));
                }
                Ok(())
            }
        }
    }
}
