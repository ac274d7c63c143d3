//! The tests of the SQL engine, on topics and a registry in memory.

mod allocations;
mod copied;
mod dialects;
mod fast_paths;
mod formats;
mod functions;
mod logical_types;
mod names;
mod nested;
mod parity;
mod scripts;
mod seeded;
mod sink_groups;
mod spill;
mod upgrade;
mod views;
mod world;
mod yardstick;
