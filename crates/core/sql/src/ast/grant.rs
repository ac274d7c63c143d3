//! GRANT and REVOKE.

use super::Name;

#[derive(Clone, Debug, PartialEq)]
pub struct Grant {
    pub is_revocation: bool,
    pub target: GrantTarget,
    /// Kafka's principals, such as `User:ann`, `Group:sales`, or `User:*` for PUBLIC.
    pub principals: Vec<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum GrantTarget {
    Relations(Vec<Name>),
    /// ALL TABLES IN SCHEMA, which means the relations that exist now.
    Schemas(Vec<String>),
    /// USAGE of a schema or CONNECT to a database, which every user has.
    Entrance,
}

impl Grant {
    pub fn verb(&self) -> &'static str {
        if self.is_revocation { "REVOKE" } else { "GRANT" }
    }
}
