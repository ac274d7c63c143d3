//! Names of options and their abbreviations (`AbbreviationMap`, `SimpleOptionNameMap`).

use super::Row;

/// Looks up options by name or abbreviation.
#[derive(Debug)]
pub struct Names<'a> {
    rows: &'a [Row],
    abbreviations: bool,
}

impl<'a> Names<'a> {
    /// Creates the name lookup for the option definitions in `rows`.
    pub fn new(rows: &'a [Row], abbreviations: bool) -> Self {
        Self { rows, abbreviations }
    }

    /// Finds the option that `typed` names, exactly or as a unique prefix. A prefix of two aliases
    /// of one option is ambiguous.
    pub fn find(&self, typed: &str) -> Option<usize> {
        let exact = self.rows.iter().position(|row| row.names.contains(&typed));
        if exact.is_some() || !self.abbreviations {
            return exact;
        }
        let mut found = None;
        for (index, row) in self.rows.iter().enumerate() {
            for _ in row.names.iter().filter(|name| name.starts_with(typed)) {
                if found.is_some() {
                    return None;
                }
                found = Some(index);
            }
        }
        found
    }

    /// The definition of the command-line option at `index`.
    pub fn row(&self, index: usize) -> &'a Row {
        &self.rows[index]
    }
}
