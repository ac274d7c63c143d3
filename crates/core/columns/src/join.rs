//! The right side of a hash join, and the search for the partners of left rows in it.
//!
//! The rows of both sides begin with their keys. A key with a NULL has no partner.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

use arrow_buffer::BooleanBuffer;

use crate::batch::{Batch, BatchBuilder};
use crate::column::Column;
use crate::keys::KeyTable;
use crate::truths::{Truths, rows_of};
use crate::{ABSENT, BATCH_ROWS};

/// What a join needs of its right side.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum KeptRows {
    /// Only whether a key has any.
    Keys,
    /// Those that can have a partner.
    Matchable,
    /// All, and whether each has had a partner.
    All,
}

pub struct JoinBuilder {
    key_count: usize,
    kept: KeptRows,
    keys: KeyTable,
    /// The number of each row's key.
    ids: Vec<u32>,
    rows: BatchBuilder,
}

impl JoinBuilder {
    /// `width` is that of a row without its key.
    pub fn new(key_count: usize, width: usize, kept: KeptRows, seed: u64) -> JoinBuilder {
        let (keys, rows) = (KeyTable::new(key_count, seed), BatchBuilder::new(width));
        JoinBuilder { key_count, kept, keys, ids: Vec::new(), rows }
    }

    /// Removes the rows that the join does not need, because their keys have a NULL.
    pub fn needed(&self, batch: Batch) -> Batch {
        match batch.project(0..self.key_count).nulls() {
            Some(nulls) if self.kept != KeptRows::All => batch.take(&rows_of(nulls.inner())),
            _ => batch,
        }
    }

    pub fn push(&mut self, batch: Batch) {
        let (keys, rows) = batch.split(self.key_count);
        let ids = self.keys.insert(&keys);
        if self.kept == KeptRows::Keys {
            self.ids.extend(self.ids.len() as u32..self.keys.len() as u32);
        } else {
            self.ids.extend(ids);
            self.rows.append(&rows);
        }
    }

    /// The size of the table that it will become.
    pub fn byte_size(&self) -> usize {
        self.keys.byte_size() + 4 * self.keys.len() + 9 * self.ids.len() + self.rows.byte_size()
    }

    fn take_rows(&mut self) -> Batch {
        let rows = self.rows.finish();
        if self.kept == KeptRows::Keys {
            Batch::null(rows.columns.len(), self.ids.len())
        } else {
            rows
        }
    }

    /// Removes the rows, and returns them with their keys, at most `count` at a time.
    pub fn drain(&mut self, count: usize) -> impl Iterator<Item = Batch> + use<> {
        let (keys, rows) = (self.keys.take_keys(), self.take_rows());
        let ids = std::mem::take(&mut self.ids);
        self.keys = KeyTable::new(self.key_count, 0);

        (0..ids.len()).step_by(count).map(move |start| {
            let range = start..ids.len().min(start + count);
            keys.take(&ids[range.clone()]).beside(rows.slice(range))
        })
    }

    pub fn finish(mut self) -> JoinTable {
        let rows = self.take_rows();
        self.keys.take_keys();

        let (mut starts, mut order) = (Vec::new(), Vec::new());
        if self.keys.len() < self.ids.len() {
            // Each entry is first the end of its key's rows, and moves to their start.
            starts = vec![0; self.keys.len() + 1];
            self.ids.iter().for_each(|id| starts[*id as usize] += 1);
            (1..starts.len()).for_each(|id| starts[id] += starts[id - 1]);

            order = vec![0; self.ids.len()];
            for (row, id) in self.ids.iter().enumerate().rev() {
                starts[*id as usize] -= 1;
                order[starts[*id as usize] as usize] = row as u32;
            }
        }

        let tracked = if self.kept == KeptRows::All { rows.len } else { 0 };
        let has_partner = (0..tracked).map(|_| AtomicBool::new(false)).collect();
        JoinTable { keys: self.keys, starts, order, rows, has_partner }
    }
}

/// Several threads can search it at once.
pub struct JoinTable {
    keys: KeyTable,
    /// For each key, where its rows begin in `order`. Both are empty if each key has one row, which
    /// then has its number.
    starts: Vec<u32>,
    order: Vec<u32>,
    /// The rows without their keys.
    pub rows: Batch,
    has_partner: Vec<AtomicBool>,
}

/// Rows of the left side, each with one of the right side or [`ABSENT`].
#[derive(Default)]
pub struct Pairs {
    pub left: Vec<u32>,
    pub right: Vec<u32>,
}

impl Pairs {
    #[inline]
    fn push(&mut self, left: u32, right: u32) {
        self.left.push(left);
        self.right.push(right);
    }

    pub fn take(&self, indexes: &[u32]) -> Pairs {
        let take = |rows: &[u32]| indexes.iter().map(|at| rows[*at as usize]).collect();
        Pairs { left: take(&self.left), right: take(&self.right) }
    }
}

