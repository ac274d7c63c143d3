//! A column has a slot of 64 bits for each row, and Arrow's bitmap of the rows that are not NULL.
//!
//! A slot has a number, or the place of some bytes in a shared buffer. So one loop selects the rows
//! of all kinds, and copies no text.

use std::ops::Range;

use arrow_buffer::{BooleanBuffer, Buffer, NullBuffer, ScalarBuffer};

use crate::ABSENT;
use crate::builder::Builder;
use crate::datum::{Datum, Kind};

/// A slot's low bits have the length of its bytes. That allows 512 MiB each, and 32 GiB together.
const LENGTH_BITS: u32 = 29;

#[inline]
pub(crate) fn span(start: usize, length: usize) -> i64 {
    assert!(length >> LENGTH_BITS == 0, "SQL's limits keep a value far smaller");
    ((start as u64) << LENGTH_BITS | length as u64).cast_signed()
}

#[inline]
pub(crate) fn range_of(slot: i64) -> Range<usize> {
    let start = (slot.cast_unsigned() >> LENGTH_BITS) as usize;
    start..start + (slot & ((1 << LENGTH_BITS) - 1)) as usize
}

/// Cloning shares the buffers. A column of [`Kind::Null`] has none.
#[derive(Clone, Debug)]
pub struct Column {
    kind: Kind,
    len: usize,
    /// The slot of a NULL has any number, or the place of any bytes.
    slots: Option<ScalarBuffer<i64>>,
    nulls: Option<NullBuffer>,
    heap: Option<Buffer>,
}

impl Column {
    pub fn null(len: usize) -> Column {
        Column { kind: Kind::Null, len, slots: None, nulls: None, heap: None }
    }

    pub(crate) fn new(
        kind: Kind,
        slots: Vec<i64>,
        nulls: Option<NullBuffer>,
        heap: Option<Buffer>,
    ) -> Column {
        if kind == Kind::Null {
            return Column::null(slots.len());
        }
        let nulls = nulls.filter(|it| it.null_count() > 0);
        Column { kind, len: slots.len(), slots: Some(slots.into()), nulls, heap }
    }

    pub fn of_bigints(numbers: Vec<i64>) -> Column {
        Column::new(Kind::BigInt, numbers, None, None)
    }

    pub fn repeated(datum: Datum<'_>, len: usize) -> Column {
        match datum {
            Datum::Null => Column::null(len),
            Datum::Number(kind, slot) => Column::new(kind, vec![slot; len], None, None),
            Datum::Bytes(kind, bytes) => {
                let heap = Buffer::from_vec(bytes.to_vec());
                Column::new(kind, vec![span(0, bytes.len()); len], None, Some(heap))
            }
        }
    }

    /// Puts the values of each part at its rows. The other rows are NULL.
    pub fn merged(parts: &[(Vec<u32>, Column)], len: usize) -> Column {
        let (mut all, mut places) = (Builder::default(), vec![ABSENT; len]);
        for (rows, part) in parts {
            rows.iter().zip(all.len() as u32..).for_each(|(row, it)| places[*row as usize] = it);
            all.extend(part, 0..part.len);
        }
        all.finish().take_or_null(&places)
    }

    #[inline]
    pub fn kind(&self) -> Kind {
        self.kind
    }

    #[inline]
    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    #[inline]
    pub(crate) fn slots(&self) -> &[i64] {
        self.slots.as_deref().unwrap_or_default()
    }

    #[inline]
    pub(crate) fn heap(&self) -> &[u8] {
        self.heap.as_deref().unwrap_or_default()
    }

    /// `None` if no row is NULL.
    pub(crate) fn nulls(&self) -> Option<NullBuffer> {
        if self.kind == Kind::Null {
            Some(NullBuffer::new_null(self.len))
        } else {
            self.nulls.clone()
        }
    }

    #[inline]
    pub(crate) fn has_nulls(&self) -> bool {
        self.kind == Kind::Null || self.nulls.is_some()
    }

    #[inline]
    pub(crate) fn is_null(&self, row: usize) -> bool {
        self.kind == Kind::Null || self.nulls.as_ref().is_some_and(|it| it.is_null(row))
    }

