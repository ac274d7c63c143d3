//! Buffers appended rows as the columns of their partitions, so that no row outlives its record.

use std::collections::BTreeMap;

use headwater_connect_data::Result;
use headwater_iceberg::change::Change;
use headwater_iceberg::datum::Datum;
use headwater_iceberg::maintenance::target_file_bytes;
use headwater_iceberg::manifest::DataFile;
use headwater_iceberg::metadata::Metadata;
use headwater_iceberg::partition::Partitioner;
use headwater_iceberg::schema::Schema;

use crate::fatal;
use crate::parquet::RowGroup;
use crate::table::{Output, Table};

/// The rows that have one schema. They keep their spec if the table gets another one meanwhile.
pub(crate) struct Appends {
    spec_id: i32,
    partitioner: Partitioner,
    max_group_bytes: usize,
    /// The row groups of each partition, with the size of the last one.
    partitions: BTreeMap<Vec<Datum>, (Vec<RowGroup>, usize)>,
}

impl Appends {
    /// The buffer in `place`, or a new one.
    pub(crate) fn open<'a>(
        place: &'a mut Option<Self>,
        table: &Metadata,
        schema: &Schema,
    ) -> Result<&'a mut Self> {
        if let Some(appends) = place {
            return Ok(appends);
        }

        let spec = table.spec(table.default_spec_id).map_err(fatal)?;
        Ok(place.insert(Self {
            spec_id: spec.spec_id,
            partitioner: spec.bind(schema).map_err(fatal)?,
            max_group_bytes: RowGroup::max_bytes(target_file_bytes(table) as usize),
            partitions: BTreeMap::new(),
        }))
    }

    /// Returns the memory that the row takes. A column's entry in `texts`, if any, is its value.
    pub(crate) fn add(
        &mut self,
        schema: &Schema,
        row: &mut [Datum],
        texts: &[Option<&str>],
    ) -> Result<usize> {
        for at in self.partitioner.columns() {
            if let Some(Some(text)) = texts.get(at) {
                row[at] = Datum::Text((*text).into());
            }
        }

        let (groups, group_bytes) = match self.partitions.first_entry() {
            Some(only) if self.partitioner.is_empty() => only.into_mut(),
            _ => self.partitions.entry(self.partitioner.partition(row)).or_default(),
        };

        let mut overhead = 0;
        if groups.is_empty() || *group_bytes >= self.max_group_bytes {
            let group = RowGroup::new(&schema.fields);
            (overhead, *group_bytes) = (group.overhead(), 0);
            groups.push(group);
        }

        let group = groups.last_mut().expect("a partition has a row group");
        group.push(&schema.fields, row, texts)?;
        let earlier_bytes = std::mem::replace(group_bytes, group.bytes());
        Ok(overhead + *group_bytes - earlier_bytes)
    }

    pub(crate) async fn write(
        self,
        (table, schema): (&Table, &Schema),
        change: &mut Change,
    ) -> Result<()> {
        for (partition, (groups, _)) in self.partitions {
            let like = DataFile { spec_id: self.spec_id, partition, ..DataFile::default() };
            let mut output = Output::new(table, &schema.fields, &like);
            for group in groups {
                output.write_group(group, change).await?;
            }
            output.close(change).await?;
        }
        Ok(())
    }
}
