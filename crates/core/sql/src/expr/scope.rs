//! The columns that the expressions of a query can name.

use super::Expr;
use super::meaning::Meanings;
use crate::error::{Error, Result, suggestion};
use crate::types::Type;

pub(crate) const ROWTIME: &str = "ROWTIME";
pub(crate) const WINDOWSTART: &str = "WINDOWSTART";
pub(crate) const WINDOWEND: &str = "WINDOWEND";

/// The pseudocolumns that follow a source's declared columns in each row. Only windowed sources
/// have WINDOWSTART and WINDOWEND.
pub(crate) const PSEUDO_COLUMNS: [(&str, Type); 5] = [
    (ROWTIME, Type::BigInt),
    ("ROWPARTITION", Type::Integer),
    ("ROWOFFSET", Type::BigInt),
    (WINDOWSTART, Type::BigInt),
    (WINDOWEND, Type::BigInt),
];

pub(crate) fn is_pseudo_column(name: &str) -> bool {
    PSEUDO_COLUMNS.iter().any(|(pseudo, _)| *pseudo == name)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    Key,
    /// The column comes from the record's value or from its headers.
    Value,
    /// A pseudo column with the record's timestamp, partition or offset.
    Record,
    /// The column is the window start or end time of a windowed input stream or table.
    Window,
    /// A synthetic key column, for a join whose result key is not a column of either side.
    JoinKey,
    /// The column is the start or end of the query's own window, which is available only after the
    /// aggregation.
    QueryWindow,
}

#[derive(Clone, Debug)]
pub(crate) struct Entry {
    /// The alias of the column's stream or table; empty if it has none.
    pub source: String,
    pub name: String,
    pub origin: Origin,
    pub expr: Expr,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Scope {
    pub entries: Vec<Entry>,
    /// The aliases of the sources.
    pub sources: Vec<String>,
    /// The join columns of JOIN … USING clauses, to which unqualified column names resolve. If
    /// several have the same name, the last one is used.
    pub merged: Vec<Entry>,
    /// Whether the scope has columns that were inferred from records instead of declared. Such
    /// columns have upper-case names regardless of the spelling in the records, and hold dates and
    /// times as strings.
    pub has_inferred_columns: bool,
    pub meanings: Meanings,
}

impl Scope {
    pub fn resolve(&self, source: Option<&str>, name: &str) -> Result<&Entry> {
        if let Some(source) = source {
            self.check_source(source)?;
        }

        if let Some(bound) =
            self.entries.iter().find(|it| it.origin == Origin::QueryWindow && it.name == name)
        {
            return Ok(bound);
        }
        if let Some(merged) = self.merged.iter().rfind(|it| source.is_none() && it.name == name) {
            return Ok(merged);
        }

        let visible = || {
            self.entries.iter().filter(|entry| source.is_none_or(|source| entry.source == source))
        };
        let found: Vec<&Entry> = visible().filter(|entry| entry.name == name).collect();
        match found[..] {
            [entry] => Ok(entry),
            [] if self.has_inferred_columns
                && visible().any(|entry| entry.name == name.to_uppercase()) =>
            {
                self.resolve(source, &name.to_uppercase())
            }
            [] if [WINDOWSTART, WINDOWEND].contains(&name) => Err(Error::new(format!(
                "{name} exists only for a windowed source or with a WINDOW clause."
            ))),
            [] => {
                let hint = suggestion(name, visible().map(|entry| entry.name.as_str()));
                let declared =
                    visible().filter(|entry| matches!(entry.origin, Origin::Key | Origin::Value));
                let names: Vec<&str> = declared.map(|entry| entry.name.as_str()).take(20).collect();
                let hint = if hint.is_empty() && !names.is_empty() {
                    format!(" There are {}.", names.join(", "))
                } else {
                    hint
                };
                // Suggest single quotes if the unknown column name has lower-case letters: it was a
                // quoted identifier, which users easily confuse with a string literal.
                let quotes =
                    if name == name.to_uppercase() { "" } else { " A text needs single quotes." };
                Err(Error::new(format!("There is no column {name}.{hint}{quotes}")))
            }
            _ => {
                let choices: Vec<String> =
                    found.iter().map(|entry| format!("{}.{name}", entry.source)).collect();
                Err(Error::new(format!(
                    "The column {name} is ambiguous. Write {}.",
                    choices.join(" or ")
                )))
            }
        }
    }

    pub fn check_source(&self, source: &str) -> Result<()> {
        if self.sources.iter().any(|known| known == source) {
            return Ok(());
        }
        let is_struct = self
            .entries
            .iter()
            .any(|it| it.name == source && matches!(it.expr.ty, Type::Struct(_)));
        Err(Error::new(if is_struct {
            format!("{source} is a struct. Use -> and not '.' for its fields.")
        } else {
            format!(
                "The query has no source or alias {source}. It reads {}.",
                self.sources.join(", ")
            )
        }))
    }

    /// The column that an expression refers to, if it is a plain column reference.
    pub fn entry(&self, expr: &Expr) -> Option<&Entry> {
        let index = expr.as_column()?;
        self.entries.iter().find(|entry| entry.expr.as_column() == Some(index))
    }

    /// A copy of the scope whose columns come after `offset` others.
    pub fn shifted(&self, offset: usize) -> Scope {
        let mut scope = self.clone();
        for entry in scope.entries.iter_mut().chain(&mut scope.merged) {
            entry.expr = entry.expr.shifted(offset);
        }
        scope.meanings = scope.meanings.into_iter().map(|(at, it)| (at + offset, it)).collect();
        scope
    }

    /// Adds the columns of a joined source.
    pub fn append(&mut self, other: Scope) {
        self.has_inferred_columns |= other.has_inferred_columns;
        self.sources.extend(other.sources);
        self.entries.extend(other.entries);
        self.meanings.extend(other.meanings);
    }

    pub fn has_name(&self, name: &str) -> bool {
        self.entries.iter().any(|entry| entry.name == name)
    }
}
