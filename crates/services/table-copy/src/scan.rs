//! Reads all rows of a snapshot in the order of their keys.
//!
//! A scan reads only keys, and mostly just those of a few blocks of each segment. It yields ranges of the versions
//! of segments, whose records or columns other threads can read.

use std::ops::Range;
use std::sync::Arc;

use crate::Result;
use crate::cursor::{Cursor, Cursors};
use crate::derived::{ColumnId, Part};
use crate::page::Page;
use crate::run::{Entry, Run};
use crate::snapshot::Snapshot;

pub struct Scan {
    snapshot: Snapshot,
    versions: Cursors,
    /// The last key whose version in the snapshot has been passed.
    last_key: Option<Vec<u8>>,
}

/// Some rows of a scan, from at most one segment of each run.
#[derive(Default)]
pub struct Batch {
    pub segments: Vec<Segment>,
    /// For consecutive rows, the index of their segment and their positions there.
    pub rows: Vec<(usize, Range<usize>)>,
}

impl Batch {
    /// Adds `count` rows from a cursor on. Returns false if they belong to the next batch.
    fn add(&mut self, part: &Arc<Part>, cursor: &Cursor, count: usize) -> bool {
        let index = self.segments.iter().position(|it| it.id.0 == cursor.source);
        let index = index.unwrap_or_else(|| {
            let number = part.run.segment_of(cursor.block);
            let (id, blocks) = ((cursor.source, number), part.run.blocks_of(number));
            self.segments.push(Segment { part: Arc::clone(part), id, blocks });
            self.segments.len() - 1
        });
        let segment = &self.segments[index];
        if !segment.blocks.contains(&cursor.block) {
            return false;
        }

        let start = segment.position_of(cursor.block) + cursor.row;
        match self.rows.last_mut() {
            Some((same, rows)) if *same == index && rows.end == start => rows.end += count,
            _ => self.rows.push((index, start..start + count)),
        }
        true
    }
}

impl Snapshot {
    pub fn scan(&self) -> Result<Scan> {
        let versions = Cursors::seek(self.parts.iter().map(|part| &part.run), &[], false)?;
        Ok(Scan { snapshot: self.clone(), versions, last_key: None })
    }
}

/// The position of the last version of a cursor's block that it reaches before the key `next`.
fn last_before(cursor: &Cursor, next: Option<&[u8]>) -> usize {
    let is_before = |item: &[u8]| next.is_none_or(|next| Entry::decode(item).key < next);
    let last = cursor.keys.count() - 1;
    if is_before(cursor.keys.get(last)) {
        last
    } else if cursor.row == last || !is_before(cursor.keys.get(cursor.row + 1)) {
        cursor.row
    } else {
        cursor.keys.partition_point(is_before) - 1
    }
}

/// The last block of its segment up to which the blocks after `block` have only rows before the key
/// `next`. The directory shows that, so their keys need not be read.
fn last_whole_block(run: &Run, block: usize, end: i64, next: Option<&[u8]>) -> usize {
    let is_whole = |&later: &usize| {
        run.segment_of(later) == run.segment_of(block)
            && run.has_only_rows(later, end)
            && run.has_only_rows(later + 1, end)
            && next.is_none_or(|next| run.first_key(later + 1) <= next)
    };
    (block + 1..run.block_count() - 1).take_while(is_whole).last().unwrap_or(block)
}

impl Scan {
    /// Returns `None` at the end.
    pub fn next_batch(&mut self) -> Result<Option<Batch>> {
        let (mut batch, end) = (Batch::default(), self.snapshot.end);
        while let Some((cursor, next)) = self.versions.with_next_key() {
            let Entry { key, offset, is_deletion } = cursor.entry();
            if offset < end && self.last_key.as_deref() != Some(key) {
                let part = &self.snapshot.parts[cursor.source];
                let has_only_rows = part.run.has_only_rows(cursor.block, end);
                let last = if has_only_rows { last_before(cursor, next) } else { cursor.row };
                let (mut block, mut count) = (cursor.block, last + 1 - cursor.row);
                if has_only_rows && last + 1 == cursor.keys.count() {
                    block = last_whole_block(&part.run, block, end, next);
                }
                if block > cursor.block {
                    let [from, to] =
                        [cursor.block, block].map(|it| part.run.versions_before(it + 1));
                    count += (to - from) as usize;
                }
                if !is_deletion && !batch.add(part, cursor, count) {
                    break;
                }

                let last_key = Entry::decode(cursor.keys.get(last)).key;
                last_key.clone_into(self.last_key.get_or_insert_default());
                // With the last row of its page, the next step leads to the block after `block`.
                let cursor = self.versions.current().expect("it has just been read");
                (cursor.block, cursor.row) = (block, last);
            }
            self.versions.step()?;
        }
        Ok((!batch.rows.is_empty()).then_some(batch))
    }
}

/// Consecutive blocks of a run, which never change.
pub struct Segment {
    part: Arc<Part>,
    /// The position of its run in the snapshot, and its own in that run.
    pub id: (usize, usize),
    blocks: Range<usize>,
}

impl Segment {
    /// The position of a block's first version.
    fn position_of(&self, block: usize) -> usize {
        let run = &self.part.run;
        (run.versions_before(block) - run.versions_before(self.blocks.start)) as usize
    }

    pub fn records(&self) -> Result<Records> {
        let page = |block| Ok((self.position_of(block), self.part.run.records(block)?));
        self.blocks.clone().map(page).collect::<Result<_>>().map(Records)
    }

    pub fn keeps_columns(&self) -> bool {
        self.part.keeps_columns()
    }

    pub fn has_room_for(&self, ids: &[ColumnId]) -> bool {
        self.part.has_room_for(ids)
    }

    /// The chunk that a reader has given to [`Segment::keep_column`].
    pub fn column(&self, id: ColumnId) -> Result<Option<Vec<u8>>> {
        self.part.column(id, self.id.1)
    }

    /// Keeps the values that a column has in this segment's records, if there is room.
    pub fn keep_column(&self, id: ColumnId, chunk: &[u8]) {
        // The next reader decodes the records again, and the writer reports a lack of space.
        let _ = self.part.keep_column(id, self.id.1, chunk);
    }
}

/// The record at each position of a segment, which is empty for a deletion.
pub struct Records(Vec<(usize, Page)>);

impl Records {
    pub fn get(&self, position: usize) -> &[u8] {
        let (start, page) = &self.0[self.0.partition_point(|(start, _)| *start <= position) - 1];
        page.get(position - start)
    }

    pub fn iter(&self) -> impl Iterator<Item = &[u8]> {
        self.0.iter().flat_map(|(_, page)| page.iter())
    }
}
