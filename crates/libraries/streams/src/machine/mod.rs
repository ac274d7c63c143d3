//! State machines and protocol logic of the Streams runtime, without I/O or clocks.

pub(crate) mod assignment;
pub(crate) mod commit;
pub(crate) mod gate;
pub(crate) mod join;
pub(crate) mod member;
pub(crate) mod route;
pub(crate) mod stops;
pub(crate) mod transaction_timeout;
