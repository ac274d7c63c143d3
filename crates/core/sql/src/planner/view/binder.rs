//! The state that the binding of one view shares, and the limits on its size.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::{replace, take};

use super::collate::Orders;
use super::relation::{
    BoundCall, BoundWindowCall, ColumnId, ColumnSet, LEFT, Relation, columns_of, position_of,
};
use super::scope::{Case, ColumnName, Entry, Scope};
use crate::ast::Direction;
use crate::ast::view::{Qualifier, Window};
use crate::error::{Condition, Error, Result};
use crate::expr::Expr;
use crate::limits::{MAX_RELATIONS, MAX_VIEW_NESTING};
use crate::plan::Pipeline;
use crate::plan::view::Matching;
use crate::planner::Planner;
use crate::planner::select::InputUse;
use crate::sortable::ASCENDING;
use crate::types::Type;

/// The limit on the sizes of all bound expressions and their parts together. COALESCE, BETWEEN and
/// WITH copy expressions, so a short statement could otherwise grow exponentially.
const MAX_EXPRESSION_NODES: usize = 200_000;

pub(super) struct Binder<'a> {
    pub planner: &'a Planner<'a>,
    /// The time at which a history query is planned; `None` in a view, whose clock moves.
    pub now_ms: Option<i64>,
    /// Whether that time has become a constant of the query.
    pub has_read_clock: bool,
    /// The time zone of a view; `None` for UTC.
    pub time_zone: Option<String>,
    /// Whether the query has the name of that zone as a value.
    pub reads_time_zone: bool,
    pub orders: Orders,
    /// The functions of the catalog that have been inlined.
    pub functions: BTreeSet<String>,
    pub inputs: Vec<Pipeline>,
    /// The key of the outermost granted view whose query is being bound.
    pub granted_view: Option<String>,
    pub uses: BTreeSet<InputUse>,
    /// The reference to each column, by its id.
    pub columns: Vec<Expr>,
    /// The names that the types of the opaque columns have in PostgreSQL, as far as they are known.
    pub opaque_types: BTreeMap<ColumnId, String>,
    relation_count: usize,
    expression_nodes: usize,
    depth: usize,
}

/// A bound query. Its columns are expressions over its relation.
#[derive(Clone)]
pub(super) struct Bound {
    pub relation: Relation,
    pub names: Vec<ColumnName>,
    pub exprs: Vec<Expr>,
    /// The ORDER BY of the query, or else the order in which FROM gives it its rows.
    pub order: Vec<(Expr, Direction)>,
    /// The conditions that choose the rows for one row of the enclosing query.
    pub correlation: Vec<Expr>,
    /// Whether the query is a correlated aggregation without GROUP BY. The relation then lacks the
    /// row of an empty group, whose columns result from evaluating `exprs` on NULLs.
    pub lacks_empty_group: bool,
}

impl Bound {
    /// Whether the query has exactly one row for each row of the enclosing query.
    pub fn has_one_row(&self) -> bool {
        let mut relation = &self.relation;
        while let Relation::Extend(input, _) = relation {
            relation = input;
        }

        let is_one_group = matches!(relation, Relation::Aggregate(it) if it.keys.is_empty());
        self.lacks_empty_group || is_one_group && self.correlation.is_empty()
    }

    /// Moves the correlation into the relation, for a query that is not joined by it.
    pub fn apply_correlation(&mut self) {
        let rows = replace(&mut self.relation, Relation::Empty);
        let correlation = take(&mut self.correlation);
        self.relation = match take(&mut self.lacks_empty_group) {
            true => with_empty_group(rows, correlation),
            false => rows.filtered(correlation),
        };
    }
}

/// The group that a correlation chooses, or else a row of NULLs.
pub(super) fn with_empty_group(groups: Relation, correlation: Vec<Expr>) -> Relation {
    Relation::join([Relation::unit(), groups], LEFT, correlation, None)
}

/// The names that an expression can use.
#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub scope: &'a Scope,
    pub allows_subqueries: bool,
    pub outer: Option<&'a Context<'a>>,
    pub windows: &'a [(String, Window)],
}

impl<'a> Context<'a> {
    pub fn new(scope: &'a Scope, outer: Option<&'a Context<'a>>) -> Context<'a> {
        Context { scope, allows_subqueries: true, outer, windows: &[] }
    }

    /// This context, and then those of the enclosing queries.
    pub fn levels(&self) -> impl Iterator<Item = &Context<'a>> {
        std::iter::successors(Some(self), |level| level.outer)
    }

