//! The results of a condition, in SQL's logic of three values, and the kernels that compare.

use arrow_buffer::{BooleanBuffer, BooleanBufferBuilder, NullBuffer};

use crate::column::{Column, range_of};
use crate::datum::{Datum, Kind};
use crate::numbers::comparable;

#[derive(Clone, Copy)]
pub enum Comparison {
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

/// A row that is neither true nor false is NULL.
pub struct Truths {
    is_true: BooleanBuffer,
    is_false: BooleanBuffer,
}

/// Whether values of these kinds can be compared here.
fn is_same_type(a: Kind, b: Kind) -> bool {
    match (a, b) {
        (Kind::Decimal { .. }, Kind::Decimal { .. }) => true,
        _ => a == b && !matches!(a, Kind::Null | Kind::Other | Kind::Mixed),
    }
}

/// Whether small decimals meet some that no slot can hold, such as quotients.
fn has_large_decimals(a: Kind, b: Kind) -> bool {
    matches!(
        (a, b),
        (Kind::Decimal { .. }, Kind::Other | Kind::Mixed)
            | (Kind::Other | Kind::Mixed, Kind::Decimal { .. })
    )
}

#[inline]
fn pairwise(a: &[i64], b: &[i64], holds: impl Fn(i64, i64) -> bool) -> BooleanBuffer {
    let word = |(a, b): (&[i64], &[i64])| {
        a.iter().zip(b).rev().fold(0, |word, (a, b)| word << 1 | u64::from(holds(*a, *b))).to_le()
    };
    let words = Vec::from_iter(a.chunks(64).zip(b.chunks(64)).map(word));
    BooleanBuffer::new(words.into(), 0, a.len())
}

/// Tests `a = b`, or else `a < b`.
fn tested(a: &Column, b: &Column, is_equality: bool) -> Option<Truths> {
    let results = if has_large_decimals(a.kind(), b.kind()) {
        let mut keys = [Vec::new(), Vec::new()];
        BooleanBuffer::collect_bool(a.len(), |row| {
            for (key, column) in keys.iter_mut().zip([a, b]) {
                key.clear();
                column.get(row).write_key(false, true, key);
            }
            if is_equality { keys[0] == keys[1] } else { keys[0] < keys[1] }
        })
    } else if a.kind().has_bytes() {
        let (x, y, left, right) = (a.slots(), b.slots(), a.heap(), b.heap());
        match is_equality {
            true => pairwise(x, y, |x, y| left[range_of(x)] == right[range_of(y)]),
            false => pairwise(x, y, |x, y| left[range_of(x)] < right[range_of(y)]),
        }
    } else {
        let [x, y] = comparable(a, b)?;
        if is_equality { pairwise(&x, &y, |x, y| x == y) } else { pairwise(&x, &y, |x, y| x < y) }
    };
    Some(Truths::new(results, NullBuffer::union(a.nulls().as_ref(), b.nulls().as_ref())))
}

impl Truths {
    pub(crate) fn new(results: BooleanBuffer, nulls: Option<NullBuffer>) -> Truths {
        match nulls.as_ref().map(NullBuffer::inner) {
            Some(known) => Truths { is_true: &results & known, is_false: &!&results & known },
            None => Truths { is_false: !&results, is_true: results },
        }
    }

    pub(crate) fn of_bytes(column: &Column, holds: impl Fn(&[u8]) -> bool) -> Truths {
        let results = column.map_bytes(|bytes, _| holds(bytes));
        Truths::new(BooleanBuffer::collect_bool(results.len(), |row| results[row]), column.nulls())
    }

    pub fn unknown(len: usize) -> Truths {
        Truths { is_true: BooleanBuffer::new_unset(len), is_false: BooleanBuffer::new_unset(len) }
    }

    pub fn of_column(column: &Column) -> Option<Truths> {
        match column.kind() {
            Kind::Null => Some(Truths::unknown(column.len())),
            Kind::Boolean => {
                let results = pairwise(column.slots(), column.slots(), |slot, _| slot != 0);
                Some(Truths::new(results, column.nulls()))
            }
            _ => None,
        }
    }

