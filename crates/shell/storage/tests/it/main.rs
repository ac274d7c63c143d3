//! Tests of the data path on the simulated runtime backend, without a broker.
#![allow(clippy::unwrap_used)]

mod cleaner;
mod commits;
mod committer;
mod erasure;
mod follower;
mod keys;
mod leader;
mod moves;
mod reads;
mod rebuild;
mod replicas;
mod roles;
mod scrub;
mod support;
