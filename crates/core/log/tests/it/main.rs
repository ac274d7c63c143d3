//! Integration tests of the log, on an in-memory disk that simulates power loss and I/O errors.
#![allow(clippy::unwrap_used)]

mod aside;
mod compact_reference;
mod compaction;
mod crash_points;
mod damage;
mod following;
mod handles;
mod journal;
mod keys;
mod missing;
mod model;
mod old_formats;
mod reads;
mod reference;
mod repair;
mod replace;
mod scripts;
mod scrub;
mod sequences;
mod std_disk;
mod support;
mod swap_order;
mod tiered;
mod time_ranges;
mod unlocked;
mod writes;
