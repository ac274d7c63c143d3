//! The transaction coordinator driven by scripts, by a table of all cases, and by chance. `UPDATE=1 cargo test -p
//! headwater-transaction` rewrites what the scripts and the table expect.
#![allow(clippy::unwrap_used)]

mod chance;
mod scripts;
mod table;
mod world;
