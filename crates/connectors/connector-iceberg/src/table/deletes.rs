//! Finds the position deletes of data files, and reads the rows that those leave.

use std::collections::HashMap;

use headwater_connect_data::{ConnectError, Result};
use headwater_iceberg::change::{Change, LiveFile};
use headwater_iceberg::datum::{Datum, Row};
use headwater_iceberg::manifest::{Content, DataFile, position_delete_fields};
use headwater_iceberg::schema::Field;

use super::Table;
use crate::parquet::FileReader;

/// The delete files of some data files.
#[derive(Default)]
pub(crate) struct Deletes {
    /// Those that name one data file, by its path. The sink writes only such files.
    exclusive: HashMap<String, Vec<LiveFile>>,
    /// Those that apply to a whole partition.
    shared: Vec<LiveFile>,
}

fn is_same_partition(left: &DataFile, right: &DataFile) -> bool {
    left.spec_id == right.spec_id && left.partition == right.partition
}

impl Deletes {
    pub(crate) async fn of(table: &Table, change: &Change, files: &[LiveFile]) -> Result<Self> {
        let mut deletes = Self::default();
        deletes.exclusive.extend(files.iter().map(|live| (live.file.path.clone(), Vec::new())));

        let mut has_equality_deletes = false;
        let visit = |live: LiveFile| match live.file.target() {
            _ if live.file.content == Content::EqualityDeletes => has_equality_deletes = true,
            Some(target) => {
                if let Some(own) = deletes.exclusive.get_mut(target) {
                    own.push(live);
                }
            }
            None if files.iter().any(|it| is_same_partition(&it.file, &live.file)) => {
                deletes.shared.push(live);
            }
            None => {}
        };
        table.visit(change, true, visit).await?;

        if has_equality_deletes {
            return Err(ConnectError::fatal(format!(
                "The table {} has equality deletes, which the sink does not read. Apply them with \
                 another engine, for example with Spark's rewrite_data_files.",
                table.name
            )));
        }
        Ok(deletes)
    }

    /// The delete files that name only this file.
    pub(crate) fn exclusive_to(&self, file: &DataFile) -> &[LiveFile] {
        self.exclusive.get(&file.path).map_or(&[], Vec::as_slice)
    }

    /// The sorted positions of a file's deleted rows: those of its exclusive delete files, and all.
    pub(crate) async fn positions(&self, table: &Table, file: &DataFile) -> Result<[Vec<i64>; 2]> {
        let mut positions = Vec::new();
        for live in self.exclusive_to(file) {
            read_positions(table, &live.file, &file.path, &mut positions).await?;
        }
        let exclusive = positions.clone();
        for live in &self.shared {
            if is_same_partition(&live.file, file) {
                read_positions(table, &live.file, &file.path, &mut positions).await?;
            }
        }

        Ok([exclusive, positions].map(|mut positions| {
            positions.sort_unstable();
            positions.dedup();
            positions
        }))
    }

    /// Removes a data file with its exclusive delete files.
    pub(crate) fn remove_with(&self, live: &LiveFile, change: &mut Change) {
        self.exclusive_to(&live.file).iter().chain([live]).for_each(|it| change.remove(it));
    }
}

async fn read_positions(
    table: &Table,
    deletes: &DataFile,
    target: &str,
    positions: &mut Vec<i64>,
) -> Result<()> {
    // The paths of an exclusive file are all the same.
    let fields = position_delete_fields();
    let fields = &fields[usize::from(deletes.target().is_some())..];

    let mut reader = FileReader::open(&table.loaded.storage, deletes, fields).await?;
    while let Some(rows) = reader.next().await? {
        positions.extend(rows.iter().filter_map(|row| match &row[..] {
            [Datum::Text(path), _] if **path != *target => None,
            [.., Datum::Integer(position)] => Some(*position),
            _ => None,
        }));
    }
    Ok(())
}

/// The rows of a data file that are not deleted.
pub(crate) struct LiveRows {
    reader: FileReader,
    /// Sorted.
    deleted: Vec<i64>,
    next_position: i64,
}

impl LiveRows {
    pub(crate) async fn open(
        table: &Table,
        file: &DataFile,
        fields: &[Field],
        deleted: Vec<i64>,
    ) -> Result<Self> {
        let reader = FileReader::open(&table.loaded.storage, file, fields).await?;
        Ok(Self { reader, deleted, next_position: 0 })
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Vec<Row>>> {
        let Some(mut rows) = self.reader.next().await? else { return Ok(None) };
        rows.retain(|_| {
            self.next_position += 1;
            self.deleted.binary_search(&(self.next_position - 1)).is_err()
        });
        Ok(Some(rows))
    }
}
