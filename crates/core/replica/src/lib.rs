//! What the replicas of a partition decide, without IO: which records are committed, who is in sync, and where a follower cuts its log.
//!
//! [`Leader`] is the state of the one that leads. It hears how far followers are, and how far its own log is; it says how far the
//! records are committed ([`watermark`](Leader::high_watermark)), and which change of the in-sync replicas the controller is to be asked
//! for ([`isr`](Leader::propose)). [`truncation_offset`] is the rule of those that follow.
//!
//! # Invariants
//! - The high watermark never goes back, and never passes the end of a replica that the controller may hold for in sync.
//! - At most one proposal is under way, and until its outcome is known the stricter of both sets counts.
//!
//! # Not here
//! Clocks, files, messages: time comes in as a value, and whoever calls knows what "the end of a log" means, on disk or in memory.

mod fetch_session;
mod fetcher;
mod follower;
mod isr;
mod leader;
mod proof;
mod quota;
mod reads;
mod watermark;

pub use fetch_session::{Ask, FetchSession, Position};
pub use fetcher::{Fetcher, Step};
pub use follower::{LogEnd, Reset, reset, truncation_offset};
pub use isr::{Answer, Proposal, Verdict};
pub use leader::{Leader, Progress, Registration, Strength};
pub use proof::{Evidence, Proof, Tail};
pub use quota::{CopyRate, Quota};
