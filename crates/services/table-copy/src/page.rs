//! A list of byte strings. It has their bytes, the end of each (4 bytes), and their number (4).

use bytes::Bytes;

#[derive(Clone)]
pub struct Page {
    bytes: Bytes,
    count: usize,
    ends_start: usize,
}

#[inline]
fn number_at(bytes: &[u8], position: usize) -> usize {
    u32::from_le_bytes(*bytes[position..].first_chunk().expect("a page has its ends")) as usize
}

impl Page {
    /// `bytes` must be those of a [`PageBuilder`], which their checksum shows.
    pub(crate) fn new(bytes: Bytes) -> Page {
        let count = number_at(&bytes, bytes.len() - 4);
        Page { ends_start: bytes.len() - 4 * (count + 1), bytes, count }
    }

    pub(crate) fn count(&self) -> usize {
        self.count
    }

    #[inline]
    fn range(&self, index: usize) -> std::ops::Range<usize> {
        let end_of = |index| number_at(&self.bytes, self.ends_start + 4 * index);
        index.checked_sub(1).map_or(0, end_of)..end_of(index)
    }

    #[inline]
    pub fn get(&self, index: usize) -> &[u8] {
        &self.bytes[self.range(index)]
    }

    pub fn iter(&self) -> impl Iterator<Item = &[u8]> {
        (0..self.count).map(|index| self.get(index))
    }

    /// The number of leading items for which `is_before` holds.
    pub(crate) fn partition_point(&self, is_before: impl Fn(&[u8]) -> bool) -> usize {
        let (mut low, mut high) = (0, self.count);
        while low < high {
            let middle = low.midpoint(high);
            if is_before(self.get(middle)) { low = middle + 1 } else { high = middle }
        }
        low
    }
}

#[derive(Default)]
pub(crate) struct PageBuilder {
    bytes: Vec<u8>,
    ends: Vec<u32>,
}

impl PageBuilder {
    /// Adds an item that consists of `parts`.
    pub fn push(&mut self, parts: &[&[u8]]) {
        parts.iter().for_each(|part| self.bytes.extend_from_slice(part));
        self.ends.push(u32::try_from(self.bytes.len()).expect("a page is far smaller than 4 GiB"));
    }

    pub fn last(&self) -> Option<&[u8]> {
        let (_, earlier) = self.ends.split_last()?;
        Some(&self.bytes[earlier.last().map_or(0, |end| *end as usize)..])
    }

    pub fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    pub fn byte_size(&self) -> usize {
        self.bytes.len() + 4 * self.ends.len()
    }

    /// Appends the page to `out`, and begins the next page.
    pub fn move_to(&mut self, out: &mut Vec<u8>) {
        self.ends.push(self.ends.len() as u32);
        out.append(&mut self.bytes);
        self.ends.drain(..).for_each(|end| out.extend_from_slice(&end.to_le_bytes()));
    }
}