    /// Each scope from the innermost on, first with exact names and then again in any case.
    fn searches(&self) -> impl Iterator<Item = (&'a Scope, Case)> {
        Case::IN_ORDER.into_iter().flat_map(|case| self.levels().map(move |it| (it.scope, case)))
    }

    pub fn has_column(&self, name: (&str, &str)) -> bool {
        self.searches().any(|(scope, case)| scope.has(name, case))
    }

    /// The relation that a qualifier means, with its scope.
    pub fn relation(&self, written: &Qualifier) -> Result<(&'a Scope, &'a Qualifier)> {
        for (scope, case) in self.searches() {
            if let Some(own) = scope.relation(written, case)? {
                return Ok((scope, own));
            }
        }
        Err(Error::new(format!("There is no relation {written} in this part of the query."))
            .with_cause(Condition::UndefinedRelation))
    }

    /// The column with this text and spelling.
    pub fn column(&self, relation: Option<&Qualifier>, name: (&str, &str)) -> Result<&'a Entry> {
        if let Some(written) = relation {
            let (scope, own) = self.relation(written)?;
            return scope.require(Some(own), name);
        }
        let found = self.searches().find_map(|(scope, it)| scope.find(None, name, it).transpose());
        found.unwrap_or_else(|| Err(self.scope.unknown(None, name.0)))
    }

    pub fn outer_columns(&self) -> ColumnSet {
        self.levels().skip(1).flat_map(|level| level.scope.columns()).collect()
    }
}

/// What must be computed before some expressions can be evaluated.
#[derive(Default)]
pub(super) struct Prerequisites {
    pub subqueries: Vec<SubqueryJoin>,
    pub aggregates: Vec<BoundCall>,
    /// The subqueries in the arguments of `aggregates`.
    pub aggregated_subqueries: Vec<SubqueryJoin>,
    /// The column for each call of GROUPING, and its arguments.
    pub groupings: Vec<(ColumnId, Vec<Expr>)>,
    pub windows: Vec<BoundWindow>,
    /// The column for a function that returns rows, and the array of those.
    pub unnested: Option<(ColumnId, Expr)>,
    /// The columns for the arrays of further such functions, so that each is computed only once.
    pub further_arrays: Vec<(ColumnId, Expr)>,
}

/// The join that gives each row the result of a subquery.
pub(super) struct SubqueryJoin {
    pub relation: Relation,
    pub kind: Matching,
    pub conditions: Vec<Expr>,
    pub mark: Option<ColumnId>,
}

impl SubqueryJoin {
    pub fn outer_columns(&self) -> ColumnSet {
        let compared = &columns_of(&self.conditions) - &self.relation.columns();
        &compared | &self.relation.outer_columns()
    }
}

pub(super) struct BoundWindow {
    pub calls: Vec<BoundWindowCall>,
    pub partition: Vec<Expr>,
    pub order: Vec<(Expr, Direction)>,
}

impl Prerequisites {
    /// Repeats each row for the rows of the functions that return some.
    pub fn unnest(&mut self, mut rows: Relation) -> Relation {
        let Some((id, array)) = self.unnested.take() else { return rows };
        if !self.further_arrays.is_empty() {
            rows = Relation::Extend(Box::new(rows), take(&mut self.further_arrays));
        }
        Relation::Unnest(Box::new(rows), id, array)
    }

    /// The subqueries of a clause that allows nothing else.
    pub fn only_subqueries(self, clause: &str) -> Result<Vec<SubqueryJoin>> {
        if !self.aggregates.is_empty() || !self.groupings.is_empty() || !self.windows.is_empty() {
            return Err(Error::new(format!(
                "{clause} cannot have an aggregate or window function."
            ))
            .with_cause(Condition::UngroupedColumn));
        } else if self.unnested.is_some() {
            return Err(Error::new(format!("{clause} cannot have a function that returns rows.")));
        }
        Ok(self.subqueries)
    }
}

pub(super) fn join_subqueries(rows: Relation, subqueries: Vec<SubqueryJoin>) -> Relation {
    subqueries.into_iter().fold(rows, |rows, SubqueryJoin { relation, kind, conditions, mark }| {
        Relation::join([rows, relation], kind, conditions, mark)
    })
}

