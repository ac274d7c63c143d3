//! Resolves the names and types of a query, and turns it into closures.
//!
//! All closures of a statement work on one row, which has a slot for each column of each relation.
//! So a subquery reads the columns of an enclosing query like its own.

mod aggregates;
mod expr;
mod from;
mod names;
mod operators;
mod select;

use std::cell::RefCell;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::rc::Rc;

use headwater_sql::Value;
use headwater_sql::ast::view::{
    Alias, Body, Expr, ExprKind, NamedQuery, Query, SetOperator, SortKey,
};
use headwater_sql::ast::{Direction, Literal};
use headwater_sql::limits::MAX_VIEW_NESTING;
use headwater_sql::postgres::Parameter;

use super::casts::{self, Family, family, is_named_oid};
use super::catalog::{Catalog, Row, Rows};
use crate::error::{Error, Result, state};
use crate::limits::MAX_COLUMNS;
use crate::types::{Column, Type};

/// The slot that stands for the rows of WITH, so that whatever reads those counts as correlated.
const NAMED_ROWS_SLOT: usize = 0;

type Compute<'a> = Rc<dyn Fn(&mut Row) -> Result<Value> + 'a>;
type Produce<'a> = Rc<dyn Fn(&mut Row) -> Result<Rows> + 'a>;

/// A bound expression.
#[derive(Clone)]
struct Typed<'a> {
    ty: Type,
    compute: Compute<'a>,
    origin: Origin,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    Slot(usize),
    Parameter(usize),
    Null,
    Other,
}

impl<'a> Typed<'a> {
    fn new(ty: Type, compute: impl Fn(&mut Row) -> Result<Value> + 'a) -> Typed<'a> {
        Typed { ty, compute: Rc::new(compute), origin: Origin::Other }
    }

    fn constant(value: Value, ty: Type) -> Typed<'a> {
        let origin = if value.is_null() { Origin::Null } else { Origin::Other };
        Typed { origin, ..Typed::new(ty, move |_| Ok(value.clone())) }
    }

    fn slot(slot: usize, ty: Type) -> Typed<'a> {
        Typed { origin: Origin::Slot(slot), ..Typed::new(ty, move |row| Ok(row[slot].clone())) }
    }

    fn get(&self, row: &mut Row) -> Result<Value> {
        (self.compute)(row)
    }

    fn holds(&self, row: &mut Row) -> Result<bool> {
        Ok(self.get(row)? == Value::Boolean(true))
    }
}

fn get_all(exprs: &[Typed<'_>], row: &mut Row) -> Result<Row> {
    exprs.iter().map(|expr| expr.get(row)).collect()
}

/// A bound query. A column of constants has the type UNKNOWN until its use decides.
pub(super) struct Plan<'a> {
    pub columns: Vec<Column>,
    pub produce: Produce<'a>,
}

/// A column that expressions can name.
#[derive(Clone)]
struct Entry {
    relation: String,
    name: String,
    ty: Type,
    slot: usize,
    /// Whether USING has merged it into an earlier column, so that only its full name refers to it.
    is_merged: bool,
    /// The OID of the system table that has the column.
    table_oid: Option<i64>,
}

struct Named {
    name: String,
    columns: Vec<Column>,
    rows: Rc<RefCell<Rows>>,
}

pub(super) struct Binder<'a> {
    catalog: &'a Catalog<'a>,
    declared: &'a [Type],
    parameters: &'a [Parameter],
    pub parameter_types: Vec<Type>,
    pub slot_count: usize,
    /// The columns of each enclosing SELECT, the innermost last.
    scopes: Vec<Vec<Entry>>,
    named: Vec<Named>,
    /// Every slot that an expression has named so far, with whether that is inside an aggregate.
    reads: Vec<(usize, bool)>,
    /// What the clause that is being bound computes from several rows, if it may do so.
    stages: Option<aggregates::Stages<'a>>,
    depth: usize,
}

fn mismatch(first: Type, second: Type) -> Error {
    let (first, second) = (first.format(None), second.format(None));
    Error::new(state::DATATYPE_MISMATCH, format!("The types {first} and {second} do not match."))
}

/// The type to which values are converted where they meet; UNKNOWN if all are constants.
fn common_type(types: impl IntoIterator<Item = Type>) -> Result<Type> {
    types.into_iter().try_fold(Type::UNKNOWN, |common, ty| match (family(common), family(ty)) {
        _ if ty == Type::UNKNOWN || ty == common => Ok(common),
        _ if common == Type::UNKNOWN => Ok(ty),
        _ if let (Some(first), Some(second)) = (common.element(), ty.element()) => {
            common_type([first, second])?.array().ok_or_else(|| mismatch(common, ty))
        }
        (Family::Text, Family::Text) => Ok(Type::TEXT),
        (Family::Integer, Family::Integer) => {
            let widths = [Type::INT2, Type::INT4, Type::INT8];
            let ranks = [common, ty].map(|it| widths.iter().position(|width| *width == it));
            Ok(if let [Some(first), Some(second)] = ranks {
                widths[first.max(second)]
            } else {
                Type::OID
            })
        }
        (Family::Integer | Family::Float, Family::Integer | Family::Float) => Ok(Type::FLOAT8),
        _ => Err(mismatch(common, ty)),
    })
}

