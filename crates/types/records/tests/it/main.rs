//! Record batches against the reference, and against hostile bytes.

#![allow(clippy::unwrap_used, missing_docs)]

mod cases;
mod copies;
mod hostile;
mod memory;
mod old_formats;
mod random;
mod reference;
mod show;
