//! The join of two tables by their keys. An update of either side looks up the other.

use super::{JoinKind, Joiner, Side};
use crate::dataflow::{Context, FORWARDED, Node, Operator};
use crate::error::Result;
use crate::id::NodeId;
use crate::record::{AnyRecord, Row, Value};

/// The result table of a table-table join.
#[derive(Clone)]
pub(crate) struct TableJoin {
    pub left: NodeId,
    pub right: NodeId,
    pub kind: JoinKind,
    pub joiner: Joiner,
}

impl TableJoin {
    /// Computes the join result from this side's row and the other side's.
    fn join(
        &self,
        side: Side,
        key: &Value,
        this: Option<Value>,
        other: Option<Value>,
    ) -> Option<Value> {
        let has_result = match (&this, &other) {
            (Some(_), Some(_)) => true,
            (Some(_), None) => side.is_outer(self.kind),
            (None, Some(_)) => side.other().is_outer(self.kind),
            (None, None) => false,
        };
        has_result.then(|| side.join(&self.joiner, Some(key), this, other)).flatten()
    }
}

impl Operator for TableJoin {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        cx.publish(node, record)
    }

    fn lookup(
        &self,
        cx: &mut Context<'_>,
        _: &Node,
        key: &Value,
        as_of: i64,
    ) -> Result<Option<Row>> {
        let left = cx.lookup(self.left, key, as_of)?;
        let right = cx.lookup(self.right, key, as_of)?;
        let timestamp = left.iter().chain(&right).map(|row| row.timestamp).max().unwrap_or(-1);
        let value =
            self.join(Side::Left, key, left.map(|row| row.value), right.map(|row| row.value));
        Ok(value.map(|value| Row { value, timestamp }))
    }
}

/// One input of a table-table join. Its only child is the result table.
pub(crate) struct TableJoinSide(pub TableJoin, pub Side);

impl Operator for TableJoinSide {
    fn process(&self, cx: &mut Context<'_>, node: &Node, mut record: AnyRecord) -> Result<()> {
        let TableJoinSide(join, side) = self;
        let (this, other) =
            if *side == Side::Left { (join.left, join.right) } else { (join.right, join.left) };
        let Some(key) =
            record.key.as_ref().filter(|_| record.latest || !cx.plan.node(this).versioned)
        else {
            return cx.drop_record();
        };

        let result = cx.plan.node(node.children[0]);
        let emitted = cx.emitted_row(result, key)?.cloned();
        let other = cx.lookup(other, key, FORWARDED)?;
        if other.is_none()
            && !matches!(emitted, Some(Some(_)))
            && (!side.is_outer(join.kind) || record.value.is_none() && record.old.is_none())
        {
            return Ok(());
        }

        record.timestamp =
            other.as_ref().map_or(record.timestamp, |row| row.timestamp.max(record.timestamp));
        let other = other.map(|row| row.value);
        record.old = match emitted {
            _ if !result.send_old => None,
            Some(row) => row.map(|row| row.value),
            None => join.join(*side, key, record.old, other.clone()),
        };
        record.value = join.join(*side, key, record.value, other);

        cx.note_emitted(result, &record)?;
        cx.forward(node, record)
    }
}