/// The error for syntax that only other queries can have.
fn unsupported(what: &str) -> Error {
    Error::unsupported(format_args!("{what} in a query of the system catalogs"))
}

fn known(ty: Type) -> Type {
    if ty == Type::UNKNOWN { Type::TEXT } else { ty }
}

/// Compares the sort keys of two rows.
fn compare(first: &[Value], second: &[Value], directions: &[Direction]) -> Ordering {
    let mut orders =
        first.iter().zip(second).zip(directions).map(|((first, second), direction)| {
            let is_reversed = match first.is_null() || second.is_null() {
                true => !direction.nulls_first,
                false => direction.descending,
            };
            if is_reversed { second.cmp(first) } else { first.cmp(second) }
        });
    orders.find(|order| order.is_ne()).unwrap_or(Ordering::Equal)
}

fn directions(keys: &[SortKey]) -> Vec<Direction> {
    keys.iter().map(|(_, direction)| *direction).collect()
}

/// The column that a key of ORDER BY or GROUP BY refers to by its position or name, if it does.
fn selected(key: &Expr, columns: &[Column]) -> Result<Option<usize>> {
    match &key.kind {
        ExprKind::Literal(constant) => {
            let index = match constant {
                Literal::Integer(position @ 1..) => usize::try_from(position - 1).ok(),
                _ => None,
            };
            index.filter(|index| *index < columns.len()).map(Some).ok_or_else(|| {
                Error::new(state::SYNTAX_ERROR, "A constant is not the position of a column.")
            })
        }
        ExprKind::Column { relation: None, name, .. } => {
            Ok(columns.iter().position(|column| column.name == *name))
        }
        _ => Ok(None),
    }
}

fn renamed(mut columns: Vec<Column>, alias: &Alias) -> Result<Vec<Column>> {
    if alias.columns.len() > columns.len() {
        let message = format!("{} has only {} columns.", alias.name, columns.len());
        return Err(Error::new(state::SYNTAX_ERROR, message));
    }
    columns
        .iter_mut()
        .zip(&alias.columns)
        .for_each(|(column, name)| column.name.clone_from(&name.text));
    columns.iter_mut().for_each(|column| column.ty = known(column.ty));
    Ok(columns)
}

