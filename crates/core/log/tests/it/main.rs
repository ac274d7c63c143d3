//! The log as a whole, over a disk in memory that forgets and fails.
#![allow(clippy::unwrap_used)]

mod aside;
mod compact_reference;
mod compaction;
mod crash_points;
mod damage;
mod following;
mod handles;
mod missing;
mod model;
mod old_formats;
mod reads;
mod reference;
mod repair;
mod scripts;
mod scrub;
mod sequences;
mod std_disk;
mod support;
mod swap_order;
mod unlocked;
mod writes;
