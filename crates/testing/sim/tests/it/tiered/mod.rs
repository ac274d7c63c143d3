//! Tiered storage on simulated clusters.

mod deletion;
mod fixture;
mod reads;
mod replicas;
mod seeds;
mod shares;
mod uploads;