/// Replaces the expressions that have become columns of an operator's result.
pub(super) fn substitute(expr: &Expr, computed: &[(ColumnId, Expr)], columns: &[Expr]) -> Expr {
    let Ok(result) = expr.rewrite(&mut |part| {
        let found = computed.iter().find(|(_, it)| it == part && !it.columns().is_empty());
        Ok::<_, std::convert::Infallible>(found.map(|(id, _)| columns[*id].clone()))
    });
    result
}

fn too_large() -> Error {
    Error::new("The query is too large or too deeply nested. Split it into several views.")
}

impl<'a> Binder<'a> {
    pub fn new(planner: &'a Planner<'a>, now_ms: Option<i64>) -> Binder<'a> {
        let (inputs, columns) = Default::default();
        Binder {
            planner,
            now_ms,
            has_read_clock: false,
            time_zone: None,
            reads_time_zone: false,
            orders: Orders::default(),
            functions: BTreeSet::new(),
            granted_view: None,
            uses: BTreeSet::new(),
            inputs,
            columns,
            opaque_types: BTreeMap::new(),
            relation_count: 0,
            expression_nodes: 0,
            depth: 0,
        }
    }

    pub fn is_history(&self) -> bool {
        self.now_ms.is_some()
    }

    pub fn new_column(&mut self, name: &str, ty: &Type) -> ColumnId {
        const MAX_NAME_BYTES: usize = 80;
        let name = &name[..name.floor_char_boundary(MAX_NAME_BYTES)];
        self.columns.push(Expr::column(self.columns.len(), name, ty.clone()));
        self.columns.len() - 1
    }

    /// A new column for the values of an expression.
    pub fn column_for(&mut self, value: &Expr) -> ColumnId {
        let id = self.new_column(&value.to_string(), &value.ty);
        self.inherit_opaque_type(id, std::slice::from_ref(value));
        id
    }

    /// A new column for the elements of an array. That for their positions follows it.
    pub fn element_column(&mut self, name: &str, array: &Expr) -> ColumnId {
        let Type::Array(item) = &array.ty else { unreachable!("only an array is unnested") };
        let element = self.new_column(name, item);
        self.new_column("ORDINALITY", &Type::BigInt);
        self.inherit_opaque_type(element, std::slice::from_ref(array));
        element
    }

    /// The order of the array's elements, if `rows` are those.
    pub fn element_order(&self, rows: &Relation) -> Vec<(Expr, Direction)> {
        let Relation::Unnest(_, element, _) = rows else { return Vec::new() };
        vec![(self.column(position_of(*element)), ASCENDING)]
    }

    pub fn column(&self, id: ColumnId) -> Expr {
        self.columns[id].clone()
    }

    /// Gives each distinct expression a column, to group `rows` by it.
    pub fn keys(
        &mut self,
        exprs: impl IntoIterator<Item = Expr>,
        rows: &Relation,
    ) -> Vec<(ColumnId, Expr)> {
        let columns = rows.columns();
        let mut keys: Vec<(ColumnId, Expr)> = Vec::new();
        for expr in exprs {
            if keys.iter().all(|(_, known)| *known != expr) {
                let own = expr.as_column().filter(|id| columns.contains(id));
                keys.push((own.unwrap_or_else(|| self.column_for(&expr)), expr));
            }
        }
        keys
    }

    pub fn references(&self, ids: &ColumnSet) -> Vec<Expr> {
        ids.iter().map(|id| self.column(*id)).collect()
    }

    pub fn count_relations(&mut self, count: usize) -> Result<()> {
        self.relation_count += count;
        if self.relation_count > MAX_RELATIONS { Err(too_large()) } else { Ok(()) }
    }

    pub fn counted(&mut self, expr: Expr) -> Result<Expr> {
        self.expression_nodes += expr.node_count();
        if self.expression_nodes > MAX_EXPRESSION_NODES { Err(too_large()) } else { Ok(expr) }
    }

    /// Runs a step that can call itself.
    pub fn nested<T>(&mut self, step: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if self.depth > MAX_VIEW_NESTING {
            return Err(too_large());
        }

        self.depth += 1;
        let result = step(self);
        self.depth -= 1;
        result
    }
}
