//! Groups of the consumer protocol (KIP-848): the coordinator computes a target assignment, and
//! each member converges to it through its own heartbeats, without pausing the others.
//!
//! | state of a group | when |
//! |---|---|
//! | Empty | no members |
//! | Assigning | the group epoch is higher than the assignment epoch |
//! | Reconciling | a member has not reached the assignment epoch or its full target assignment |
//! | Stable | all members are reconciled |
//!
//! The *group epoch* grows with every change that requires a new target assignment. The *assignment
//! epoch* is the group epoch for which that was computed. The *member epoch* is the one that a
//! member has reached. A partition has one owner, and is not reassigned until that member has
//! acknowledged the revocation.
//!
//! All group state is built from log records: request handlers only emit records and set timers.

mod builder;
mod check;
mod classic_join;
mod classic_member;
mod describe;
mod downgrade;
mod heartbeat;
mod identify;
mod leave;
mod metadata_hash;
mod reconcile;
mod records;
mod regex;
mod replay;
mod target;
mod timeouts;
mod upgrade;
mod xxh3;

pub use crate::state::consumer::assignment::PartitionEpochs;
pub use crate::state::consumer::group::{ConsumerGroup, ConsumerState, ResolvedRegex};
pub use crate::state::consumer::member::{ConsumerMember, MemberState};
pub use check::check_heartbeat;
pub(crate) use check::is_blank;
pub(crate) use metadata_hash::metadata_hash;
pub use regex::{RegexJob, RegexResult};
pub(crate) use timeouts::handle_timeout;
