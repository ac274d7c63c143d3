//! The write queue of a connection.

use std::collections::VecDeque;
use std::rc::Rc;

use headwater_runtime::sync::oneshot;

use crate::error::Result;
use crate::machine::Outgoing;

/// A reference-counted part of a request, which is sent without being copied. The sender keeps its
/// reference until the response arrives.
pub type SharedBytes = Rc<Vec<u8>>;

/// An entry of the write queue.
pub(crate) enum Chunk {
    Owned(Vec<u8>, usize),
    Shared(SharedBytes, usize),
    /// An empty marker that notifies its receiver once all preceding bytes are written to the
    /// socket.
    Mark(oneshot::Sender<Result<()>>),
}

impl Chunk {
    pub(crate) fn rest(&self) -> &[u8] {
        match self {
            Chunk::Owned(bytes, from) => &bytes[*from..],
            Chunk::Shared(bytes, from) => &bytes[*from..],
            Chunk::Mark(_) => &[],
        }
    }

    pub(crate) fn advance(&mut self, count: usize) {
        match self {
            Chunk::Owned(_, from) | Chunk::Shared(_, from) => *from += count,
            Chunk::Mark(_) => {}
        }
    }

    /// If this queue entry is a write completion notification (`Chunk::Mark`), sends `outcome` to
    /// its waiter.
    pub(crate) fn end(self, outcome: Result<()>) {
        if let Chunk::Mark(sender) = self {
            // Ignore a send error: the caller may have stopped waiting for the write.
            let _ = sender.send(outcome);
        }
    }
}

/// Queues a request. `shared` holds its external buffers.
pub(crate) fn put(queue: &mut VecDeque<Chunk>, outgoing: Outgoing, shared: &[SharedBytes]) {
    let mut bytes = outgoing.bytes;
    let mut taken = 0;
    for gap in &outgoing.gaps {
        let rest = bytes.split_off(gap.at - taken);
        taken = gap.at;
        queue.push_back(Chunk::Owned(std::mem::replace(&mut bytes, rest), 0));
        // Queue the shared buffer that fills this gap in the encoded request. The gap's token is
        // the buffer's index in `shared`.
        queue.push_back(Chunk::Shared(shared[gap.token as usize].clone(), 0));
    }
    queue.push_back(Chunk::Owned(bytes, 0));
}