    pub fn is_null(column: &Column) -> Truths {
        let known = column.nulls().map(NullBuffer::into_inner);
        Truths::new(known.unwrap_or_else(|| BooleanBuffer::new_set(column.len())), None).negated()
    }

    pub fn compare(comparison: Comparison, a: &Column, b: &Column) -> Option<Truths> {
        if a.kind() == Kind::Null || b.kind() == Kind::Null {
            return Some(Truths::unknown(a.len()));
        } else if !is_same_type(a.kind(), b.kind()) && !has_large_decimals(a.kind(), b.kind()) {
            return None;
        }

        match comparison {
            Comparison::Equal => tested(a, b, true),
            Comparison::NotEqual => tested(a, b, true).map(Truths::negated),
            Comparison::Less => tested(a, b, false),
            Comparison::LessOrEqual => tested(b, a, false).map(Truths::negated),
            Comparison::Greater => tested(b, a, false),
            Comparison::GreaterOrEqual => tested(a, b, false).map(Truths::negated),
        }
    }

    /// IN, for a sorted list.
    pub fn is_member(column: &Column, list: &Column) -> Option<Truths> {
        const MAX_SCANNED_ITEMS: usize = 8;
        if !is_same_type(column.kind(), list.kind()) {
            return None;
        }

        let items = (0..list.len()).map(|row| list.get(row)).filter(|it| *it != Datum::Null);
        let items = Vec::from_iter(items);
        let has_one_form = column.kind().is_whole() || column.kind().has_bytes();
        let is_found = |value: Datum<'_>| match value {
            Datum::Null => false,
            value if has_one_form && items.len() <= MAX_SCANNED_ITEMS => items.contains(&value),
            value => items.binary_search_by(|item| item.order(value)).is_ok(),
        };

        let found = if column.kind().has_bytes() {
            Truths::of_bytes(column, |bytes| is_found(Datum::Bytes(column.kind(), bytes)))
        } else {
            let found = BooleanBuffer::collect_bool(column.len(), |row| is_found(column.get(row)));
            Truths::new(found, column.nulls())
        };
        Some(match list.has_nulls() {
            true => Truths { is_true: found.is_true, ..Truths::unknown(column.len()) },
            false => found,
        })
    }

    pub fn negated(self) -> Truths {
        Truths { is_true: self.is_false, is_false: self.is_true }
    }

    pub fn with_null_as_false(self) -> Truths {
        Truths::new(self.is_true, None)
    }

    pub fn and(&self, other: &Truths) -> Truths {
        Truths {
            is_true: &self.is_true & &other.is_true,
            is_false: &self.is_false | &other.is_false,
        }
    }

    pub fn false_count(&self) -> usize {
        self.is_false.count_set_bits()
    }

    pub fn true_rows(&self) -> Vec<u32> {
        rows_of(&self.is_true)
    }

    /// The rows that are true or NULL.
    pub fn undenied_rows(&self) -> Vec<u32> {
        rows_of(&!&self.is_false)
    }

    /// Of `rows`, for which these are the results: those that are true, and the others.
    pub fn partition(&self, rows: &[u32]) -> (Vec<u32>, Vec<u32>) {
        let among = |bits: &BooleanBuffer| bits.set_indices().map(|at| rows[at]).collect();
        (among(&self.is_true), among(&!&self.is_true))
    }

    /// Puts the results at `rows`, among `len` others that are NULL.
    pub fn spread(&self, rows: &[u32], len: usize) -> Truths {
        let spread = |bits: &BooleanBuffer| {
            let mut all = BooleanBufferBuilder::new(len);
            all.append_n(len, false);
            bits.set_indices().for_each(|at| all.set_bit(rows[at] as usize, true));
            all.build()
        };
        Truths { is_true: spread(&self.is_true), is_false: spread(&self.is_false) }
    }

    pub fn to_column(&self) -> Column {
        let slots = self.is_true.iter().map(i64::from).collect();
        Column::new(Kind::Boolean, slots, Some((&self.is_true | &self.is_false).into()), None)
    }
}

pub(crate) fn rows_of(bits: &BooleanBuffer) -> Vec<u32> {
    let mut rows = Vec::with_capacity(bits.count_set_bits());
    rows.extend(bits.set_indices_u32());
    rows
}
