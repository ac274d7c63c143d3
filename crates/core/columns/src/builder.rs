//! Collects values into a column of the narrowest kind that has them all.

use std::ops::Range;

use arrow_buffer::{Buffer, NullBufferBuilder};

use crate::column::{Column, range_of, span};
use crate::datum::{Datum, Kind};
use crate::numbers::{power, scaled};

/// It copies all bytes, and so keeps no other column in memory. Consecutive rows can share them.
pub struct Builder {
    kind: Kind,
    slots: Vec<i64>,
    nulls: NullBufferBuilder,
    heap: Vec<u8>,
}

impl Default for Builder {
    fn default() -> Builder {
        let nulls = NullBufferBuilder::new(0);
        Builder { kind: Kind::Null, slots: Vec::new(), nulls, heap: Vec::new() }
    }
}

impl Builder {
    pub(crate) fn len(&self) -> usize {
        self.slots.len()
    }

    pub fn byte_size(&self) -> usize {
        8 * self.slots.len() + self.heap.len()
    }

    #[inline]
    pub fn push(&mut self, datum: Datum<'_>) {
        let slot = match datum {
            Datum::Null => 0,
            Datum::Number(kind, slot) if kind == self.kind => slot,
            Datum::Bytes(kind, bytes) if kind == self.kind => store(&mut self.heap, bytes),
            _ => self.of_other_kind(datum),
        };
        self.slots.push(slot);
        self.nulls.append(!matches!(datum, Datum::Null));
    }

    /// The slot of a value that has another kind than the earlier ones.
    fn of_other_kind(&mut self, datum: Datum<'_>) -> i64 {
        match datum {
            Datum::Number(kind, slot) if self.kind == Kind::Null => {
                self.kind = kind;
                slot
            }
            Datum::Bytes(kind, bytes) if self.kind == Kind::Null => {
                self.kind = kind;
                store(&mut self.heap, bytes)
            }
            _ => self.as_decimal(datum).unwrap_or_else(|| self.as_mixed(datum)),
        }
    }

    /// Adds the last value again, which must not be NULL, without a copy of its bytes.
    pub fn repeat_last(&mut self) {
        self.slots.extend_from_within(self.slots.len() - 1..);
        self.nulls.append_non_null();
    }

    /// The slot of a decimal with other places. The earlier ones get those if they are more.
    fn as_decimal(&mut self, datum: Datum<'_>) -> Option<i64> {
        let Datum::Number(kind @ Kind::Decimal { places, scale }, slot) = datum else {
            return None;
        };
        let own = match self.kind {
            Kind::Decimal { places: own, scale: same } if same == scale => own,
            _ => return None,
        };

        if places < own {
            return slot.checked_mul(power(own - places)?);
        }
        self.slots = scaled(&self.slots, places - own)?.into_owned();
        self.kind = kind;
        Some(slot)
    }

    fn as_mixed(&mut self, datum: Datum<'_>) -> i64 {
        if self.kind != Kind::Mixed {
            let mixed = Builder { kind: Kind::Mixed, ..Builder::default() };
            let earlier = std::mem::replace(self, mixed).finish();
            self.extend(&earlier, 0..earlier.len());
        }

        let start = self.heap.len();
        datum.write_mixed(&mut self.heap);
        span(start, self.heap.len() - start)
    }

    pub fn extend(&mut self, column: &Column, rows: Range<usize>) {
        if self.kind == Kind::Null {
            self.kind = column.kind();
        }
        if self.kind != column.kind() || column.has_nulls() {
            return rows.for_each(|row| self.push(column.get(row)));
        }

        self.nulls.append_n_non_nulls(rows.len());
        let (slots, heap) = (&column.slots()[rows], column.heap());
        if self.kind.has_bytes() {
            for same in slots.chunk_by(i64::eq) {
                let slot = store(&mut self.heap, &heap[range_of(same[0])]);
                self.slots.extend(std::iter::repeat_n(slot, same.len()));
            }
        } else {
            self.slots.extend_from_slice(slots);
        }
    }

    pub fn finish(self) -> Column {
        let heap = self.kind.has_bytes().then(|| Buffer::from_vec(self.heap));
        Column::new(self.kind, self.slots, self.nulls.build(), heap)
    }
}

#[inline]
fn store(heap: &mut Vec<u8>, bytes: &[u8]) -> i64 {
    heap.extend_from_slice(bytes);
    span(heap.len() - bytes.len(), bytes.len())
}
