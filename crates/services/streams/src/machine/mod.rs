//! Rules without IO or clocks.

pub(crate) mod assignment;
pub(crate) mod commit;
pub(crate) mod join;
pub(crate) mod member;
