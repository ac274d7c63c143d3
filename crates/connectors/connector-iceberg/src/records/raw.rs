//! Reads the records of a JSON stream from their bytes, without a Connect value for each.
//!
//! It reports no problem. It ends at the first record that is not plain, which the worker then
//! converts for [`Mapper::read`]. `tests/it/raw.rs` compares the files that the two paths write.

use std::sync::Arc;

use headwater_connect_data::Properties;
use headwater_connector_api::{Partition, RawRecord};
use headwater_iceberg::datum::Datum;
use headwater_iceberg::schema::Schema;

use super::{Mapper, RECORD_COLUMNS};

impl Mapper {
    /// Passes the rows of the first records to `add`, and returns their number. A column has its
    /// value in the second slice if that is a text which the record has as it is.
    pub(crate) fn read_raw<'a>(
        &mut self,
        (partition, records): (&Partition, &[RawRecord<'a>]),
        schema: &Schema,
        mut add: impl FnMut(&mut [Datum], &[Option<&'a str>]),
    ) -> usize {
        self.place_declared(schema);
        let plugin = self.catalog.settings.raw_key_converter;
        let (Some(columns), Some([topic, index, offset, timestamp]), Some(Ok(mut converter))) = (
            &self.json_columns,
            self.plain_record_columns(schema),
            plugin.map(|it| it.create(&Properties::new())),
        ) else {
            return 0;
        };

        let (mut row, mut texts) =
            (vec![Datum::Null; schema.fields.len()], vec![None; schema.fields.len()]);
        row[topic] = Datum::Text(Arc::clone(&partition.topic));
        row[index] = Datum::Integer(partition.index.into());

        let mut read = |record: &RawRecord<'a>| {
            let json = str::from_utf8(record.value?).ok()?;
            columns.fill(json, (schema, &self.conversion), &mut row, &mut texts).then_some(())?;
            if !self.key.is_empty() {
                self.key.iter().for_each(|at| row[*at] = Datum::Null);
                let key = converter.deserialize(record.key).ok()?;
                // The worker refuses a key in which the converter has replaced invalid bytes.
                key.value
                    .as_str()
                    .is_none_or(|it| Some(it.as_bytes()) == record.key)
                    .then_some(())?;
                self.fill_declared_key(&key, schema, &mut row).ok()?;
            }

            row[offset] = Datum::Integer(record.offset);
            row[timestamp] = match record.timestamp_ms {
                Some(ms) => Datum::Integer(ms.checked_mul(1000)?),
                None => Datum::Null,
            };
            add(&mut row, &texts);
            Some(())
        };
        records.iter().position(|record| read(record).is_none()).unwrap_or(records.len())
    }

    /// The indexes of the record columns, unless another program has changed the table so that a
    /// record's values need more checks.
    fn plain_record_columns(&self, schema: &Schema) -> Option<[usize; 4]> {
        if self.declared_positions.contains(&None) || schema.fields.iter().any(|it| it.is_required)
        {
            return None;
        }

        let [topic, partition, offset, timestamp] = RECORD_COLUMNS
            .map(|(name, ty)| self.position(schema, name).filter(|at| schema.fields[*at].ty == ty));
        Some([topic?, partition?, offset?, timestamp?])
    }
}
