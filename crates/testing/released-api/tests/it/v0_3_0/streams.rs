//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_streams::Metrics
fn Metrics_members(a: &Metrics) { match a { Metrics { processed_records: b0, dropped_records: b1, late_records: b2, bad_records: b3, produced_records: b4, restored_records: b5, cache_hits: b6, cache_misses: b7, commits: b8, rollbacks: b9, tasks: b10, .. } => { let _: *const u64 = b0; let _: *const u64 = b1; let _: *const u64 = b2; let _: *const u64 = b3; let _: *const u64 = b4; let _: *const u64 = b5; let _: *const u64 = b6; let _: *const u64 = b7; let _: *const u64 = b8; let _: *const u64 = b9; let _: *const Vec<TaskStatus> = b10; } } }
