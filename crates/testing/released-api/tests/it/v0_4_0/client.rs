//! The public API of release 0.4.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_client::Admin
fn Admin_runtime<'this>(this: &'this Admin) -> (&'this Runtime,) { let returned = (<Admin>::runtime(this),); returned }

// headwater_client::Producer
fn Producer_send_ref_with(this: &Producer, record: RecordRef<'_>, callback: impl FnOnce(headwater_client::Result<RecordMetadata>) + 'static) -> impl Future<Output = headwater_client::Result<()>> { <Producer>::send_ref_with(this, record, callback) }

// headwater_client::producer::Transaction
fn Transaction_send_ref_with(this: &Transaction<'_>, record: RecordRef<'_>, callback: impl FnOnce(headwater_client::Result<RecordMetadata>) + 'static) -> impl Future<Output = headwater_client::Result<()>> { <Transaction<'_>>::send_ref_with(this, record, callback) }
