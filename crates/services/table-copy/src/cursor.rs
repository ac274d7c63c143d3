//! Reads the versions of several runs in one order.

use std::sync::Arc;

use crate::Result;
use crate::page::Page;
use crate::run::{Entry, Run};

/// A version in a run.
pub(crate) struct Cursor {
    run: Arc<Run>,
    /// The position of the run among those of [`Cursors`].
    pub source: usize,
    pub block: usize,
    pub row: usize,
    pub keys: Page,
    records: Option<Page>,
}

impl Cursor {
    /// The first version from `key` on or, in reverse, the last one before it.
    fn seek(run: &Arc<Run>, key: &[u8], is_reversed: bool) -> Result<Option<Cursor>> {
        let before = run.blocks_before(key);
        if run.block_count() == 0 || before == 0 && is_reversed {
            return Ok(None);
        }

        let block = before.saturating_sub(1);
        let keys = run.keys(block)?;
        let earlier = keys.partition_point(|item| Entry::decode(item).key < key);

        let row = earlier.saturating_sub(1);
        let mut cursor = Cursor { run: run.clone(), source: 0, block, row, keys, records: None };
        let exists = is_reversed || earlier == 0 || cursor.step(false)?;
        Ok(exists.then_some(cursor))
    }

    #[inline]
    pub fn entry(&self) -> Entry<'_> {
        Entry::decode(self.keys.get(self.row))
    }

    pub fn with_record(&mut self) -> Result<(Entry<'_>, &[u8])> {
        let records = match &mut self.records {
            Some(records) => records,
            none => none.insert(self.run.records(self.block)?),
        };
        Ok((Entry::decode(self.keys.get(self.row)), records.get(self.row)))
    }

    /// Returns false at the end of the run.
    #[inline]
    fn step(&mut self, is_reversed: bool) -> Result<bool> {
        let moved = |at: usize, count| {
            at.checked_add_signed(if is_reversed { -1 } else { 1 }).filter(|it| *it < count)
        };
        if let Some(row) = moved(self.row, self.keys.count()) {
            self.row = row;
            return Ok(true);
        }

        let Some(block) = moved(self.block, self.run.block_count()) else { return Ok(false) };
        (self.block, self.keys, self.records) = (block, self.run.keys(block)?, None);
        self.row = if is_reversed { self.keys.count() - 1 } else { 0 };
        Ok(true)
    }
}

pub(crate) struct Cursors {
    /// The last one has the next version. That is mostly the cursor of the largest run again, so a
    /// step takes one comparison.
    sorted: Vec<Cursor>,
    is_reversed: bool,
}

impl Cursors {
    /// Begins at `key` or, in reverse, before it.
    pub fn seek<'a>(
        runs: impl IntoIterator<Item = &'a Arc<Run>>,
        key: &[u8],
        is_reversed: bool,
    ) -> Result<Cursors> {
        let mut cursors = Cursors { sorted: Vec::new(), is_reversed };
        for (source, run) in runs.into_iter().enumerate() {
            if let Some(cursor) = Cursor::seek(run, key, is_reversed)? {
                cursors.sorted.push(Cursor { source, ..cursor });
                cursors.sort_last();
            }
        }
        Ok(cursors)
    }

    #[inline]
    pub fn current(&mut self) -> Option<&mut Cursor> {
        self.sorted.last_mut()
    }

    /// The current cursor, and the key that is next among the others.
    pub fn with_next_key(&self) -> Option<(&Cursor, Option<&[u8]>)> {
        let (current, others) = self.sorted.split_last()?;
        Some((current, others.last().map(|next| next.entry().key)))
    }

    #[inline]
    pub fn step(&mut self) -> Result<()> {
        let Some(cursor) = self.sorted.last_mut() else { return Ok(()) };
        match cursor.step(self.is_reversed)? {
            true => self.sort_last(),
            false => _ = self.sorted.pop(),
        }
        Ok(())
    }

    #[inline]
    fn sort_last(&mut self) {
        for index in (1..self.sorted.len()).rev() {
            let [other, own] = [index - 1, index].map(|it| self.sorted[it].entry().order());
            if (own < other) != self.is_reversed {
                break;
            }
            self.sorted.swap(index - 1, index);
        }
    }
}
