//! Binds a plain view that a grant opens, as PostgreSQL binds one with `security_barrier`.
//!
//! An expression of the reader must never be evaluated for a row that the view hides, because its
//! error would quote that row, or at least tell that it exists.

use super::binder::Binder;
use super::relation::Relation;
use super::scope::Scope;
use super::types::null;
use crate::ast::view::{Alias, Query};
use crate::error::Result;
use crate::expr::Expr;

fn can_hide_rows(relation: &Relation) -> bool {
    match relation {
        Relation::Read { .. } => false,
        Relation::Extend(input, _) => can_hide_rows(input),
        _ => true,
    }
}

impl Binder<'_> {
    /// Whether the reader relies on a grant for this view. That of an enclosing one covers it.
    pub fn is_granted(&self, view: &str) -> bool {
        self.is_history()
            && self.granted_view.is_none()
            && self.planner.topics.is_granted_view(view)
    }

    // Its variables must not be in the frame of `item`, which nested subqueries repeat.
    #[inline(never)]
    pub fn granted(
        &mut self,
        key: &str,
        query: &Query,
        alias: &Alias,
    ) -> Result<(Relation, Scope)> {
        self.granted_view = Some(key.to_owned());
        let bound = self.derived_table(query, alias, None);
        self.granted_view = None;

        let (rows, mut scope) = bound?;
        if !can_hide_rows(&rows) {
            return Ok((rows, scope));
        }

        // No condition moves into a UNION, and unlike a limit it keeps no rows in memory.
        let entries = scope.entries.iter_mut().map(|entry| &mut entry.expr);
        let markers = scope.whole_rows.iter_mut().map(|row| &mut row.is_present);
        let (mut values, mut ids) = (Vec::<Expr>::new(), Vec::new());
        for expr in entries.chain(markers).chain(scope.order.iter_mut().map(|(key, _)| key)) {
            let id = self.new_column(&expr.to_string(), &expr.ty);
            self.inherit_opaque_type(id, std::slice::from_ref(expr));
            values.push(std::mem::replace(expr, self.column(id)));
            ids.push(id);
        }

        let nulls = values.iter().map(|value| null(&value.ty)).collect();
        Ok((Relation::Union(Box::new([(rows, values), (Relation::Empty, nulls)]), ids), scope))
    }
}