    #[inline]
    pub(crate) fn bytes(&self, row: usize) -> &[u8] {
        &self.heap()[range_of(self.slots()[row])]
    }

    #[inline]
    pub fn get(&self, row: usize) -> Datum<'_> {
        match self.kind {
            _ if self.is_null(row) => Datum::Null,
            Kind::Text | Kind::Bytes | Kind::Other => Datum::Bytes(self.kind, self.bytes(row)),
            Kind::Mixed => Datum::of_mixed(self.bytes(row)),
            kind => Datum::Number(kind, self.slots()[row]),
        }
    }

    /// A result for the bytes of each row, and their start in the buffer. If many rows must share
    /// their bytes, a recent result is used again.
    #[inline]
    pub(crate) fn map_bytes<T: Copy>(&self, mut compute: impl FnMut(&[u8], usize) -> T) -> Vec<T> {
        const RECENT: usize = 512;
        let heap = self.heap();
        let mut of_slot = |slot: i64| compute(&heap[range_of(slot)], range_of(slot).start);
        if self.len < RECENT || heap.len() > 2 * self.len {
            return self.slots().iter().map(|slot| of_slot(*slot)).collect();
        }

        let mut recent = [None; RECENT];
        let remembered = |&slot: &i64| {
            let hash = slot.cast_unsigned().wrapping_mul(0x9e37_79b9_7f4a_7c15);
            match &mut recent[(hash >> (64 - RECENT.ilog2())) as usize] {
                Some((same, result)) if *same == slot => *result,
                entry => entry.insert((slot, of_slot(slot))).1,
            }
        };
        self.slots().iter().map(remembered).collect()
    }

    /// The size of a copy that shares no bytes.
    pub fn byte_size(&self) -> usize {
        let spans = if self.kind.has_bytes() { self.slots() } else { &[] };
        8 * self.len + spans.iter().map(|slot| range_of(*slot).len()).sum::<usize>()
    }

    /// The same slots with another meaning.
    pub(crate) fn with_kind(&self, kind: Kind) -> Column {
        Column { kind, ..self.clone() }
    }

    /// Other slots for the same rows and bytes.
    pub(crate) fn with_slots(&self, kind: Kind, slots: Vec<i64>) -> Column {
        let heap = self.heap.clone().filter(|_| kind.has_bytes());
        Column::new(kind, slots, self.nulls.clone(), heap)
    }

    pub fn slice(&self, rows: Range<usize>) -> Column {
        let (start, len) = (rows.start, rows.len());
        let nulls = self.nulls.as_ref().map(|it| it.slice(start, len));
        Column {
            kind: self.kind,
            len,
            slots: self.slots.as_ref().map(|it| it.slice(start, len)),
            nulls: nulls.filter(|it| it.null_count() > 0),
            heap: self.heap.clone(),
        }
    }

    pub fn take(&self, rows: &[u32]) -> Column {
        if self.kind == Kind::Null {
            return Column::null(rows.len());
        }

        let slots = self.slots();
        let nulls = self.nulls.as_ref().map(|nulls| {
            BooleanBuffer::collect_bool(rows.len(), |at| nulls.is_valid(rows[at] as usize)).into()
        });
        let taken = rows.iter().map(|row| slots[*row as usize]).collect();
        Column::new(self.kind, taken, nulls, self.heap.clone())
    }

    /// Like [`Column::take`], with NULL for each row that is [`ABSENT`].
    pub fn take_or_null(&self, rows: &[u32]) -> Column {
        if self.kind == Kind::Null || !rows.contains(&ABSENT) {
            return self.take(rows);
        }

        let slots = self.slots();
        let is_valid = |at: usize| rows[at] != ABSENT && !self.is_null(rows[at] as usize);
        let nulls = BooleanBuffer::collect_bool(rows.len(), is_valid).into();
        let taken = rows.iter().map(|row| slots.get(*row as usize).copied().unwrap_or(0)).collect();
        Column::new(self.kind, taken, Some(nulls), self.heap.clone())
    }
}
