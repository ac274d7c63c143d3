//! The bytes of a column in a temporary file. Only the process that wrote them reads them.
//!
//! A chunk has the kind, the number of rows, the bitmap if there are NULLs, and then each slot's
//! distance from the least one in as few bytes as all need. For texts, those are the lengths, which
//! the bytes follow. A column with few distinct texts is a chunk of those, and each row's place there.

use arrow_buffer::{BooleanBuffer, Buffer};

use crate::batch::Batch;
use crate::column::{Column, range_of, span};
use crate::datum::Kind;
use crate::keys::KeyTable;

fn write_count(count: usize, out: &mut Vec<u8>) {
    out.extend((count as u64).to_le_bytes());
}

fn write_numbers(numbers: &[i64], out: &mut Vec<u8>) {
    let least = numbers.iter().copied().min().unwrap_or(0);
    let distance = numbers.iter().map(|it| it.abs_diff(least)).max().unwrap_or(0);
    let width = (distance.max(1).ilog2() as usize / 8 + 1).next_power_of_two();

    out.extend(least.to_le_bytes());
    out.push(width as u8);
    numbers.iter().for_each(|it| out.extend_from_slice(&it.abs_diff(least).to_le_bytes()[..width]));
}

fn widened<const WIDTH: usize>(bytes: &[u8], least: i64) -> Vec<i64> {
    let widen = |narrow: &[u8; WIDTH]| {
        let mut wide = [0; 8];
        wide[..WIDTH].copy_from_slice(narrow);
        least.wrapping_add(i64::from_le_bytes(wide))
    };
    bytes.as_chunks().0.iter().map(widen).collect()
}

struct Reader(Buffer);

impl Reader {
    fn take(&mut self, length: usize) -> Buffer {
        let taken = self.0.slice_with_length(0, length);
        self.0.advance(length);
        taken
    }

    fn array<const N: usize>(&mut self) -> [u8; N] {
        let array = *self.0.first_chunk().expect("the chunk is whole");
        self.0.advance(N);
        array
    }

    fn count(&mut self) -> usize {
        u64::from_le_bytes(self.array()) as usize
    }

    fn numbers(&mut self, len: usize) -> Vec<i64> {
        let (least, [width]) = (i64::from_le_bytes(self.array()), self.array());
        let bytes = self.take(len * usize::from(width));
        match width {
            1 => widened::<1>(&bytes, least),
            2 => widened::<2>(&bytes, least),
            4 => widened::<4>(&bytes, least),
            _ => widened::<8>(&bytes, least),
        }
    }

    fn column(&mut self) -> Column {
        let (kind, len) = (Kind::of_code(self.array()), self.count());
        if kind == Kind::Null {
            return Column::null(len);
        }

        let has_nulls = self.array() == [1];
        let nulls =
            has_nulls.then(|| BooleanBuffer::new(self.take(len.div_ceil(8)), 0, len).into());
        let mut slots = self.numbers(len);
        let heap = kind.has_bytes().then(|| {
            let mut end = 0;
            for slot in &mut slots {
                (*slot, end) = (span(end, *slot as usize), end + *slot as usize);
            }
            self.take(end)
        });
        Column::new(kind, slots, nulls, heap)
    }
}

impl Column {
    pub fn to_chunk(&self) -> Vec<u8> {
        let dictionary = self.dictionary();
        let mut out = vec![dictionary.is_some().into()];
        match dictionary {
            Some((distinct, places)) => {
                distinct.write_chunk(&mut out);
                write_count(places.len(), &mut out);
                write_numbers(&Vec::from_iter(places.into_iter().map(i64::from)), &mut out);
            }
            None => self.write_chunk(&mut out),
        }
        out
    }

    /// The distinct texts and each row's place among them, if at most a quarter of the rows differ.
    fn dictionary(&self) -> Option<(Column, Vec<u32>)> {
        const STEP_ROWS: usize = 256;
        if self.kind() != Kind::Text {
            return None;
        }

        // The bound on the keys also bounds the cost of texts that are made to collide.
        let (mut keys, mut places) = (KeyTable::new(1, 0), Vec::with_capacity(self.len()));
        for start in (0..self.len()).step_by(STEP_ROWS) {
            let part = self.slice(start..self.len().min(start + STEP_ROWS));
            places.extend(keys.insert(&Batch { len: part.len(), columns: vec![part] }));
            if keys.len() > (self.len() / 4).min(4 * STEP_ROWS) {
                return None;
            }
        }
        Some((keys.take_keys().columns.pop()?, places))
    }

    fn write_chunk(&self, out: &mut Vec<u8>) {
        out.extend(self.kind().code());
        write_count(self.len(), out);
        if self.kind() == Kind::Null {
            return;
        }

        out.push(self.has_nulls().into());
        if let Some(nulls) = self.nulls() {
            out.extend_from_slice(&nulls.inner().sliced()[..self.len().div_ceil(8)]);
        }
        if !self.kind().has_bytes() {
            return write_numbers(self.slots(), out);
        }

        let lengths = Vec::from_iter(self.slots().iter().map(|it| range_of(*it).len() as i64));
        write_numbers(&lengths, out);
        (0..self.len()).for_each(|row| out.extend_from_slice(self.bytes(row)));
    }

    pub fn of_chunk(chunk: Vec<u8>) -> Column {
        let mut reader = Reader(Buffer::from_vec(chunk));
        let (has_dictionary, column) = (reader.array() == [1], reader.column());
        if !has_dictionary {
            return column;
        }

        let len = reader.count();
        let mut places = reader.numbers(len);
        if column.has_nulls() {
            return column.take(&Vec::from_iter(places.iter().map(|it| *it as u32)));
        }
        let distinct = column.slots();
        places.iter_mut().for_each(|it| *it = distinct[*it as usize]);
        column.with_slots(Kind::Text, places)
    }
}

impl Batch {
    pub(crate) fn to_chunks(&self) -> Vec<u8> {
        let mut out = Vec::new();
        write_count(self.len, &mut out);
        write_count(self.columns.len(), &mut out);
        self.columns.iter().for_each(|column| column.write_chunk(&mut out));
        out
    }

    pub(crate) fn of_chunks(chunks: Vec<u8>) -> Batch {
        let mut reader = Reader(Buffer::from_vec(chunks));
        let (len, width) = (reader.count(), reader.count());
        Batch { columns: (0..width).map(|_| reader.column()).collect(), len }
    }
}
