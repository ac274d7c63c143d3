//! Coverage-guided fuzzing of Headwater's own parsers; see `docs/development/testing.md`.
//!
//! Each target in [`targets`] takes its seeds from the tests and fixtures of the repository, and
//! panics if an input violates a property of its parser. A target computes the checksums of its
//! format itself, because no mutation would get past them.
//!
//! This library does not know libFuzzer; only `main.rs` does. Without the feature `libfuzzer` it is
//! compiled only as a test, so that the targets are linted without generating their code.

#![cfg(any(test, feature = "libfuzzer"))]

mod fixtures;
mod fuzzer;
mod targets;
mod text_mutations;

// The protocol's tests have the list of all messages, their generator, and a counting allocator.
#[path = "../../../types/protocol/tests/it/allocations.rs"]
mod allocations;
#[allow(dead_code)]
#[path = "../../../types/protocol/tests/it/entry.rs"]
mod entry;
#[allow(dead_code)]
#[path = "../../../types/protocol/tests/it/generator.rs"]
mod generator;
#[allow(dead_code)]
#[path = "../../../../xtask/src/notation.rs"]
mod notation;
#[allow(dead_code)]
#[path = "../../../types/protocol/tests/it/random.rs"]
mod random;
#[path = "../../../types/protocol/tests/it/registry.rs"]
mod registry;

pub use fuzzer::Fuzzer;
