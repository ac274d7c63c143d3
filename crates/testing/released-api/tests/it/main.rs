//! Uses the public API of each release. A compile error here means that a change breaks programs
//! that were written for that release. README.md says what to do about it.

mod macros;
#[rustfmt::skip]
mod v0_2_0;
#[rustfmt::skip]
mod v0_3_0;
#[rustfmt::skip]
mod v0_4_0;
mod v0_4_0_last;
#[rustfmt::skip]
mod v0_5_0;
