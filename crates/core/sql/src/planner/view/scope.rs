//! The names that the expressions of one SELECT of a view can use.

use super::relation::{ColumnSet, columns_of};
use crate::ast::Direction;
use crate::error::{Condition, Error, Result, suggestion};
use crate::expr::Expr;
use crate::identifier::presented_name;

/// The name of a result's column.
#[derive(Clone)]
pub(super) struct ColumnName {
    /// The name in plans and records, and for ksqlDB's clients.
    pub text: String,
    /// The name for PostgreSQL's clients.
    pub spelling: String,
}

impl ColumnName {
    pub fn new(text: &str) -> ColumnName {
        ColumnName { text: text.to_owned(), spelling: presented_name(text) }
    }

    /// The texts and the spellings of `names`.
    pub fn unzip(names: Vec<ColumnName>) -> (Vec<String>, Vec<String>) {
        names.into_iter().map(|name| (name.text, name.spelling)).unzip()
    }
}

#[derive(Clone)]
pub(super) struct Entry {
    /// The alias of the column's relation; empty if it has none.
    pub relation: String,
    pub name: String,
    pub spelling: String,
    pub expr: Expr,
    /// Whether USING has merged the column, so that only its qualified name refers to it.
    pub is_merged: bool,
    /// Whether `*` leaves the column out, as it does ROWID and the pseudo columns.
    pub is_hidden: bool,
}

impl Entry {
    pub fn new(relation: String, ColumnName { text, spelling }: ColumnName, expr: Expr) -> Entry {
        Entry { relation, name: text, spelling, expr, is_merged: false, is_hidden: false }
    }

    pub fn column_name(&self) -> ColumnName {
        ColumnName { text: self.name.clone(), spelling: self.spelling.clone() }
    }
}

#[derive(Clone, Default)]
pub(super) struct Scope {
    pub entries: Vec<Entry>,
    /// The primary key of each table, and the columns that it determines.
    pub dependencies: Vec<(ColumnSet, ColumnSet)>,
    /// Whether a subquery of FROM has ORDER BY.
    pub is_sorted: bool,
    /// The order that the subqueries and functions of FROM give their rows.
    pub order: Vec<(Expr, Direction)>,
    pub whole_rows: Vec<WholeRow>,
}

/// What a relation's alias stands for as a value.
#[derive(Clone)]
pub(super) struct WholeRow {
    pub relation: String,
    /// TRUE, or NULL where an outer join has found no row.
    pub is_present: Expr,
}

impl Scope {
    pub fn append(&mut self, other: Scope) -> Result<()> {
        let mut aliases: Vec<&str> = other.entries.iter().map(|it| &*it.relation).collect();
        aliases.dedup();
        if let Some(alias) = aliases.iter().find(|it| !it.is_empty() && self.has_relation(it)) {
            return Err(Error::new(format!("FROM has {alias} twice. Give one of them an alias."))
                .with_cause(Condition::DuplicateAlias));
        }

        self.entries.extend(other.entries);
        self.dependencies.extend(other.dependencies);
        self.order.extend(other.order);
        self.whole_rows.extend(other.whole_rows);
        self.is_sorted |= other.is_sorted;
        Ok(())
    }

    /// Refuses a function without ORDER BY to which PostgreSQL would pass the rows in a subquery's order.
    pub fn check_unordered(&self, function: &str) -> Result<()> {
        if self.is_sorted {
            return Err(Error::new(format!(
                "{function} does not get the order of a subquery. Give it an ORDER BY of its own."
            )));
        }
        Ok(())
    }

    pub fn columns(&self) -> ColumnSet {
        let markers = self.whole_rows.iter().map(|row| &row.is_present);
        columns_of(self.entries.iter().map(|entry| &entry.expr).chain(markers))
    }

    pub fn has_relation(&self, alias: &str) -> bool {
        self.entries.iter().any(|entry| entry.relation == alias)
    }

    /// The columns that a name with this qualifier can refer to.
    pub fn visible(&self, relation: Option<&str>) -> Vec<&Entry> {
        let is_visible = |it: &&Entry| relation.map_or(!it.is_merged, |alias| it.relation == alias);
        self.entries.iter().filter(is_visible).collect()
    }

    /// Looks up a column. The result is `None` if an enclosing query may have it.
    pub fn find(&self, relation: Option<&str>, name: &str) -> Result<Option<&Entry>> {
        let mut found = self.visible(relation);
        // A table with inferred columns has them in upper case, whatever the database calls them.
        found.retain(|entry| entry.name.eq_ignore_ascii_case(name) || entry.spelling == name);
        if found.len() > 1 {
            // `id` and `"ID"` have one text, so with both columns either is ambiguous.
            let presented = presented_name(name);
            let is_spelled = |entry: &&Entry| entry.spelling == name || entry.spelling == presented;
            if found.iter().any(is_spelled) {
                found.retain(is_spelled);
            }
            if found.iter().all(|entry| entry.spelling == found[0].spelling)
                && found.iter().any(|entry| entry.name == name)
            {
                found.retain(|entry| entry.name == name);
            }
        }

        match found[..] {
            [] if relation.is_some_and(|it| self.has_relation(it)) => {
                Err(self.unknown(relation, name))
            }
            [] => Ok(None),
            [entry] => Ok(Some(entry)),
            _ => Err(Error::new(format!("The column {name} is ambiguous. Name its relation."))
                .with_cause(Condition::AmbiguousColumn)),
        }
    }

    pub fn unknown(&self, relation: Option<&str>, name: &str) -> Error {
        if let Some(alias) = relation.filter(|it| !self.has_relation(it)) {
            return Error::new(format!("There is no relation {alias} in this part of the query."))
                .with_cause(Condition::UndefinedRelation);
        } else if relation.is_none() && self.has_relation(name) {
            return Error::new(format!(
                "The whole row of {name} cannot be a value. List its columns."
            ));
        }

        let hint = suggestion(name, self.visible(relation).iter().map(|it| it.name.as_str()));
        Error::new(format!("There is no column {name}.{hint}"))
            .with_cause(Condition::UndefinedColumn)
    }
}
