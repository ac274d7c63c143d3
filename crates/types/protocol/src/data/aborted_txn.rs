//! `AbortedTxn`: version 0.

// Written by `cargo xtask codegen` from the specification.

use crate::{Reader, Writer, message};

message!(AbortedTxn, "AbortedTxn", -1, 0..=0, i16::MAX);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct AbortedTxn {
    pub producer_id: i64,
    pub first_offset: i64,
    pub last_offset: i64,
    pub last_stable_offset: i64,
}

impl AbortedTxn {
    pub(crate) fn get(r: &mut Reader<'_>, _v: i16) -> Self {
        Self {
            producer_id: r.i64(),
            first_offset: r.i64(),
            last_offset: r.i64(),
            last_stable_offset: r.i64(),
        }
    }

    pub(crate) fn put(&self, w: &mut Writer, _v: i16) {
        w.i64(self.producer_id);
        w.i64(self.first_offset);
        w.i64(self.last_offset);
        w.i64(self.last_stable_offset);
    }
}
