//! Whole nodes, from seeds.
#![allow(clippy::unwrap_used, clippy::print_stdout)]

mod clock;
mod clusters;
mod compacted_replicas;
mod cores;
mod damaged_replicas;
mod failover_times;
mod gaps;
mod isolation;
mod late_requests;
mod limits;
mod lost_logs;
mod moves;
mod named_cases;
mod native;
mod native_calls;
mod native_group_member;
mod native_support;
mod native_topic_log;
mod planted;
mod planted_replication;
mod planted_transactions;
mod seeds;
mod sequences;
mod support;
mod three;
