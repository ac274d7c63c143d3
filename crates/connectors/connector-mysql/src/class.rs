//! The MySQL and MariaDB connector classes, which share one change data capture implementation.

/// The change data capture connector for one MySQL or MariaDB server, with a single task. The
/// variant selects only names and defaults; both work with either server.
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
