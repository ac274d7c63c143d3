//! The executor, clock, network and disks of the simulated runtime backend. Tests control them
//! through [`crate::sim::Sim`].

pub(crate) mod clock;
pub(crate) mod disk;
pub(crate) mod executor;
mod faults;
pub(crate) mod io_pool;
pub(crate) mod net;
pub(crate) mod socket;
pub(crate) mod steps;
pub(crate) mod trace;
pub(crate) mod world;

pub(crate) use executor::{current_core, spawn};
pub(crate) use world::SimNode;
