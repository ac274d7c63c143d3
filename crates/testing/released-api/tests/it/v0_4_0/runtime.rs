//! The public API of release 0.4.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_client::Runtime
fn Runtime_disk_traffic(this: &Runtime) -> Option<DiskTraffic> { <Runtime>::disk_traffic(this) }

// headwater_runtime::DiskTraffic
fn DiskTraffic_members(a: &DiskTraffic) { match a { DiskTraffic { read_bytes: b0, written_bytes: b1, .. } => { let _: *const u64 = b0; let _: *const u64 = b1; } } }
fn DiskTraffic_traits(a: Box<DiskTraffic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }
