//! Tiered storage on simulated clusters.

mod deletion;
mod fixture;
mod full_disks;
mod log_starts;
mod lost_objects;
mod pacing;
mod reads;
mod replicas;
mod rollbacks;
mod seeds;
mod shares;
mod uploads;
