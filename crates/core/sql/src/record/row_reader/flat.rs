//! Reads an Avro key or value through the [`FlatRecord`] of its schema, into columns or into a row.

use std::sync::Arc;

use headwater_columns::Datum;
use headwater_schema::{Frame, SchemaId};
use headwater_topology::{Field, Part};

use super::{RowReader, id_header, without_prefix};
use crate::format::avro::flat::FlatRecord;
use crate::format::registry::Model;
use crate::format::resolution::Resolution;
use crate::format::{Format, WriterSchema};
use crate::record::resolutions::FirstEntries;
use crate::value::{Row, Value};

/// The general reader has the records of later schemas.
pub(super) type Schemas = FirstEntries<SchemaId, Option<Box<FlatSchema>>>;

pub(super) struct FlatSchema {
    schema: Arc<WriterSchema>,
    resolution: Arc<Resolution>,
    record: FlatRecord,
}

impl RowReader {
    /// `None` if the schema is unavailable, or if its rows would get a note.
    fn flatten(&self, field: Field<'_>, id: SchemaId) -> Option<Box<FlatSchema>> {
        let schema = self.resolutions.schema(field, id).ok()??;
        let Model::Avro(layout) = &schema.0 else { return None };
        let resolution = self.resolutions.of_binary(field, id, layout.root()).ok()?;

        let is_retyped =
            self.captured.as_ref().is_some_and(|it| !it.retyped(id, layout).is_empty());
        let has_other_key = field.part == Part::Key && resolution.field_count != self.columns.len();
        let record =
            FlatRecord::new(layout, &resolution).filter(|_| !is_retyped && !has_other_key)?;
        Some(Box::new(FlatSchema { schema, resolution, record }))
    }

    /// Flattens a schema at its first use.
    pub(super) fn flat_schema(&self, field: Field<'_>, id: SchemaId) -> Option<&FlatSchema> {
        let flatten = || self.may_be_flat().then(|| self.flatten(field, id)).flatten();
        self.flat_schemas.get_or_insert(id, flatten)?.as_deref()
    }

    fn may_be_flat(&self) -> bool {
        self.spec.format == Format::Avro && !self.spec.unwrapped && !self.columns.is_empty()
    }

    /// The row of a record whose schema has been flattened, and needs no corrections.
    pub(super) fn read_flat_row(&self, id: SchemaId, payload: &[u8]) -> Option<Row> {
        let FlatSchema { schema, resolution, record } = self.flat_schemas.get(id)?.as_deref()?;
        let (Model::Avro(layout), []) = (&schema.0, &resolution.corrections[..]) else {
            return None;
        };

        let mut row = Row::with_capacity(self.capacity);
        row.resize_with(self.columns.len(), Value::default);
        record.read_row((layout, payload), &self.wanted, &mut row).map(|()| row)
    }

    /// Puts the columns that [`RowReader::read`] would return into `datums` or into `values`. Both
    /// must have a NULL for each column. After `None`, they may be partly filled, and only that
    /// method can read the record.
    pub fn read_flat<'a>(
        &'a self,
        field: Field<'_>,
        bytes: &'a [u8],
        datums: &mut [Datum<'a>],
        values: &mut [Value],
    ) -> Option<()> {
        if !self.may_be_flat() {
            return None;
        }

        let header = id_header(field);
        let id = Frame::read(header, bytes).ok()?.id;
        let FlatSchema { schema, resolution, record } = self.flat_schema(field, id)?;
        let Model::Avro(layout) = &schema.0 else { return None };

        let payload = if header.is_some() { bytes } else { without_prefix(bytes) };
        record.read((layout, payload), datums, values)?;
        if !record.has_values {
            return Some(());
        }

        for correction in &resolution.corrections {
            if correction.migration(values).is_some() {
                return None;
            }
            correction
                .apply(values, |code, warning| self.host.count_warning(code, warning))
                .ok()?;
        }
        self.check_timestamps(field.topic, values);
        self.check_texts(field.topic, values);
        self.convert_times(field, bytes, values);
        Some(())
    }
}
