//! The connector's two classes.

/// Captures the changes of one server, with one task. The class chooses only names and defaults: each works with both servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BinlogConnector {
    MySql,
    MariaDb,
}

impl BinlogConnector {
    /// The connector type's name in change events.
    pub(crate) fn short_name(self) -> &'static str {
        ["mysql", "mariadb"][self as usize]
    }
}
