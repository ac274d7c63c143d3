//! The names that the expressions of one SELECT of a view can use.

use std::collections::BTreeSet;

use super::relation::{ColumnSet, columns_of};
use crate::ast::Direction;
use crate::ast::view::Qualifier;
use crate::declaration::DeclaredType;
use crate::error::{Condition, Error, Result, suggestion};
use crate::expr::Expr;
use crate::identifier::{folded_name, presented_name};

/// The name of a result's column.
#[derive(Clone)]
pub(super) struct ColumnName {
    /// The name in plans and records, and for ksqlDB's clients.
    pub text: String,
    /// The name for PostgreSQL's clients.
    pub spelling: String,
    /// The type that a database declares for the column, if the query passes it on unchanged.
    pub declared: Option<DeclaredType>,
}

impl ColumnName {
    pub fn new(text: &str) -> ColumnName {
        ColumnName { text: text.to_owned(), spelling: presented_name(text), declared: None }
    }

    /// Gives the columns whose names differ only in case their spellings as their texts, as a
    /// captured table has them.
    pub fn tell_apart(names: &mut [ColumnName]) {
        let all = names.to_vec();
        for name in names {
            if all.iter().any(|it| it.text == name.text && it.spelling != name.spelling) {
                name.text.clone_from(&name.spelling);
            }
        }
    }

    /// The texts and the spellings of `names`.
    pub fn unzip(names: Vec<ColumnName>) -> (Vec<String>, Vec<String>) {
        names.into_iter().map(|name| (name.text, name.spelling)).unzip()
    }
}

#[derive(Clone)]
pub(super) struct Entry {
    /// Its name is empty if the column's relation has none.
    pub relation: Qualifier,
    pub name: ColumnName,
    pub expr: Expr,
    /// Whether USING has merged the column, so that only its qualified name refers to it.
    pub is_merged: bool,
    /// Whether `*` leaves the column out, as it does ROWID and the pseudo columns.
    pub is_hidden: bool,
}

impl Entry {
    pub fn new(relation: &Qualifier, name: ColumnName, expr: Expr) -> Entry {
        Entry { relation: relation.clone(), name, expr, is_merged: false, is_hidden: false }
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
    pub relation: Qualifier,
    /// TRUE, or NULL where an outer join has found no row.
    pub is_present: Expr,
}

/// How a name is compared. A name in another case than its definition's is accepted, as ksqlDB's
/// relations need it, but only where PostgreSQL would find nothing in any scope.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Case {
    Exact,
    Folded,
}

impl Case {
    pub const IN_ORDER: [Case; 2] = [Case::Exact, Case::Folded];

    fn is_relation(self, own: &Qualifier, written: &Qualifier) -> bool {
        match (self, &own.schema, &written.schema) {
            (Case::Exact, ..) => {
                own.name == written.name
                    && (written.schema.is_none() || own.schema == written.schema)
            }
            (Case::Folded, Some(own), Some(written)) if !own.eq_ignore_ascii_case(written) => false,
            (Case::Folded, ..) => folded_name(&own.name) == folded_name(&written.name),
        }
    }
}

impl Scope {
    fn relations(&self) -> BTreeSet<&Qualifier> {
        self.entries.iter().map(|entry| &entry.relation).filter(|it| !it.name.is_empty()).collect()
    }

    pub fn append(&mut self, other: Scope) -> Result<()> {
        // Only two tables of different schemas can share a name.
        let own = self.relations();
        let is_taken = |new: &&Qualifier| {
            own.iter()
                .filter(|it| it.name == new.name)
                .any(|it| it.schema == new.schema || it.schema.is_none() || new.schema.is_none())
        };
        if let Some(Qualifier { name, .. }) = other.relations().into_iter().find(is_taken) {
            let name = folded_name(name);
            return Err(Error::new(format!("FROM has {name} twice. Give one of them an alias."))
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

    /// The relation of this scope that `written` means, if one does.
    pub fn relation(&self, written: &Qualifier, case: Case) -> Result<Option<&Qualifier>> {
        let all = self.entries.iter().map(|entry| &entry.relation);
        let mut found = all.filter(|own| case.is_relation(own, written));
        let first = found.next();
        if found.any(|other| Some(other) != first) {
            return Err(Error::new(format!(
                "The relation {written} is ambiguous. Name its schema."
            ))
            .with_cause(Condition::AmbiguousAlias));
        }
        Ok(first)
    }

    /// The columns of one of its relations, or else those that need no qualifier.
    pub fn visible(&self, relation: Option<&Qualifier>) -> Vec<&Entry> {
        let is_visible = |it: &&Entry| relation.map_or(!it.is_merged, |own| it.relation == *own);
        self.entries.iter().filter(is_visible).collect()
    }

    /// Looks up a column among the [visible](Scope::visible) ones.
    pub fn find(
        &self,
        relation: Option<&Qualifier>,
        (name, spelling): (&str, &str),
        case: Case,
    ) -> Result<Option<&Entry>> {
        let mut found = self.visible(relation);
        found.retain(|Entry { name: own, .. }| match case {
            Case::Exact => own.spelling == spelling,
            Case::Folded => own.text.eq_ignore_ascii_case(name) || own.spelling == name,
        });

        // ksqlDB can tell `ID` from `id`, which have one spelling.
        if found.iter().all(|entry| entry.name.spelling == found[0].name.spelling)
            && found.iter().all(|entry| entry.relation == found[0].relation)
            && found.iter().any(|entry| entry.name.text == name)
        {
            found.retain(|entry| entry.name.text == name);
        }

        match found[..] {
            [] => Ok(None),
            [entry] => Ok(Some(entry)),
            _ => Err(Error::new(format!("The column {name} is ambiguous. Name its relation."))
                .with_cause(Condition::AmbiguousColumn)),
        }
    }

    /// Whether a column without a qualifier has this name.
    pub fn has(&self, name: (&str, &str), case: Case) -> bool {
        !matches!(self.find(None, name, case), Ok(None))
    }

    /// Looks up a column that can be in no other scope.
    pub fn require(&self, relation: Option<&Qualifier>, name: (&str, &str)) -> Result<&Entry> {
        let found =
            Case::IN_ORDER.into_iter().find_map(|it| self.find(relation, name, it).transpose());
        found.unwrap_or_else(|| Err(self.unknown(relation, name.0)))
    }

    pub fn unknown(&self, relation: Option<&Qualifier>, name: &str) -> Error {
        let as_relation = || self.relation(&Qualifier::new(name), Case::Folded);
        if relation.is_none() && !matches!(as_relation(), Ok(None)) {
            return Error::new(format!(
                "The whole row of {name} cannot be a value. List its columns."
            ));
        }

        let hint = suggestion(name, self.visible(relation).iter().map(|it| it.name.text.as_str()));
        Error::new(format!("There is no column {name}.{hint}"))
            .with_cause(Condition::UndefinedColumn)
    }
}
