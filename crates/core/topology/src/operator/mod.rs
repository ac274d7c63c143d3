//! The stream processing operators. An operator is immutable and keeps its state in the task. Each
//! emits the same records as its Kafka Streams counterpart, apart from the bugs in `planted.rs`.

mod aggregate;
mod align;
mod foreign_key;
mod lookup_join;
mod sliding;
mod stateless;
mod stream_join;
mod suppress;
mod table;
mod table_history;
mod table_join;

use std::sync::Arc;

pub(crate) use aggregate::{
    Aggregate, Aggregator, SessionAggregate, TableAggregate, WindowAggregate,
};
pub(crate) use align::{Align, AlignSide};
pub(crate) use foreign_key::{ForeignKeyJoin, ForeignKeyStep, Step};
pub(crate) use lookup_join::{GlobalJoin, StreamTableJoin};
pub(crate) use sliding::SlidingAggregate;
pub use stateless::Emitter;
pub(crate) use stateless::{Branch, PassThrough, Sink, SinkTopic, Transform};
pub(crate) use stream_join::{StreamJoin, StreamJoinResult, StreamJoinSide};
pub(crate) use suppress::Suppress;
pub use suppress::Suppressed;
pub(crate) use table::{
    DecidedTableSource, FilteredTableSource, Regroup, TableMap, TableSource, ToStream,
};
pub(crate) use table_history::TableHistory;
pub(crate) use table_join::{TableJoin, TableJoinSide};

use crate::record::{AnyRecord, Value};

/// A user function of a table row's key and value.
pub type RowFn<T> = Arc<dyn Fn(&Value, &Value) -> T + Send + Sync>;

/// Creates the initial value of an aggregate.
pub type Initializer = Arc<dyn Fn() -> Option<Value> + Send + Sync>;

/// Takes a record, the value to add or subtract, and the aggregate; returns the new aggregate.
pub type Accumulator =
    Arc<dyn Fn(&AnyRecord, Option<&Value>, Option<Value>) -> Option<Value> + Send + Sync>;

/// Takes the key, the left value and the right value of a join; returns the result's value.
pub type Joiner =
    Arc<dyn Fn(Option<&Value>, Option<Value>, Option<Value>) -> Option<Value> + Send + Sync>;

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

    /// Calls the join function with `this` side's value and the `other` side's, ordered as left and
    /// right.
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

/// The `as_of` timestamp with which a table lookup returns the latest version of a row.
pub(crate) const LATEST: i64 = i64::MAX;
