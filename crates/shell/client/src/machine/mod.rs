//! The client's state machines, without sockets, clocks or tasks. Bytes, responses and times are
//! passed in as values.

pub mod assignor;
pub use headwater_link::backoff;
pub mod connection;
pub mod decode;
pub mod frames;
pub mod member;
pub mod metadata;
pub(crate) mod poll_budget;
pub mod producer;
pub(crate) mod record_index;
pub(crate) mod roster;
pub mod session;
pub(crate) mod share;
