//! The memory of a query, and the temporary file for what exceeds it.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::batch::Batch;
use crate::{Error, Result};

/// One operator never holds more, so that 32 bits number its rows, and a slot can locate its bytes.
const MAX_SHARE_BYTES: usize = 8 << 30;
const MAX_BATCH_BYTES: usize = 4 << 20;

/// The estimated memory of a query. Its clones count together.
#[derive(Clone)]
pub struct Memory {
    used: Arc<AtomicUsize>,
    pub max: usize,
}

impl Memory {
    pub fn new(max: usize) -> Memory {
        Memory { used: Arc::default(), max }
    }

    #[inline]
    pub fn add(&self, bytes: usize) -> Result<()> {
        if bytes > 0 && self.used.fetch_add(bytes, Ordering::Relaxed) + bytes > self.max {
            Err(Error::OutOfMemory(self.max))
        } else {
            Ok(())
        }
    }

    pub fn release(&self, bytes: usize) {
        let less = |used: usize| Some(used.saturating_sub(bytes));
        let _ = self.used.fetch_update(Ordering::Relaxed, Ordering::Relaxed, less);
    }

    pub fn free(&self) -> usize {
        self.max.saturating_sub(self.used.load(Ordering::Relaxed))
    }

    /// The size of the batches that an operator should get, to notice in time that it is full.
    pub fn batch_bytes(&self) -> usize {
        MAX_BATCH_BYTES.min(self.max / 64)
    }

    pub fn reservation(&self) -> Reservation {
        Reservation { memory: self.clone(), bytes: 0 }
    }
}

/// The memory of one operator, until this is dropped.
pub struct Reservation {
    memory: Memory,
    bytes: usize,
}

impl Reservation {
    pub fn resize(&mut self, bytes: usize) {
        self.memory.used.fetch_add(bytes, Ordering::Relaxed);
        self.memory.release(std::mem::replace(&mut self.bytes, bytes));
    }

    /// Whether the operator should spill. It leaves as much as it holds to those after it, and an
    /// eighth to the rows of the result.
    pub fn is_full(&self) -> bool {
        let Memory { max, .. } = self.memory;
        let spare = self.memory.free().saturating_sub(max / 8);
        self.bytes > spare.max(max / 128).min(MAX_SHARE_BYTES)
    }

    /// Fails if the query has exceeded its memory, for an operator that cannot spill.
    pub fn require_room(&self) -> Result<()> {
        match self.memory.free() == 0 || self.bytes > 2 * MAX_SHARE_BYTES {
            true => Err(Error::OutOfMemory(self.memory.max)),
            false => Ok(()),
        }
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.memory.release(self.bytes);
    }
}

/// Temporary storage, which is deleted when it is dropped.
pub trait SpillFile: Send {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()>;

    /// Fills `buffer` from the spill file, starting at byte `position`.
    fn read_at(&self, position: u64, buffer: &mut [u8]) -> io::Result<()>;
}

type Create = dyn Fn() -> io::Result<Box<dyn SpillFile>> + Send;

/// All operators of a query spill into one file, so that one limit applies to them.
pub struct Space {
    pub memory: Memory,
    create: Box<Create>,
    file: Option<Box<dyn SpillFile>>,
    length: u64,
}

/// The place of a batch in the file.
#[derive(Clone, Copy)]
pub(crate) struct Block {
    position: u64,
    pub length: usize,
}

impl Space {
    /// It calls `create` at the first spill.
    pub fn new(memory: Memory, create: Box<Create>) -> Space {
        Space { memory, create, file: None, length: 0 }
    }

    /// For work whose input has a bound.
    pub fn unlimited() -> Space {
        Space::new(Memory::new(usize::MAX), Box::new(|| Err(io::ErrorKind::Unsupported.into())))
    }

    pub(crate) fn write(&mut self, batch: &Batch) -> Result<Block> {
        let file = match &mut self.file {
            Some(file) => file,
            none => none.insert((self.create)()?),
        };

        let bytes = batch.to_chunks();
        file.append(&bytes)?;
        let block = Block { position: self.length, length: bytes.len() };
        self.length += bytes.len() as u64;
        Ok(block)
    }

    pub(crate) fn read(&self, block: Block) -> Result<Batch> {
        let mut bytes = vec![0; block.length];
        self.file.as_ref().expect("it has a block").read_at(block.position, &mut bytes)?;
        Ok(Batch::of_chunks(bytes))
    }
}
