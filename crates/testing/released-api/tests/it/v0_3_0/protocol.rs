//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_protocol::Gap
fn Gap_members(a: &headwater_protocol::Gap) { match a { headwater_protocol::Gap { at: b0, len: b1, token: b2 } => { let _: *const usize = b0; let _: *const u32 = b1; let _: *const u64 = b2; } } }
fn Gap_traits(a: Box<headwater_protocol::Gap>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_protocol::Writer
fn Writer_gaps<'this>(this: &'this Writer) -> (&'this [headwater_protocol::Gap],) { let returned = (<Writer>::gaps(this),); returned }
fn Writer_into_parts(this: Writer) -> (Vec<u8>, Vec<headwater_protocol::Gap>) { <Writer>::into_parts(this) }
