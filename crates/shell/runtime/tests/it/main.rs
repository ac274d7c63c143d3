//! Tests of the runtime's contract, run on both backends where applicable.

#![allow(clippy::unwrap_used)]

mod backends;
mod disks;
mod panic_policy;
#[cfg(target_os = "linux")]
mod played;
mod pools;
mod simulation;
mod sockets;
mod steps;
mod sync_objects;
mod tasks;
