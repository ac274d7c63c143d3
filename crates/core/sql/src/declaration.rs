//! What a database declares about the columns of a captured table, beyond the types of their values.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ColumnDeclaration {
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_not_null: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ty: Option<DeclaredType>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeclaredType {
    /// With its length, if it has one.
    Varchar(Option<i32>),
    Char(i32),
    Enum {
        schema: String,
        name: String,
    },
}

/// The declarations, by column.
///
/// They affect no record, and an earlier release leaves them out of the plans that it writes. So two
/// definitions of a table that differ only in them are equal.
#[derive(Clone, Debug, Default, Eq, Serialize, Deserialize)]
pub struct Declarations(pub BTreeMap<String, ColumnDeclaration>);

impl PartialEq for Declarations {
    fn eq(&self, _: &Declarations) -> bool {
        true
    }
}

impl Declarations {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// An enum of a source's database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EnumType {
    pub schema: String,
    pub name: String,
    pub labels: Vec<String>,
}
