//! Integration tests of what replicas decide.

mod fetching;
mod quota;
mod random;
mod script;
mod simulation;
mod world;
