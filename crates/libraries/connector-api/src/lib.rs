//! The traits that a source or sink connector implements.
//!
//! A connector is a unit struct that implements [`Connector`] and either [`SourceConnector`] or
//! [`SinkConnector`], each under `#[async_trait]`, and a [`Plugin`] row in the worker's table. It
//! moves records between an external system and the worker.
//!
//! The worker does the rest: converters, transforms, pipelining, back-pressure, offsets,
//! transactions, error tolerance and the dead-letter queue. A connector need not reconnect or retry
//! either: it returns [`ConnectError::retriable`], and the worker drops the task, waits, and starts
//! a new one from the stored offsets, without a time limit. Any other error fails the task. A task
//! for which a restart is costly may retry by itself, and then calls [`Context::set_retrying`].
//!
//! Invariants, which [`suite`] checks for every connector
//! - A source that starts from the offsets of any batch skips nothing, and repeats nothing if it
//!   supports exactly once.
//! - A sink reports records as durable only if they are. A bad record is reported and does not
//!   affect the others.
//! - A connector does not block its thread, opens files only through [`Context::allowed_path`], and
//!   puts no password into a message.
//!
//! This crate does not depend on Kafka clients, the worker, or any connector.

#![warn(missing_docs)]

pub mod catalog;
mod choice;
mod clock;
mod connector;
mod context;
pub mod destination;
mod file_path;
mod files;
pub mod gaps;
pub mod network;
mod numbers;
mod offsets;
mod plugin;
mod problem;
pub mod provisioning;
mod put;
pub mod reporter;
pub mod routing;
mod signals;
pub mod silence;
mod sink;
mod sink_record;
mod source;
pub mod suite;
pub mod tables;
mod warnings;

pub use async_trait::async_trait;
pub use headwater_connect_data::{ConnectError, Properties, Result};

pub use choice::Choice;
pub use clock::{now_ms, now_us};
pub use connector::Connector;
pub use context::{Context, Progress, Report, TaskEpoch};
pub use file_path::FilePath;
pub use files::FileAccess;
pub use numbers::first_inexact_number;
pub use offsets::{Fields, SourceOffsets};
pub use plugin::Plugin;
pub use problem::Problem;
pub use put::{PutContext, PutHost};
pub use signals::{Signal, SignalTopic};
pub use sink::{Flush, SinkConnector, SinkTask};
pub use sink_record::{Durable, Partition, RawRecord, SinkRecord, TopicInfo};
pub use source::{
    Boundary, RecordFailure, SourceBatch, SourceConnector, SourceTask, WriteObserver, WrittenRun,
};
