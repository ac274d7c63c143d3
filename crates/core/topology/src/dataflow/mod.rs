//! The execution model: a [`Plan`] of nodes, whose operators pass records to each other through a
//! task's [`Context`].
//!
//! The modules `operator` and `processor` implement [`Operator`], and `task` supplies the input
//! records.

mod buffered;
mod context;
mod forwarded;
mod plan;
mod provenance;
mod punctuation;
mod source;

pub(crate) use buffered::{Buffered, SuppressBuffer};
pub use context::Environment;
pub(crate) use context::{AlignmentBuffer, Context, TaskState};
pub(crate) use forwarded::{FORWARDED, JoinLinks};
pub use plan::{InternalTopic, Subtopology, WatermarkKind, WatermarkSpec};
pub(crate) use plan::{Plan, PlannedTopic};
pub use provenance::SourcePosition;
pub(crate) use provenance::{Carrier, Original, Provenance};
pub use punctuation::{Clock, Schedule};
pub(crate) use source::{BOTH, NEW, OLD, Source};
pub use source::{TimestampExtractor, TimestampReader};

use std::sync::Arc;

use crate::error::Result;
use crate::id::{NodeId, StoreId};
use crate::record::{AnyRecord, Row, TopicId, Value};

/// What precedes the name of an operator's counter in the offset metadata.
pub(crate) const COUNTER_PREFIX: &str = "headwater:count:";

/// A user-supplied function that computes a `T` from a record.
pub type RecordFn<T> = Arc<dyn Fn(&AnyRecord) -> T + Send + Sync>;

/// A node of the topology graph: an operator, with its downstream nodes and its state stores.
pub(crate) struct Node {
    pub id: NodeId,
    pub label: &'static str,
    pub operator: Box<dyn Operator>,
    pub children: Vec<NodeId>,
    /// The store that materializes this table.
    pub store: Option<StoreId>,
    pub other_stores: Vec<StoreId>,
    pub writes: Option<TopicId>,
    /// Whether this table's updates carry the old row.
    pub send_old: bool,
    /// Whether this table has a versioned store, or is an unmaterialized table derived from a
    /// versioned one.
    pub versioned: bool,
    pub joins: JoinLinks,
}

impl Node {
    pub fn table_store(&self) -> StoreId {
        self.store.expect("a materialized table")
    }
}

pub(crate) trait Operator: Send + Sync {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()>;

    /// Computes the row of a table that has no store.
    fn lookup(
        &self,
        _: &mut Context<'_>,
        node: &Node,
        _key: &Value,
        _as_of: i64,
    ) -> Result<Option<Row>> {
        unreachable!("build() rejects lookups in a {} without a store", node.label)
    }

    /// Initializes the operator before its task processes the first record. Does nothing by
    /// default.
    fn start(&self, _: &mut Context<'_>, _: &Node) -> Result<()> {
        Ok(())
    }

    /// The kind of watermarks that the operator needs after a repartition, if any.
    fn watermark_kind(&self) -> Option<WatermarkKind> {
        None
    }

    /// Whether the operator emits some records only after its time has passed their timestamps, so
    /// that the time of later operators must be held back.
    fn delays_records(&self) -> bool {
        false
    }

    /// The earliest timestamp among the records that the operator is delaying; `i64::MAX` if there
    /// are none.
    fn earliest_delayed(&self, _: &mut Context<'_>, _: &Node) -> Result<i64> {
        Ok(i64::MAX)
    }

    /// Emits the results that are due at the operator's stream time, such as closed windows,
    /// without a new input record.
    fn emit_due(&self, _: &mut Context<'_>, _: &Node) -> Result<()> {
        Ok(())
    }

    /// Emits at most `max_records` of the records that are buffered for timestamp alignment, up to
    /// the given time. Returns whether there were any.
    fn release(
        &self,
        _: &mut Context<'_>,
        _: &Node,
        _time: i64,
        _max_records: usize,
    ) -> Result<bool> {
        Ok(false)
    }

    /// Called on the operator before each commit, before the state store caches are flushed, and
    /// after the operators that precede it.
    fn drain(&self, _: &mut Context<'_>, _: &Node) -> Result<()> {
        Ok(())
    }

    /// Called on the operator before each commit, after the state store caches have been flushed.
    /// It must not forward records that reach a state store.
    fn flush(&self, _: &mut Context<'_>, _: &Node) -> Result<()> {
        Ok(())
    }
}

pub(crate) enum Event {
    Init,
    Record(AnyRecord),
    Punctuation(Schedule, i64),
    Drain,
    Flush,
}

/// A [`Processor`](crate::Processor) with its types erased.
pub(crate) trait AnyProcessor: Send {
    fn handle(&mut self, cx: &mut Context<'_>, node: &Node, event: Event) -> Result<()>;
}
