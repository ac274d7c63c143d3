//! The key of a row in upsert mode.
//!
//! A tombstone finds its row by the record's key alone. So each write checks that its key means the
//! row that it writes, because the tombstone could not tell that it deletes nothing, or another row.

use headwater_connect_data::{ConnectError, Record, Result, Value};
use headwater_connector_api::{Choice, SinkRecord};
use headwater_iceberg::datum::Datum;
use headwater_iceberg::schema::Schema;

use super::Mapper;
use super::events::is_json_envelope;
use super::values::{Input, Member, exact_member};
use crate::settings::{ID_COLUMNS, ON_NULL};

const OTHER_KEY: Choice = Choice {
    cause: "has a key that differs from the id columns of its value, so a tombstone would not \
            delete its row. If key.converter is right, the sink cannot apply tombstones",
    setting: ON_NULL,
    values: &[("fail", "treat a tombstone as a bad record"), ("ignore", "skip tombstones")],
};

/// The fields of a key: a struct, a map, or a JSON object with or without its schema.
pub(super) fn key_members(record: &Record) -> Option<Vec<Member<'_>>> {
    let members = Input::row(&record.key.value).members()?;
    match is_json_envelope(&members) && record.key.value.as_struct().is_none() {
        true => exact_member(&members, "payload")?.members(),
        false => Some(members),
    }
}

impl Mapper {
    /// Sets [`Self::key`]. It is empty if the table lacks one of the key's columns.
    pub(super) fn choose_key(&mut self, record: &Record, schema: &Schema) {
        let positions: Option<Vec<usize>> = match (&self.id_columns[..], &record.key.value) {
            ([], Value::Struct(key)) => self.positions_of(key, schema).iter().copied().collect(),
            ([], _) => match key_members(record) {
                Some(members) => members.iter().map(|(it, _)| self.position(schema, it)).collect(),
                None => {
                    let position = |id: &i32| schema.fields.iter().position(|it| it.id == *id);
                    schema.identifier_ids.iter().map(position).collect()
                }
            },
            (names, _) => names.iter().map(|name| self.position(schema, name)).collect(),
        };
        self.key = positions.unwrap_or_default();
        self.key.sort_unstable();
    }

    /// The value of each of the key's columns; `None` if these members lack one.
    fn values_in(&self, members: &[Member<'_>], schema: &Schema) -> Option<Result<Vec<Datum>>> {
        let input = |at: &usize| {
            let is_its =
                |it: &&Member<'_>| self.position(schema, self.column_name(&it.0)) == Some(*at);
            members.iter().rfind(is_its).map(|(_, input)| (*input, *at))
        };
        let inputs: Vec<_> = self.key.iter().map(input).collect::<Option<_>>()?;
        Some(
            inputs.into_iter().map(|(input, at)| self.convert(input, &schema.fields[at])).collect(),
        )
    }

    /// What the record's key says of the key's columns; `None` if it does not have them all.
    fn values_of_key(
        &self,
        record: &Record,
        members: Option<&[Member<'_>]>,
        schema: &Schema,
    ) -> Option<Result<Vec<Datum>>> {
        let values = members.and_then(|members| self.values_in(members, schema));
        match (values, &record.key.value, &self.key[..]) {
            (Some(values), ..) => Some(values),
            (None, Value::Null | Value::Struct(_) | Value::Map(_), _) => None,
            (None, key, &[only]) => {
                // StringConverter gives this schema to every key, so it says nothing of the type.
                let key_schema = record.key.schema.as_ref().filter(|_| key.as_str().is_none());
                Some(
                    self.convert(Input::Value(key, key_schema), &schema.fields[only])
                        .map(|it| vec![it]),
                )
            }
            _ => None,
        }
    }

    fn set_key(&self, values: Vec<Datum>, row: &mut [Datum]) {
        self.key.iter().zip(values).for_each(|(at, value)| row[*at] = value);
    }

    /// Sets the key's columns for a delete, which can have the row `before` it.
    pub(super) fn fill_deleted_key(
        &self,
        record: &Record,
        before: Option<Input<'_>>,
        schema: &Schema,
        row: &mut [Datum],
    ) -> Result<()> {
        let of_row = || self.values_in(&before?.members()?, schema);
        let members = key_members(record);
        let of_key = || self.values_of_key(record, members.as_deref(), schema);
        let values = match self.id_columns.is_empty() && members.is_some() {
            true => of_key(),
            false => of_row().or_else(of_key),
        };

        let lacks = || {
            ConnectError::data(format!(
                "The record is a delete without the id columns of {}, so its row cannot be found. \
                 Check key.converter and {ID_COLUMNS}. If each tombstone follows a delete event \
                 with those columns, set {ON_NULL}=ignore.",
                self.table
            ))
        };
        match values {
            None if self.key.is_empty() => {}
            values => self.set_key(values.ok_or_else(lacks)??, row),
        }
        Ok(())
    }

    /// A source writes a delete when a row's primary key changes, but knows nothing of other id
    /// columns. The row with their former values would stay.
    fn require_same_id(&self, record: &Record, schema: &Schema, row: &[Datum]) -> Result<()> {
        if self.id_columns.is_empty() || self.position(schema, "before").is_some() {
            return Ok(());
        }

        let before = Input::row(&record.value.value).get("before").and_then(Input::members);
        let former = before.and_then(|members| self.values_in(&members, schema)?.ok());
        let is_known = |values: &Vec<Datum>| !values.iter().any(Datum::is_null);
        if former
            .filter(is_known)
            .is_none_or(|it| it.iter().eq(self.key.iter().map(|at| &row[*at])))
        {
            return Ok(());
        }
        Err(ConnectError::config(format!(
            "An update changes the id columns of {}, so the former row would stay. Use the columns \
             of the primary key in {ID_COLUMNS}. To keep both rows, flatten the events with \
             ExtractNewRecordState.",
            self.table
        )))
    }

    /// Sets the columns of a write, which include those that only the record's key has.
    pub(super) fn fill_keyed(
        &mut self,
        record: &SinkRecord,
        value: Input<'_>,
        schema: &Schema,
        (row, unchanged): (&mut [Datum], &mut Vec<usize>),
    ) -> Result<()> {
        let members = key_members(&record.record);
        let of_key = self.values_of_key(&record.record, members.as_deref(), schema);
        let of_key = if self.id_columns.is_empty() && members.is_some() {
            let values = of_key.transpose()?;
            values.iter().for_each(|values| self.set_key(values.clone(), row));
            values
        } else {
            // A key that does not fit the id columns is harmless, because its tombstone is refused.
            of_key.and_then(Result::ok)
        };
        self.fill(value, schema, row, Some(unchanged))?;
        self.require_same_id(&record.record, schema, row)?;

        let applies_tombstones = self.is_plain() && self.config().on_null.is_none();
        let of_row = self.key.iter().map(|at| &row[*at]);
        let has_id = of_row.clone().any(|it| !it.is_null());
        match of_key {
            Some(values) if applies_tombstones && has_id && !values.iter().eq(of_row) => {
                Err(OTHER_KEY.error(record))
            }
            _ => Ok(()),
        }
    }
}
