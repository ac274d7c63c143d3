//! Record batches: views, builder, validation, compression, CRC.
//!
//! A batch with magic 2 is a 61-byte header followed by records, which may be compressed as a
//! whole. Message formats 0 and 1 can also be read (`legacy.rs`), but only magic 2 can be written
//! or modified. This crate reads batches without copying, patches in place the few fields that a
//! leader assigns, builds new batches, and validates those that clients send.
//!
//! Invariants
//! - Every length is bounded by the bytes that are there; nothing is allocated from a length found
//!   in the input.
//! - Decompressed bytes come out as a stream with an absolute limit.
//! - The checksum does not cover the first 17 bytes of a batch (base offset, length, leader epoch,
//!   magic). So assigning offsets needs no new checksum; changing timestamps does.
//!
//! Out of scope for this crate: files, segments, producer state (the log checks sequence numbers)
//! and clocks.

pub mod batch;
pub mod builder;
pub mod checksum;
pub mod compression;
pub mod control;
pub mod copy;
pub mod fetched;
mod flip;
pub mod header;
pub mod legacy;
pub mod partitioner;
pub mod patch;
pub mod record;
pub mod validate;
pub mod varint;

pub use batch::{BatchError, BatchView, Batches, batches};
pub use builder::{BatchBuilder, BatchOptions, empty_batch};
pub use checksum::crc32c;
pub use compression::{Compression, DecompressError, Scratch, decompress, decompress_into};
pub use fetched::{Fetched, FetchedError, check_fetched};
pub use flip::is_flipped_bit;
pub use header::{Attributes, BatchHeader, Codec, HEADER_SIZE, LOG_OVERHEAD, TimestampType};
pub use record::{Header, Headers, Record, Records, RecordsError};
pub use validate::{RecordError, Refusal, Rules, Validated, validate_in_place};
