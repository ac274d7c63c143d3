//! Producer ids in blocks of a thousand: the controller hands out a block, the broker hands out its
//! ids.
//!
//! A producer id is never issued twice, even across restarts, because its block is recorded in the
//! metadata log before any id from it is issued.

use std::sync::{Mutex, PoisonError};

use headwater_base::ProducerId;

/// The block of producer ids from which this broker currently allocates.
#[derive(Debug, Default)]
pub struct ProducerIds {
    block: Mutex<Block>,
}

#[derive(Debug, Default)]
struct Block {
    next: i64,
    end: i64,
}

impl ProducerIds {
    fn block(&self) -> std::sync::MutexGuard<'_, Block> {
        self.block.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes the next producer id from this broker's current block of ids; `None` if the block is
    /// used up.
    pub fn take(&self) -> Option<ProducerId> {
        let mut block = self.block();
        (block.next < block.end).then(|| {
            block.next += 1;
            ProducerId(block.next - 1)
        })
    }

    /// Replaces the current block, discarding any ids left in it.
    pub fn refill(&self, first: i64, len: i32) {
        *self.block() = Block { next: first, end: first + i64::from(len) };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_given_once_and_only_from_the_block() {
        let ids = ProducerIds::default();
        assert_eq!(ids.take(), None);
        ids.refill(1000, 2);
        assert_eq!(
            [ids.take(), ids.take(), ids.take()],
            [Some(ProducerId(1000)), Some(ProducerId(1001)), None]
        );
    }
}