impl<'a> Binder<'a> {
    pub fn new(
        catalog: &'a Catalog<'a>,
        declared: &'a [Type],
        parameters: &'a [Parameter],
    ) -> Binder<'a> {
        Binder {
            catalog,
            declared,
            parameters,
            parameter_types: declared.to_vec(),
            slot_count: NAMED_ROWS_SLOT + 1,
            scopes: Vec::new(),
            named: Vec::new(),
            reads: Vec::new(),
            stages: None,
            depth: 0,
        }
    }

    /// Binds the outermost query. Its result has the names of objects in place of their OIDs.
    pub fn statement(&mut self, query: &Query) -> Result<Plan<'a>> {
        let plan = self.query(query)?;
        if plan.columns.iter().any(|it| it.ty.element().unwrap_or(it.ty) == Type::RECORD) {
            return Err(Error::unsupported("a record in a result"));
        }

        let types = plan.columns.iter().map(|column| match column.ty {
            ty if is_named_oid(ty) => Type::TEXT,
            ty if ty.element().is_some_and(is_named_oid) => casts::text_array(),
            ty => known(ty),
        });
        let types = Vec::from_iter(types);
        Ok(self.converted(plan, &types))
    }

    /// Runs a step that can call itself.
    fn nested<T>(&mut self, step: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if self.depth >= 2 * MAX_VIEW_NESTING {
            return Err(Error::new(
                state::STATEMENT_TOO_COMPLEX,
                "The query is too deeply nested.",
            ));
        }

        self.depth += 1;
        let bound = step(self);
        self.depth -= 1;
        bound
    }

    fn new_slot(&mut self) -> usize {
        self.slot_count += 1;
        self.slot_count - 1
    }

    /// The slots that have been named since [`Binder::reads`] had the length `mark`.
    fn reads_since(&self, mark: usize) -> impl Iterator<Item = usize> + '_ {
        self.reads[mark..].iter().map(|(slot, _)| *slot)
    }

    fn converted(&self, Plan { mut columns, produce }: Plan<'a>, types: &[Type]) -> Plan<'a> {
        let casts = Vec::from_iter(
            columns.iter_mut().zip(types).map(|(it, to)| (std::mem::replace(&mut it.ty, *to), *to)),
        );
        if casts.iter().all(|(from, to)| from == to) {
            return Plan { columns, produce };
        }

        let catalog = self.catalog;
        let convert = move |row: &Row| {
            let values =
                row.iter().zip(&casts).map(|(it, (from, to))| catalog.cast(it, *from, *to));
            catalog.keep(values.collect::<Result<_>>()?)
        };
        let produce = move |row: &mut Row| {
            produce(row)?.iter().map(&convert).collect::<Result<_>>().map(Rc::new)
        };
        Plan { columns, produce: Rc::new(produce) }
    }

    fn query(&mut self, query: &Query) -> Result<Plan<'a>> {
        let (outer_stages, outer_names) = (self.stages.take(), self.named.len());
        let plan = self.nested(|binder| {
            let with = query.unresolved.iter().flat_map(|clauses| &clauses.with);
            let named = with.map(|named| binder.named_query(named));
            let named = named.collect::<Result<Vec<_>>>()?;
            let Plan { columns, produce } = binder.sorted_and_limited(query)?;
            if columns.len() > MAX_COLUMNS {
                let message = format!("A result can have at most {MAX_COLUMNS} columns.");
                return Err(Error::new(state::PROGRAM_LIMIT_EXCEEDED, message));
            }

            let produce = move |row: &mut Row| {
                named.iter().try_for_each(|compute| compute(row).map(drop))?;
                produce(row)
            };
            Ok(Plan { columns, produce: Rc::new(produce) })
        });

        self.stages = outer_stages;
        self.named.truncate(outer_names);
        plan
    }

    /// Declares a query of WITH. Returns what computes its rows.
    fn named_query(&mut self, named: &NamedQuery) -> Result<Produce<'a>> {
        let NamedQuery { alias, query, is_recursive } = named;
        let is_plain =
            query.unresolved.is_none() && query.order_by.is_empty() && query.limit.is_none();
        let union = match &query.body {
            Body::SetOperation { operator: SetOperator::Union, branches, is_all }
                if *is_recursive && is_plain =>
            {
                Some((branches, *is_all))
            }
            _ => None,
        };

        let first = self.query(union.map_or(&**query, |(branches, _)| &branches[0]))?;
        let columns = renamed(first.columns, alias)?;
        let rows = Rc::<RefCell<Rows>>::default();
        let types = Vec::from_iter(columns.iter().map(|column| column.ty));
        self.named.push(Named { name: alias.name.clone(), columns, rows: Rc::clone(&rows) });

        // A branch that does not read the query's own rows runs once.
        let mut step = None;
        if let Some((branches, is_all)) = union {
            let references = Rc::strong_count(&rows);
            let second = self.query(&branches[1])?;
            self.union_types(&types, &second)?;
            let repeats = Rc::strong_count(&rows) > references;
            step = Some((self.converted(second, &types).produce, is_all, repeats));
        }

        let catalog = self.catalog;
        Ok(Rc::new(move |row| {
            let mut latest = (first.produce)(row)?;
            if let Some((step, is_all, repeats)) = &step {
                let (mut all, mut seen) = (Vec::new(), BTreeSet::new());
                for round in 0.. {
                    let new = latest.iter().filter(|it| *is_all || seen.insert((*it).clone()));
                    let new = new.map(|it| catalog.keep(it.clone())).collect::<Result<Vec<_>>>()?;
                    all.extend_from_slice(&new);
                    let has_ended = if *repeats { new.is_empty() } else { round > 0 };
                    if has_ended {
                        break;
                    }
                    rows.replace(Rc::new(new));
                    latest = step(row)?;
                }
                latest = Rc::new(all);
            }
            rows.replace(Rc::clone(&latest));
            Ok(latest)
        }))
    }

    fn union_types(&self, first: &[Type], second: &Plan<'a>) -> Result<Vec<Type>> {
        if first.len() != second.columns.len() {
            let message = "All parts of a UNION or of VALUES need the same number of columns.";
            return Err(Error::new(state::SYNTAX_ERROR, message));
        }
        first.iter().zip(&second.columns).map(|(ty, other)| common_type([*ty, other.ty])).collect()
    }

    fn union(&self, branches: Vec<Plan<'a>>, is_all: bool) -> Result<Plan<'a>> {
        let mut types = Vec::from_iter(branches[0].columns.iter().map(|column| column.ty));
        for branch in &branches {
            types = self.union_types(&types, branch)?;
        }
        let branches = Vec::from_iter(branches.into_iter().map(|it| self.converted(it, &types)));

        let (catalog, columns) = (self.catalog, branches[0].columns.clone());
        let produce = move |row: &mut Row| {
            let (mut all, mut seen) = (Vec::new(), BTreeSet::new());
            for branch in &branches {
                for values in (branch.produce)(row)?.iter() {
                    if is_all || seen.insert(values.clone()) {
                        all.push(catalog.keep(values.clone())?);
                    }
                }
            }
            Ok(Rc::new(all))
        };
        Ok(Plan { columns, produce: Rc::new(produce) })
    }

    fn values_row(&mut self, exprs: &[Expr]) -> Result<Plan<'a>> {
        let exprs = self.exprs(exprs)?;
        let columns =
            exprs.iter().zip(1..).map(|(it, at)| Column::new(format!("column{at}"), it.ty));
        let columns = columns.collect();
        Ok(Plan { columns, produce: Rc::new(move |row| Ok(Rc::new(vec![get_all(&exprs, row)?]))) })
    }

    /// Binds the body of a query. Returns the position of each sort key in its rows, which can have
    /// further values after the columns.
    fn body(&mut self, query: &Query) -> Result<(Plan<'a>, Vec<usize>)> {
        let plan = match &query.body {
            Body::Select(select) => return self.select(select, &query.order_by),
            Body::Values(rows) => {
                let rows = rows.iter().map(|row| self.values_row(row)).collect::<Result<_>>()?;
                self.union(rows, true)?
            }
            Body::SetOperation {
                operator: SetOperator::Intersect | SetOperator::Except, ..
            } => {
                return Err(unsupported("INTERSECT and EXCEPT"));
            }
            Body::SetOperation { operator: SetOperator::Union, branches, is_all } => {
                let branches = vec![self.query(&branches[0])?, self.query(&branches[1])?];
                self.union(branches, *is_all)?
            }
        };

        let position = |(key, _): &SortKey| {
            selected(key, &plan.columns)?
                .ok_or_else(|| Error::unsupported("sorting a UNION by anything but its columns"))
        };
        let positions = query.order_by.iter().map(position).collect::<Result<_>>()?;
        Ok((plan, positions))
    }

    fn sorted_and_limited(&mut self, query: &Query) -> Result<Plan<'a>> {
        let (plan, positions) = self.body(query)?;
        let clauses = query.unresolved.as_deref();
        let (offset, limit) = clauses.map_or((&None, &None), |it| (&it.offset, &it.limit));
        if query.has_ties {
            return Err(unsupported("WITH TIES"));
        } else if positions.is_empty()
            && offset.is_none()
            && limit.is_none()
            && query.limit.is_none()
        {
            return Ok(plan);
        }

        let mut count = |expr: &Option<Expr>, constant: Option<u64>| match expr {
            Some(expr) => self.expr(expr).and_then(|it| self.coerce(it, Type::INT8)),
            None => Ok(Typed::constant(constant.map(u64::cast_signed).into(), Type::INT8)),
        };
        let counts = [count(offset, None)?, count(limit, query.limit)?];
        // The rows that ORDER BY leaves equal are sorted by the keys of DISTINCT ON.
        let (catalog, mut directions) = (self.catalog, directions(&query.order_by));
        let distinct_keys = directions.len()..positions.len();
        directions.resize(positions.len(), Direction { descending: false, nulls_first: false });
        let Plan { columns, produce } = plan;
        let width = columns.len();

        let produce = move |row: &mut Row| {
            let mut count = |expr: &Typed<'_>| {
                expr.get(row)?.as_i64().map(usize::try_from).transpose().map_err(|_| {
                    Error::new(state::INVALID_PARAMETER_VALUE, "A count of rows is negative.")
                })
            };
            let (offset, limit) = (count(&counts[0])?, count(&counts[1])?);

            let mut keyed = Vec::new();
            for mut values in Rc::unwrap_or_clone(produce(row)?) {
                let key = catalog.keep(positions.iter().map(|at| values[*at].clone()).collect())?;
                values.truncate(width);
                keyed.push((key, values));
            }
            keyed.sort_by(|first, second| compare(&first.0, &second.0, &directions));
            if !distinct_keys.is_empty() {
                let mut seen = BTreeSet::new();
                keyed.retain(|(key, _)| seen.insert(key[distinct_keys.clone()].to_vec()));
            }

            let kept =
                keyed.into_iter().skip(offset.unwrap_or(0)).take(limit.unwrap_or(usize::MAX));
            Ok(Rc::new(kept.map(|(_, values)| values).collect()))
        };
        Ok(Plan { columns, produce: Rc::new(produce) })
    }
}
