//! The rules by which a statement computes its values.
//!
//! They are PostgreSQL's, unless the property `ksql.dialect` asks for ksqlDB's. Nothing in the text
//! of a statement selects them. `expr/standard.rs` has every case in which the two differ.

use std::collections::BTreeMap;

/// The rules for arithmetic, rounding, casts, NULL and aggregates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    Ksqldb,
    Postgres,
}

impl Dialect {
    /// The property with which a session names a dialect.
    pub const PROPERTY: &str = "ksql.dialect";
    /// The property that has the server's dialect. It does not apply to OR REPLACE.
    pub const DEFAULT_PROPERTY: &str = "ksql.dialect.default";

    /// The name in a response, and in [`Dialect::PROPERTY`].
    pub fn name(self) -> &'static str {
        match self {
            Dialect::Ksqldb => "ksqlDB",
            Dialect::Postgres => "PostgreSQL",
        }
    }

    pub fn named(name: &str) -> Option<Dialect> {
        [Dialect::Ksqldb, Dialect::Postgres]
            .into_iter()
            .find(|it| it.name().eq_ignore_ascii_case(name.trim()))
    }

    /// The dialect of a new statement.
    pub(crate) fn of(properties: &BTreeMap<String, String>) -> Dialect {
        let name = properties.get(Self::PROPERTY).or(properties.get(Self::DEFAULT_PROPERTY));
        name.and_then(|name| Dialect::named(name)).unwrap_or(Dialect::Postgres)
    }
}
