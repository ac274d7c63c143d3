//! Stream processing as a pure graph of operators and stores, and its test driver.
//!
//! Results, and the bytes in changelog and repartition topics, equal those of Kafka Streams 4.3.1
//! (`conformance/oracles/topology`), except where its results are wrong (`planted.rs`). The crate
//! has three layers:
//!
//! - The typed DSL: [`Builder`], [`Stream`], [`Table`]. Each call boxes its closure and passes it
//!   to
//! - the type-erased [`graph::Graph`], which a query planner can also drive at run time. Its
//!   `build` validates the graph and splits it into the subtopologies of a [`Topology`].
//! - A [`Task`] runs one subtopology for one partition: it takes records as bytes, and returns
//!   records as bytes and offsets to commit. [`TestDriver`] runs a whole topology in one task.
//!
//! Invariants: operators are immutable and shared, and all mutable state belongs to a task. A
//! record passes through the graph depth first, children in the order of their creation. Caches are
//! evicted only between records, so no operator is entered twice.
//!
//! The crate knows no broker, thread, clock or file. The runtime supplies the time
//! ([`Environment`]) and ordered byte maps ([`Store`]).
//!
//! ```
//! use headwater_topology::prelude::*;
//!
//! let app = Builder::new("word-count");
//! app.stream(&Topic::<String, String>::new("lines", Text, Text))
//!     .flat_map_values(|line| line.split_whitespace().map(str::to_lowercase).collect::<Vec<_>>())
//!     .group_by("by-word", Text, |_, word| word.clone())
//!     .count("words")
//!     .to(&Topic::new("counts", Text, Number));
//!
//! let mut test = TestDriver::new(app.build()?);
//! test.send("lines", "k", "tea for tea")?;
//! assert_eq!(test.table::<String, i64>("words")?.get("tea")?, Some(2));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

#![warn(missing_docs)]

mod dataflow;
mod driver;
mod dsl;
mod error;
mod format;
pub mod graph;
mod id;
mod operator;
mod output;
mod planted;
mod processor;
mod reader;
mod record;
mod store;
mod task;
mod topology;
mod unusable;
mod window;

pub use dataflow::{
    Clock, Environment, InternalTopic, Schedule, Subtopology, WatermarkKind, WatermarkSpec,
};
pub use driver::{RawRecord, TestDriver, TestTable};
pub use dsl::{
    Builder, Cogroup, GlobalTable, GroupedStream, GroupedTable, SessionStream, Stream, Table,
    Topic, WindowedStream,
};
pub use error::{BadRecord, BuildError, Error, StoreError};
pub use format::{
    Bytes, Field, Format, FormatError, Json, Number, Part, SessionWindowed, Text, TimeWindowed,
};
pub use id::StoreId;
pub use operator::Suppressed;
pub use output::{OutputRecord, Partitioning};
#[doc(hidden)]
pub use planted::KafkaStreamsBug;
#[doc(hidden)]
pub use processor::RecordContext;
pub use processor::{
    KeyValueStore, Processor, ProcessorContext, SessionStore, StoreHandle, WindowStore,
};
pub use record::{Data, Header, Record};
pub use store::{
    Entry, Materialized, MemoryStore, Order, Page, ReadStore, Restorer, Store, StoreKind,
    StoreSpec, WindowFilter,
};
#[doc(hidden)]
pub use store::{FirstEntries, InlineKey, KeyFilter};
#[doc(hidden)]
pub use task::SPLIT_NOTE;
pub use task::{
    CommitOffset, CommittedWarning, InputLoss, InputRecord, OffsetMetadata, Task, TaskConfig,
    TaskMetrics, Watermark,
};
pub use topology::Topology;
pub use unusable::{Cause, UnusableRecord};
pub use window::{
    SessionWindows, SlidingWindows, TimeWindows, Window, Windowed, Windows, Within, days, hours,
    millis, minutes, seconds,
};

/// The imports that a program needs to define and test a topology.
pub mod prelude {
    pub use crate::{
        Builder, Bytes, Clock, Format, GlobalTable, Json, KeyValueStore, Materialized, Number,
        Processor, ProcessorContext, Record, Schedule, SessionStore, SessionWindowed,
        SessionWindows, SlidingWindows, Stream, Suppressed, Table, TestDriver, Text, TimeWindowed,
        TimeWindows, Topic, Topology, Window, WindowStore, Windowed, Within, days, hours, millis,
        minutes, seconds,
    };
}

/// Runs the manual's code examples as doctests.
#[cfg(doctest)]
#[doc = include_str!("../../../../docs/process/streams-dsl.md")]
struct Manual;
