//! Keeps the last change of each key, and applies those changes to a table's files.

use std::collections::{HashMap, HashSet};

use headwater_connect_data::Result;
use headwater_iceberg::change::{Change, LiveFile};
use headwater_iceberg::datum::{Datum, Row};
use headwater_iceberg::manifest::DataFile;
use headwater_iceberg::schema::{Field, Schema};

use crate::blocking;
use crate::key_index::{KeyIndex, identity};
use crate::parquet::FileReader;
use crate::settings::WriteMode;
use crate::table::{Deletes, LiveRows, Output, Table};

/// The last change of a key.
struct Pending {
    /// The key's first column, which is compared with the bounds of files.
    first: Datum,
    /// `None` for a delete.
    row: Option<Row>,
    /// The columns that keep their stored values, because the record has only a marker.
    unchanged: Vec<usize>,
}

#[derive(Default)]
pub(crate) struct Upserts {
    /// The indexes of the key's columns.
    pub key: Vec<usize>,
    by_key: HashMap<Vec<u8>, Pending>,
    /// Whether a marker was found that no earlier row can replace.
    pub lacks_values: bool,
}

/// The rows of a file that a batch replaces: their positions, and the indexes of their keys.
type Matches = Vec<(i64, usize)>;

impl Upserts {
    pub(crate) fn is_empty(&self) -> bool {
        self.by_key.is_empty()
    }

    pub(crate) fn clear(&mut self) {
        self.by_key = HashMap::new();
    }

    /// Adds a write, or with `is_delete` the delete of the row's key. Returns the memory it takes.
    pub(crate) fn add(
        &mut self,
        mut row: Row,
        mut unchanged: Vec<usize>,
        is_delete: bool,
    ) -> usize {
        let mut key = Vec::new();
        identity(self.key.iter().map(|index| &row[*index]), &mut key);

        match self.by_key.get_mut(&key).filter(|_| !unchanged.is_empty()) {
            Some(Pending { row: Some(earlier), unchanged: still_unchanged, .. }) => {
                unchanged.iter().for_each(|at| row[*at] = std::mem::take(&mut earlier[*at]));
                unchanged.retain(|index| still_unchanged.contains(index));
            }
            Some(_) => {
                self.lacks_values = true;
                unchanged.clear();
            }
            None => {}
        }

        let weight =
            2 * (size_of::<Pending>() + key.len()) + row.iter().map(Datum::weight).sum::<usize>();
        let first = row[self.key[0]].clone();
        self.by_key.insert(key, Pending { first, row: (!is_delete).then_some(row), unchanged });
        weight
    }

    /// Deletes the rows that the table has for these keys, and writes the new ones.
    pub(crate) async fn apply(
        &mut self,
        (table, schema): (&Table, &Schema),
        index: &mut KeyIndex,
        change: &mut Change,
    ) -> Result<()> {
        let key = Vec::from_iter(self.key.iter().map(|at| schema.fields[*at].clone()));
        let mut pending = Vec::from_iter(self.by_key.iter_mut());
        blocking(|| {
            pending
                .sort_unstable_by(|(a, left), (b, right)| (&left.first, a).cmp(&(&right.first, b)))
        });

        let (files, matches) = find(table, change, &key, &pending, index).await?;
        let deletes = Deletes::of(table, change, &files).await?;
        let mut is_stored = vec![false; pending.len()];
        for (live, mut matches) in files.iter().zip(matches) {
            let [mut exclusive, mut deleted] = deletes.positions(table, &live.file).await?;
            matches.retain(|(position, _)| deleted.binary_search(position).is_err());
            if matches.is_empty() {
                continue;
            }

            matches.iter().for_each(|(_, at)| is_stored[*at] = true);
            read_unchanged((table, schema), &live.file, &matches, &mut pending).await?;
            for positions in [&mut exclusive, &mut deleted] {
                positions.extend(matches.iter().map(|(position, _)| position));
                positions.sort_unstable();
            }

            if deleted.len() as i64 >= live.file.record_count {
                deletes.remove_with(live, change);
            } else if table.catalog.settings.config.write_mode == WriteMode::CopyOnWrite {
                let mut output = Output::new(table, &schema.fields, &live.file);
                output
                    .copy(LiveRows::open(table, &live.file, &schema.fields, deleted).await?, change)
                    .await?;
                output.close(change).await?;
                deletes.remove_with(live, change);
            } else {
                // A reader then opens at most one delete file for each data file.
                table.write_deletes(&live.file, &exclusive, change).await?;
                deletes.exclusive_to(&live.file).iter().for_each(|it| change.remove(it));
            }
        }

        let mut all = pending.iter().zip(is_stored);
        self.lacks_values |= all.any(|((_, it), is_stored)| !is_stored && !it.unchanged.is_empty());
        let rows = Vec::from_iter(pending.iter().filter_map(|(_, it)| it.row.as_ref()));
        table.write_rows(schema, rows, change).await
    }
}

/// The files that have one of the sorted keys, and the matches in each.
async fn find(
    table: &Table,
    change: &Change,
    key: &[Field],
    pending: &[(&Vec<u8>, &mut Pending)],
    index: &mut KeyIndex,
) -> Result<(Vec<LiveFile>, Vec<Matches>)> {
    let firsts = Vec::from_iter(pending.iter().map(|(_, it)| &it.first));
    let (mut candidates, mut cached) = (Vec::new(), HashSet::new());
    let visit = |live: LiveFile| {
        if index.has_file(&live.file.path) {
            cached.insert(live.file.path.clone());
        }
        if live.file.metrics.may_contain(&key[0], &firsts) {
            candidates.push(live);
        }
    };
    table.visit(change, false, visit).await?;
    index.retain(key, &cached);

    let wanted = blocking(|| index.wanted(pending.iter().map(|(identity, _)| &identity[..])));
    let mut found = (Vec::new(), Vec::new());
    for live in candidates {
        let matches = index.find(table, (&live.file, key), &wanted).await?;
        if !matches.is_empty() {
            found.extend([(live, matches)]);
        }
    }
    Ok(found)
}

/// Gives the new rows the stored values of their unchanged columns.
async fn read_unchanged(
    (table, schema): (&Table, &Schema),
    file: &DataFile,
    matches: &Matches,
    pending: &mut [(&Vec<u8>, &mut Pending)],
) -> Result<()> {
    let mut wanted = matches.clone();
    wanted.retain(|(_, at)| !pending[*at].1.unchanged.is_empty());
    if wanted.is_empty() {
        return Ok(());
    }

    let mut reader = FileReader::open(&table.loaded.storage, file, &schema.fields).await?;
    let (mut rest, mut start) = (&wanted[..], 0);
    while !rest.is_empty()
        && let Some(stored) = reader.next().await?
    {
        let end = start + stored.len() as i64;
        let here = rest.split_off(..rest.partition_point(|(position, _)| *position < end));
        for (position, at) in here.unwrap_or_default() {
            let Pending { row: Some(row), unchanged, .. } = &mut *pending[*at].1 else { continue };
            let stored = &stored[(position - start) as usize];
            unchanged.iter().for_each(|column| row[*column] = stored[*column].clone());
        }
        start = end;
    }
    Ok(())
}
