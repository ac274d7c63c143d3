//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_client::CONNECTED
fn connected() -> &'static str { CONNECTED }

// headwater_client::NOT_CONNECTED
fn not_connected() -> &'static str { NOT_CONNECTED }
