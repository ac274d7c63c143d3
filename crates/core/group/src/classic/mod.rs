//! Groups of the classic protocol: the group leader computes the assignment, and the coordinator
//! tracks membership.
//!
//! | state | comes from | goes to, when |
//! |---|---|---|
//! | Empty | nothing; PreparingRebalance | PreparingRebalance: the first member joins |
//! | PreparingRebalance | all others | CompletingRebalance: all members have joined, or the timeout expires; Empty: no member is left |
//! | CompletingRebalance | PreparingRebalance | Stable: the leader has sent the assignment; PreparingRebalance: a member joins, leaves or times out |
//! | Stable | CompletingRebalance; loading | PreparingRebalance: a member joins, leaves or times out |
//!
//! A "simple" group has no members and no protocol: it stores the offsets of consumers that use
//! manual assignment.

mod builder;
mod heartbeat;
mod join;
mod join_static;
mod leave;
mod rebalance;
mod sync;

pub use crate::state::classic::group::{ClassicGroup, ClassicState};
pub use crate::state::classic::member::Member;
pub(crate) use builder::{DecisionBuilder, join_refused, sync_refused};
pub(crate) use join::MEMBER_ID_REQUIRED_FROM;
