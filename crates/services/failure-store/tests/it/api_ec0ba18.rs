//! The public API of `headwater_failure_store` at release ec0ba18. Written by the client's `tests/api/api_codegen.py`; do not edit.
#![allow(warnings, unused, clippy::all, clippy::pedantic)]

fn send(_: impl Send) {}
fn sync(_: impl Sync) {}
fn unpin(_: impl Unpin) {}

use headwater_failure_store::Status;
use headwater_failure_store::Error;
use headwater_failure_store::SendError;
use headwater_failure_store::Builder;
use headwater_failure_store::DurableProducer;
use headwater_failure_store::Outcome;
use headwater_failure_store::RejectedRecord;

// headwater_failure_store::Status
fn Status_members(a: &Status) { match a { Status { waiting_records: b0, rejected_records: b1, bytes: b2, max_bytes: b3, last_error: b4, .. } => { let _: &u64 = b0; let _: &u64 = b1; let _: &u64 = b2; let _: &u64 = b3; let _: &Option<Error> = b4; } } }
fn Status_traits(a: Box<Status>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_failure_store::Error
fn Error_members(a: &Error) { match a { Error::Full { max_bytes: b0 } => { let _: &u64 = b0; } Error::Client(b0) => { let _: &headwater_client::Error = b0; } Error::Store(b0) => { let _: &String = b0; } Error::Closed => {  } _ => {  } } }
fn Error_traits(a: Box<Error>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::fmt::Display + std::error::Error + From<headwater_client::Error> + From<rusqlite::Error>> { a }

// headwater_failure_store::SendError
fn SendError_members(a: &SendError) { match a { SendError { record: b0, error: b1, .. } => { let _: &Box<headwater_client::Record> = b0; let _: &Error = b1; } } }
fn SendError_traits(a: Box<SendError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::fmt::Display + std::error::Error> { a }

// headwater_failure_store::Builder
fn Builder_members(a: &Builder) { match a { Builder { .. } => {  } } }
fn Builder_set(this: Builder, name: &str, value: impl std::fmt::Display) -> Builder { <Builder>::set(this, name, value) }
fn Builder_max_bytes(this: Builder, max_bytes: u64) -> Builder { <Builder>::max_bytes(this, max_bytes) }
fn Builder_send_timeout(this: Builder, timeout: std::time::Duration) -> Builder { <Builder>::send_timeout(this, timeout) }
fn Builder_open(this: Builder) -> impl Future<Output = Result<DurableProducer, Error>> { <Builder>::open(this) }
fn Builder_open_is_send(this: Builder) { send(<Builder>::open(this)) }
fn Builder_open_is_sync(this: Builder) { sync(<Builder>::open(this)) }
fn Builder_traits(a: Box<Builder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_failure_store::DurableProducer
fn DurableProducer_members(a: &DurableProducer) { match a { DurableProducer { .. } => {  } } }
fn DurableProducer_builder(bootstrap_servers: &str, path: impl Into<std::path::PathBuf>) -> Builder { <DurableProducer>::builder(bootstrap_servers, path) }
fn DurableProducer_send(this: &DurableProducer, record: headwater_client::Record) -> impl Future<Output = Result<Outcome, SendError>> { <DurableProducer>::send(this, record) }
fn DurableProducer_send_is_send(this: &DurableProducer, record: headwater_client::Record) { send(<DurableProducer>::send(this, record)) }
fn DurableProducer_status(this: &DurableProducer) -> Status { <DurableProducer>::status(this) }
fn DurableProducer_flush(this: &DurableProducer) -> impl Future<Output = Result<(), Error>> { <DurableProducer>::flush(this) }
fn DurableProducer_flush_is_send(this: &DurableProducer) { send(<DurableProducer>::flush(this)) }
fn DurableProducer_flush_is_sync(this: &DurableProducer) { sync(<DurableProducer>::flush(this)) }
fn DurableProducer_rejected(this: &DurableProducer) -> impl Future<Output = Result<Vec<RejectedRecord>, Error>> { <DurableProducer>::rejected(this) }
fn DurableProducer_rejected_is_send(this: &DurableProducer) { send(<DurableProducer>::rejected(this)) }
fn DurableProducer_rejected_is_sync(this: &DurableProducer) { sync(<DurableProducer>::rejected(this)) }
fn DurableProducer_discard(this: &DurableProducer, rejected: &RejectedRecord) -> impl Future<Output = Result<(), Error>> { <DurableProducer>::discard(this, rejected) }
fn DurableProducer_discard_is_send(this: &DurableProducer, rejected: &RejectedRecord) { send(<DurableProducer>::discard(this, rejected)) }
fn DurableProducer_discard_is_sync(this: &DurableProducer, rejected: &RejectedRecord) { sync(<DurableProducer>::discard(this, rejected)) }
fn DurableProducer_close(this: &DurableProducer) -> impl Future<Output = ()> { <DurableProducer>::close(this) }
fn DurableProducer_close_is_send(this: &DurableProducer) { send(<DurableProducer>::close(this)) }
fn DurableProducer_close_is_sync(this: &DurableProducer) { sync(<DurableProducer>::close(this)) }
fn DurableProducer_traits(a: Box<DurableProducer>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_failure_store::Outcome
fn Outcome_members(a: &Outcome) { match a { Outcome::Sent(b0) => { let _: &headwater_client::RecordMetadata = b0; } Outcome::Stored => {  } } }
fn Outcome_traits(a: Box<Outcome>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_failure_store::RejectedRecord
fn RejectedRecord_members(a: &RejectedRecord) { match a { RejectedRecord { record: b0, reason: b1, .. } => { let _: &headwater_client::Record = b0; let _: &String = b1; } } }
fn RejectedRecord_traits(a: Box<RejectedRecord>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }
