//! Derives from a condition with PostgreSQL's rules the keys of the only rows that it can match.
//!
//! The query still applies the whole condition, so a superfluous key does no harm, but a missing one
//! loses a row. Therefore only a column's own value is compared here. A comparison that first
//! changes it, as for CHAR(n), CITEXT, INTERVAL or REAL, yields no keys, and the query scans.

use std::sync::Arc;

use headwater_topology::Part;

use super::types::args_of;
use crate::collection::Collection;
use crate::expr::postgres::cast::convert;
use crate::expr::postgres::{CHAR, Function, REAL, TEXTUAL, is_timestamp};
use crate::expr::{Expr, Op, eval};
use crate::host::Host;
use crate::plan::view::View;
use crate::planner::Planner;
use crate::planner::bounds::combinations;
use crate::sortable::{digest, row_id};
use crate::types::Type;
use crate::value::{Row, Value};

impl Planner<'_> {
    /// The sorted record keys of all rows of `source` that can satisfy `condition`, if it lists them.
    pub(super) fn matching_keys(&self, source: &Collection, condition: &Expr) -> Option<Vec<Row>> {
        let first_key = source.fields(Part::Value).len();
        let key_fields = source.fields(Part::Key);
        let columns = key_fields.iter().zip(first_key..).map(|(field, index)| {
            let column = Column { value: &Expr::column(index, "", Type::Null), host: self.host };
            let values = column.values(condition).filter(|_| has_one_encoding(&field.ty))?;
            // A record without a key has no columns to compare with NULL.
            (!values.contains(&Value::Null)).then_some(values)
        });

        combinations(columns).or_else(|| {
            let writer = self.catalog.materializer(&source.name).filter(|_| source.is_view)?;
            self.matching_row_ids(writer.plan.pipeline.view()?, condition)
        })
    }

    /// A view's key is the digest of its unique columns, which can be NULL.
    fn matching_row_ids(&self, view: &View, condition: &Expr) -> Option<Vec<Row>> {
        let columns = view.unique_key.as_ref()?.iter().map(|&index| {
            view.column_types.get(index).filter(|ty| is_read_as_computed(ty))?;
            Column { value: &Expr::column(index, "", Type::Null), host: self.host }
                .values(condition)
        });

        let keys = combinations(columns)?;
        let mut ids = Vec::from_iter(keys.iter().map(|key| vec![row_id(digest(key)).into()]));
        ids.sort();
        Some(ids)
    }
}

/// Whether equal values of a key column are the same bytes in a table's store. A double has two
/// zeros, and the store has times in another unit.
pub(super) fn has_one_encoding(ty: &Type) -> bool {
    matches!(ty, Type::Boolean | Type::String | Type::Bytes | Type::Date) || ty.digits().is_some()
}

/// Whether the readers of a view get the value from which it has computed its key. A view converts
/// the other types to text.
fn is_read_as_computed(ty: &Type) -> bool {
    has_one_encoding(ty) || *ty == Type::Double || is_timestamp(ty) || TEXTUAL.contains(ty)
}

/// Whether two expressions are equal, apart from the names and types of their columns.
pub(super) fn is_same(a: &Expr, b: &Expr) -> bool {
    match a.as_column() {
        Some(index) => b.as_column() == Some(index),
        None => {
            (&a.op, &a.ty, a.args.len()) == (&b.op, &b.ty, b.args.len())
                && a.args.iter().zip(&b.args).all(|(a, b)| is_same(a, b))
        }
    }
}

/// Whether the compared `value` of a column is NULL exactly where `subject` is.
pub(super) fn is_null_with(value: &Expr, subject: &Expr) -> bool {
    is_same(value, subject) || value.args.first().is_some_and(|column| is_same(column, subject))
}

pub(super) struct Column<'a> {
    /// The column, or for an index the value by which it is compared.
    pub value: &'a Expr,
    pub host: &'a Arc<dyn Host>,
}

impl Column<'_> {
    /// The sorted values that the column can have where `condition` is true, if that lists them.
    pub fn values(&self, condition: &Expr) -> Option<Vec<Value>> {
        let of_part = |part: &Expr| self.values(part);
        let mut values = match (&condition.op, &condition.args[..]) {
            (Op::And, parts) => parts.iter().filter_map(of_part).min_by_key(Vec::len)?,
            (Op::Or, parts) => parts.iter().map(of_part).collect::<Option<Vec<_>>>()?.concat(),
            (Op::IsNull, [subject]) if is_null_with(self.value, subject) => vec![Value::Null],
            (Op::Not, [subject]) if self.is(subject) => vec![false.into()],
            _ if self.is(condition) => vec![true.into()],
            (Op::Postgres(operator), args) => self.compared_values(*operator, args)?,
            _ => return None,
        };

        values.sort();
        values.dedup();
        Some(values)
    }

    fn is(&self, expr: &Expr) -> bool {
        is_same(expr, self.value)
    }

    fn compared_values(&self, operator: Function, args: &[Expr]) -> Option<Vec<Value>> {
        let constant = |expr: &Expr| eval::constant(expr, self.host);
        let (subject, constants) = match (operator, args) {
            (Function::Equal, [value, subject]) if value.columns().is_empty() => {
                (subject, vec![constant(value)?])
            }
            (Function::Equal | Function::In, [subject, list @ ..]) => {
                (subject, list.iter().map(constant).collect::<Option<_>>()?)
            }
            (Function::InArray, [subject, array]) => {
                (subject, constant(array)?.as_slice()?.to_vec())
            }
            _ => return None,
        };

        // Nothing equals NULL.
        let constants = constants.into_iter().filter(|value| !value.is_null());
        let column = match args_of(Function::Cast, subject) {
            Some([column]) if !self.is(subject) => column,
            _ => subject,
        };
        if !self.is(column) {
            return None;
        }

        if let (Some((_, own_scale)), Some((_, scale))) = (column.ty.digits(), subject.ty.digits())
        {
            // A cast to fewer places gives several values one result. Otherwise only the constant
            // itself has that result, and one outside the column's range is in no row.
            let converted = constants.filter_map(|it| convert(&it, &subject.ty, &column.ty).ok());
            return (scale >= own_scale).then(|| converted.collect());
        }
        keeps_value(&column.ty, &subject.ty).then(|| constants.collect())
    }
}

/// Whether a cast changes only the type.
pub(super) fn keeps_value(from: &Type, to: &Type) -> bool {
    from == to
        || (from, to) == (&REAL, &Type::Double)
        || is_timestamp(from) && is_timestamp(to)
        || TEXTUAL.contains(from) && *from != CHAR && *to == Type::String
}