/// The progress of a batch of left rows through their partners.
pub struct Probe {
    /// The left rows that have partners left, in their order, with those partners' places.
    open: Vec<(u32, Range<u32>)>,
    /// The first of those that [`Probe::next_pairs`] has not finished.
    next: usize,
    /// The first left row that [`Probe::padded`] has not passed.
    unpadded: u32,
    len: usize,
}

impl JoinTable {
    pub fn probe(&self, keys: &Batch) -> Probe {
        let mut ids = self.keys.find(keys);
        if let Some(nulls) = keys.nulls() {
            (!nulls.inner()).set_indices().for_each(|row| ids[row] = ABSENT);
        }

        let places = |id: u32| match self.starts.get(id as usize..id as usize + 2) {
            Some(&[start, end]) => start..end,
            _ => id..id + 1,
        };
        let found = (0..).zip(ids).filter(|(_, id)| *id != ABSENT);
        let open = found.map(|(row, id)| (row, places(id))).collect();
        Probe { open, next: 0, unpadded: 0, len: keys.len }
    }

    /// Adds the first `count` of a left row's remaining partners to `pairs`.
    #[inline]
    fn pair(&self, (row, places): &mut (u32, Range<u32>), count: usize, pairs: &mut Pairs) {
        for place in places.take(count) {
            pairs.push(*row, self.order.get(place as usize).copied().unwrap_or(place));
        }
    }

    pub fn note_partners(&self, pairs: &Pairs) {
        if !self.has_partner.is_empty() {
            let note = |row: &u32| self.has_partner[*row as usize].store(true, Ordering::Relaxed);
            pairs.right.iter().for_each(note);
        }
    }

    /// With [`KeptRows::All`], the rows that have had no partner.
    pub fn unpaired(&self) -> Batch {
        let rows = (0..).zip(&self.has_partner).filter(|(_, it)| !it.load(Ordering::Relaxed));
        self.rows.take(&Vec::from_iter(rows.map(|(row, _)| row)))
    }
}

impl Probe {
    /// The first left row that can have more pairs, or else the number of left rows.
    pub fn position(&self) -> usize {
        self.open.get(self.next).map_or(self.len, |(row, _)| *row as usize)
    }

    /// The next pairs with equal keys, in the order of the left and then of the right rows.
    pub fn next_pairs(&mut self, table: &JoinTable) -> Pairs {
        let mut pairs = Pairs::default();
        while pairs.left.len() < BATCH_ROWS
            && let Some(open) = self.open.get_mut(self.next)
        {
            table.pair(open, BATCH_ROWS - pairs.left.len(), &mut pairs);
            self.next += usize::from(open.1.is_empty());
        }
        pairs
    }

    /// Adds the left rows before `end` that have had no partner, in these pairs or in earlier ones.
    pub fn padded(&mut self, pairs: &Pairs, end: usize) -> Pairs {
        let mut padded = Pairs::default();
        for (&left, &right) in pairs.left.iter().zip(&pairs.right) {
            (self.unpadded..left).for_each(|row| padded.push(row, ABSENT));
            padded.push(left, right);
            self.unpadded = left + 1;
        }
        (self.unpadded..end as u32).for_each(|row| padded.push(row, ABSENT));
        self.unpadded = self.unpadded.max(end as u32);
        padded
    }

    /// Whether each left row has a partner with its key.
    pub fn has_partners(&self) -> Column {
        let mut marks = vec![false; self.len];
        self.open.iter().for_each(|(row, _)| marks[*row as usize] = true);
        Truths::new(marks.into(), None).to_column()
    }

    /// Whether each left row has a partner that `test` accepts.
    ///
    /// That returns the indexes of the accepted pairs, and stops at the first that fails. A failure
    /// counts only before a row's first match. The result then ends before that row.
    pub fn marks<E>(
        mut self,
        table: &JoinTable,
        mut test: impl FnMut(&Pairs) -> (Vec<u32>, Option<(usize, E)>),
    ) -> (Column, Option<E>) {
        let (mut marks, mut failure) = (vec![false; self.len], None);
        let mut count = 1;

        // Most rows have a match among their first partners, so each round takes more of them.
        while !self.open.is_empty() {
            count = count.min(BATCH_ROWS / self.open.len()).max(1);
            let mut pairs = Pairs::default();
            self.open.iter().for_each(|open| table.pair(&mut open.clone(), count, &mut pairs));

            let (accepted, failed) = test(&pairs);
            accepted.iter().for_each(|at| marks[pairs.left[*at as usize] as usize] = true);
            let tested_end = failed.as_ref().map_or(ABSENT, |(at, _)| pairs.left[*at]);
            if let Some((_, error)) = failed.filter(|_| !marks[tested_end as usize]) {
                marks.truncate(tested_end as usize);
                failure = Some(error);
            }

            self.open.retain_mut(|(row, places)| {
                if *row < tested_end {
                    places.start += count as u32;
                }
                marks.get(*row as usize) == Some(&false) && places.start < places.end
            });
            count *= 2;
        }
        (Truths::new(BooleanBuffer::from(marks), None).to_column(), failure)
    }
}
