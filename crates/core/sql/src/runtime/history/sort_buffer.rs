//! Keeps the versions of a table's rows in the order of their arrival, and finds the last one of
//! each key by sorting them.

use super::version::Version;

const BLOCK_BYTES: usize = 64 << 10;
/// The number of a key's bytes that are sorted at once. A [`Slot`] has five more for a position.
const CHUNK_BYTES: usize = 11;
const POSITION_MASK: u128 = (1 << 40) - 1;

/// A part of a version's key, followed by the version's position. Sorting these numbers reads no
/// other memory, and leaves the versions of a key in the order of their arrival.
pub(super) type Slot = u128;

#[derive(Default)]
pub(super) struct SortBuffer {
    /// One allocation would need twice its memory while it grows.
    blocks: Vec<Vec<u8>>,
    count: usize,
    has_deletions: bool,
    bytes: usize,
}

/// The memory for keeping and sorting a version.
#[inline(always)]
pub(super) fn buffered_bytes(version: Version<'_>) -> usize {
    version.0.len() + size_of::<Slot>()
}

#[inline(always)]
fn position_of(slot: Slot) -> usize {
    (slot & POSITION_MASK) as usize
}

#[inline(always)]
fn slot_of(key: &[u8], position: usize) -> Slot {
    let mut bytes = [0; size_of::<Slot>()];
    match key.first_chunk::<CHUNK_BYTES>() {
        Some(chunk) => bytes[..CHUNK_BYTES].copy_from_slice(chunk),
        None => bytes[..key.len()].copy_from_slice(key),
    }
    Slot::from_be_bytes(bytes) | position as Slot
}

impl SortBuffer {
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn push(&mut self, version: Version<'_>) {
        if self.blocks.last().is_none_or(|block| block.len() + version.0.len() > BLOCK_BYTES) {
            self.blocks.last_mut().into_iter().for_each(Vec::shrink_to_fit);
            self.blocks.push(Vec::with_capacity(self.bytes.min(BLOCK_BYTES)));
        }

        self.blocks.last_mut().expect("a block with room").extend_from_slice(version.0);
        self.count += 1;
        self.has_deletions |= version.is_deletion();
        self.bytes += buffered_bytes(version);
    }

    #[inline(always)]
    pub fn get(&self, slot: Slot) -> Version<'_> {
        let position = position_of(slot);
        Version::first_of(&self.blocks[position / BLOCK_BYTES][position % BLOCK_BYTES..])
    }

    /// The memory of some versions.
    pub fn bytes_of(&self, slots: &[Slot]) -> usize {
        if slots.len() == self.count {
            return self.bytes;
        }
        slots.iter().map(|slot| buffered_bytes(self.get(*slot))).sum()
    }

    /// The last version of each key, in the order of the keys.
    pub fn latest(&self, with_deletions: bool) -> Vec<Slot> {
        const REPLACED: Slot = Slot::MAX;
        let mut slots = self.slots();

        // Each of these ranges is sorted by the first `depth` bytes of its keys.
        slots.sort_unstable();
        let mut ranges = vec![(0..slots.len(), CHUNK_BYTES)];
        while let Some((range, depth)) = ranges.pop() {
            let is_tie = |a: Slot, b: Slot| (a ^ b) <= POSITION_MASK;
            let Some(start) =
                (range.start + 1..range.end).find(|at| is_tie(slots[at - 1], slots[*at]))
            else {
                continue;
            };
            let first = slots[start - 1];
            let end = (start..range.end).find(|at| !is_tie(first, slots[*at])).unwrap_or(range.end);
            ranges.push((end..range.end, depth));

            // No key starts with another, so if one of them ends here, all are equal.
            if self.get(first).key().len() <= depth {
                slots[start - 1..end - 1].fill(REPLACED);
                continue;
            }

            let tied = &mut slots[start - 1..end];
            for slot in tied.iter_mut() {
                *slot = slot_of(&self.get(*slot).key()[depth..], position_of(*slot));
            }
            tied.sort_unstable();
            ranges.push((start - 1..end, depth + CHUNK_BYTES));
        }

        let keeps_all = with_deletions || !self.has_deletions;
        slots.retain(|slot| *slot != REPLACED && (keeps_all || !self.get(*slot).is_deletion()));
        slots
    }

    /// Removes all other versions, which invalidates every slot.
    pub fn retain(&mut self, mut slots: Vec<Slot>) {
        if slots.len() == self.count {
            return;
        }
        slots.iter_mut().for_each(|slot| *slot &= POSITION_MASK);
        slots.sort_unstable();

        let mut positions = slots.into_iter().map(position_of).peekable();
        for (index, block) in std::mem::take(self).blocks.into_iter().enumerate() {
            while let Some(position) = positions.next_if(|it| it / BLOCK_BYTES == index) {
                self.push(Version::first_of(&block[position % BLOCK_BYTES..]));
            }
        }
    }

    fn slots(&self) -> Vec<Slot> {
        let mut slots = Vec::with_capacity(self.count);
        for (index, block) in self.blocks.iter().enumerate() {
            let mut offset = 0;
            while offset < block.len() {
                let version = Version::first_of(&block[offset..]);
                slots.push(slot_of(version.key(), index * BLOCK_BYTES + offset));
                offset += version.0.len();
            }
        }
        slots
    }
}
