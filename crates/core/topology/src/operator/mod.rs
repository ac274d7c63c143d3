//! The operators. Each is immutable and keeps its state in the task; each follows its counterpart in Kafka Streams record by record.

mod aggregate;
mod align;
mod buffered;
mod foreign_key;
mod lookup_join;
mod sliding;
mod stateless;
mod stream_join;
mod suppress;
mod table;
mod table_join;

use std::sync::Arc;

pub(crate) use aggregate::{Aggregate, Aggregator, SessionAggregate, TableAggregate, WindowAggregate};
pub(crate) use align::{Align, AlignSide, Held};
pub(crate) use foreign_key::{ForeignKeyJoin, ForeignKeyStep, Step};
pub(crate) use lookup_join::{GlobalJoin, StreamTableJoin};
pub(crate) use sliding::SlidingAggregate;
pub use stateless::Emitter;
pub(crate) use stateless::{Branch, PassThrough, Sink, SinkTopic, Source, Transform};
pub(crate) use stream_join::{StreamJoin, StreamJoinResult, StreamJoinSide};
pub use suppress::Suppressed;
pub(crate) use suppress::{Suppress, SuppressBuffer};
pub(crate) use table::{FilteredTableSource, Regroup, TableMap, TableSource, ToStream};
pub(crate) use table_join::{TableJoin, TableJoinSide};

use crate::error::Result;
use crate::processor::StoreId;
use crate::record::{AnyRecord, Row, TopicId, Value};
use crate::task::{Context, WatermarkKind};

/// A user function of a record.
pub type RecordFn<T> = Arc<dyn Fn(&AnyRecord) -> T + Send + Sync>;

/// A user function of a table row's key and value.
pub type RowFn<T> = Arc<dyn Fn(&Value, &Value) -> T + Send + Sync>;

/// Takes a record with the default timestamp, and its partition's time; returns its timestamp. A negative one drops the record.
pub type TimestampExtractor = Arc<dyn Fn(&AnyRecord, i64) -> i64 + Send + Sync>;

/// Returns the timestamp of a source record, or why it is a bad record.
pub type TimestampReader = RecordFn<Result<i64, crate::FormatError>>;
/// Creates the initial value of an aggregate.
pub type Initializer = Arc<dyn Fn() -> Option<Value> + Send + Sync>;

/// Takes a record, the value to add or subtract, and the aggregate; returns the new aggregate.
pub type Accumulator = Arc<dyn Fn(&AnyRecord, Option<&Value>, Option<Value>) -> Option<Value> + Send + Sync>;

/// Takes the key, the left value and the right value of a join; returns the result's value.
pub type Joiner = Arc<dyn Fn(Option<&Value>, Option<Value>, Option<Value>) -> Option<Value> + Send + Sync>;

/// Which records a join emits without a match.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JoinKind {
    /// An inner join, which emits no unmatched records.
    Inner,
    /// A left join, which emits the unmatched records of the left side.
    Left,
    /// An outer join, which emits the unmatched records of both sides.
    Outer,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Left,
    Right,
}

impl Side {
    pub fn other(self) -> Side {
        if self == Side::Left { Side::Right } else { Side::Left }
    }

    /// Whether this side's records are emitted without a match.
    pub fn is_outer(self, kind: JoinKind) -> bool {
        kind == JoinKind::Outer || kind == JoinKind::Left && self == Side::Left
    }

    /// Calls a joiner with the values of this side and of the other.
    pub fn join(
        self,
        joiner: &Joiner,
        key: Option<&Value>,
        this: Option<Value>,
        other: Option<Value>,
    ) -> Option<Value> {
        if self == Side::Left { joiner(key, this, other) } else { joiner(key, other, this) }
    }
}

/// The `as_of` of a lookup that wants the present row.
pub(crate) const LATEST: i64 = i64::MAX;

/// An index into the nodes of a topology.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct NodeId(pub usize);

/// An operator at its place in the graph.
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
    /// Whether this table is versioned, or derived from one without a store of its own.
    pub versioned: bool,
}

impl Node {
    pub fn table_store(&self) -> StoreId {
        self.store.expect("a materialized table")
    }
}

pub(crate) trait Operator: Send + Sync {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()>;

    /// Computes the row of a table that has no store.
    fn lookup(&self, _: &mut Context<'_>, node: &Node, _key: &Value, _as_of: i64) -> Result<Option<Row>> {
        unreachable!("build() rejects lookups in a {} without a store", node.label)
    }

    /// Runs before a task's first record.
    fn start(&self, _: &mut Context<'_>, _: &Node) -> Result<()> {
        Ok(())
    }

    /// The kind of watermarks that the operator needs after a repartition, if any.
    fn watermark_kind(&self) -> Option<WatermarkKind> {
        None
    }

    /// Emits the results that are due at the operator's stream time, such as closed windows, without a new input record.
    fn emit_due(&self, _: &mut Context<'_>, _: &Node) -> Result<()> {
        Ok(())
    }

    /// Emits at most `max_records` of the records that wait for alignment up to a time. Returns whether there were any.
    fn release(&self, _: &mut Context<'_>, _: &Node, _time: i64, _max_records: usize) -> Result<bool> {
        Ok(false)
    }

    /// Runs before each commit, after the caches have been flushed. It must not forward.
    fn flush(&self, _: &mut Context<'_>, _: &Node) -> Result<()> {
        Ok(())
    }
}
