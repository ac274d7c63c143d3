//! Tests through the crate's public interface.

mod generate;
mod joins;
mod kafka_streams;
mod mistakes;
mod null_keys;
mod prefixes;
mod processors;
mod script;
mod stores;
mod task;
mod watermarks;
