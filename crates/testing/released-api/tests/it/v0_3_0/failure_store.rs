//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_failure_store::Status
fn Status_members(a: &headwater_failure_store::Status) { match a { headwater_failure_store::Status { waiting_records: b0, rejected_records: b1, bytes: b2, max_bytes: b3, last_error: b4, .. } => { let _: *const u64 = b0; let _: *const u64 = b1; let _: *const u64 = b2; let _: *const u64 = b3; let _: *const Option<headwater_failure_store::Error> = b4; } } }
fn Status_traits(a: Box<headwater_failure_store::Status>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_failure_store::Error
fn Error_members(a: &headwater_failure_store::Error) { match a { headwater_failure_store::Error::Full { max_bytes: b0 } => { let _: *const u64 = b0; } headwater_failure_store::Error::Client(b0) => { let _: *const headwater_client::Error = b0; } headwater_failure_store::Error::Store(b0) => { let _: *const String = b0; } headwater_failure_store::Error::Closed => {  } _ => {  } } }
fn Error_traits(a: Box<headwater_failure_store::Error>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display + From<headwater_client::Error> + From<rusqlite::Error>> { a }

// headwater_failure_store::SendError
fn SendError_members(a: &SendError) { match a { SendError { record: b0, error: b1, .. } => { let _: *const Box<headwater_client::Record> = b0; let _: *const headwater_failure_store::Error = b1; } } }
fn SendError_traits(a: Box<SendError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_failure_store::Builder
fn Builder_members(a: &headwater_failure_store::Builder) { match a { headwater_failure_store::Builder { .. } => {  } } }
fn Builder_set(this: headwater_failure_store::Builder, name: &str, value: impl std::fmt::Display) -> headwater_failure_store::Builder { <headwater_failure_store::Builder>::set(this, name, value) }
fn Builder_max_bytes(this: headwater_failure_store::Builder, max_bytes: u64) -> headwater_failure_store::Builder { <headwater_failure_store::Builder>::max_bytes(this, max_bytes) }
fn Builder_send_timeout(this: headwater_failure_store::Builder, timeout: std::time::Duration) -> headwater_failure_store::Builder { <headwater_failure_store::Builder>::send_timeout(this, timeout) }
fn Builder_open(this: headwater_failure_store::Builder) -> impl Future<Output = Result<DurableProducer, headwater_failure_store::Error>> { <headwater_failure_store::Builder>::open(this) }
fn Builder_open_is_send(this: headwater_failure_store::Builder) { send(<headwater_failure_store::Builder>::open(this)) }
fn Builder_open_is_sync(this: headwater_failure_store::Builder) { sync(<headwater_failure_store::Builder>::open(this)) }
fn Builder_traits(a: Box<headwater_failure_store::Builder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_failure_store::DurableProducer
fn DurableProducer_members(a: &DurableProducer) { match a { DurableProducer { .. } => {  } } }
fn DurableProducer_builder(bootstrap_servers: &str, path: impl Into<std::path::PathBuf>) -> headwater_failure_store::Builder { <DurableProducer>::builder(bootstrap_servers, path) }
fn DurableProducer_send(this: &DurableProducer, record: headwater_client::Record) -> impl Future<Output = Result<Outcome, SendError>> { <DurableProducer>::send(this, record) }
fn DurableProducer_send_is_send(this: &DurableProducer, record: headwater_client::Record) { send(<DurableProducer>::send(this, record)) }
fn DurableProducer_status(this: &DurableProducer) -> headwater_failure_store::Status { <DurableProducer>::status(this) }
fn DurableProducer_flush(this: &DurableProducer) -> impl Future<Output = Result<(), headwater_failure_store::Error>> { <DurableProducer>::flush(this) }
fn DurableProducer_flush_is_send(this: &DurableProducer) { send(<DurableProducer>::flush(this)) }
fn DurableProducer_flush_is_sync(this: &DurableProducer) { sync(<DurableProducer>::flush(this)) }
fn DurableProducer_rejected(this: &DurableProducer) -> impl Future<Output = Result<Vec<RejectedRecord>, headwater_failure_store::Error>> { <DurableProducer>::rejected(this) }
fn DurableProducer_rejected_is_send(this: &DurableProducer) { send(<DurableProducer>::rejected(this)) }
fn DurableProducer_rejected_is_sync(this: &DurableProducer) { sync(<DurableProducer>::rejected(this)) }
fn DurableProducer_discard(this: &DurableProducer, rejected: &RejectedRecord) -> impl Future<Output = Result<(), headwater_failure_store::Error>> { <DurableProducer>::discard(this, rejected) }
fn DurableProducer_discard_is_send(this: &DurableProducer, rejected: &RejectedRecord) { send(<DurableProducer>::discard(this, rejected)) }
fn DurableProducer_discard_is_sync(this: &DurableProducer, rejected: &RejectedRecord) { sync(<DurableProducer>::discard(this, rejected)) }
fn DurableProducer_close(this: &DurableProducer) -> impl Future<Output = ()> { <DurableProducer>::close(this) }
fn DurableProducer_close_is_send(this: &DurableProducer) { send(<DurableProducer>::close(this)) }
fn DurableProducer_close_is_sync(this: &DurableProducer) { sync(<DurableProducer>::close(this)) }
fn DurableProducer_traits(a: Box<DurableProducer>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_failure_store::Outcome
fn Outcome_members(a: &Outcome) { match a { Outcome::Sent(b0) => { let _: *const RecordMetadata = b0; } Outcome::Stored => {  } } }
fn Outcome_traits(a: Box<Outcome>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_failure_store::RejectedRecord
fn RejectedRecord_members(a: &RejectedRecord) { match a { RejectedRecord { record: b0, reason: b1, .. } => { let _: *const headwater_client::Record = b0; let _: *const String = b1; } } }
fn RejectedRecord_traits(a: Box<RejectedRecord>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }
