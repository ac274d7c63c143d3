//! The public API of release 0.5.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_streams::StoreReader
fn StoreReader_snapshot(this: &StoreReader, partition: i32) -> headwater_streams::Result<StoreSnapshot> { <StoreReader>::snapshot(this, partition) }

// headwater_streams::StoreSnapshot
fn StoreSnapshot_members(a: &StoreSnapshot) { match a { StoreSnapshot { .. } => {  } } }
fn StoreSnapshot_page(this: &StoreSnapshot, cursor: &[u8], max_bytes: usize) -> headwater_streams::Result<Page> { <StoreSnapshot>::page(this, cursor, max_bytes) }
fn StoreSnapshot_query(this: &StoreSnapshot, query: &Query) -> headwater_streams::Result<Vec<Entry>> { <StoreSnapshot>::query(this, query) }
fn StoreSnapshot_traits(a: Box<StoreSnapshot>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }
