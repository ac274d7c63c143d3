//! Keeps the rows of another table out of a topic whose table has grants in SQL.
//!
//! A topic follows a name in the database, and a grant belongs to a table. So GRANT stores the table's
//! identity in a setting, and the connector writes no row of any other table with that name. SQL
//! removes the setting when it has ended the grants.

use std::fmt::Display;

use headwater_connect_data::ConnectError;
use headwater_connector_api::Context;
use headwater_connector_api::provisioning::Inspection;

use crate::settings::CommonSettings;

/// The prefix of the setting with a table's identity, in a form that the connector chooses.
pub const TABLE_IDENTITY: &str = "headwater.table.identity.";

impl CommonSettings {
    /// The identity of the only table that may be captured under this name, if there is one.
    pub fn identity(&self, table: &dyn Display) -> Option<&str> {
        self.identities.get(&table.to_string()).map(String::as_str).filter(|it| !it.is_empty())
    }
}

pub fn pin(table: &dyn Display, identity: impl Into<String>, found: &mut Inspection) {
    found.set(&format!("{TABLE_IDENTITY}{table}"), identity);
}

/// The reason for which a table stops. SQL recognizes it by the first sentence.
pub fn replaced(table: &dyn Display, context: &Context) -> ConnectError {
    ConnectError::data(format!(
        "{table} may be another table than the one that has grants. It continues when SQL has ended \
         those, which it does by itself or at ALTER SOURCE {} REFRESH.",
        context.connector_name()
    ))
}
