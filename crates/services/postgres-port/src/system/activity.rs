//! What a session is doing, for `pg_stat_activity`.

use std::net::SocketAddr;

#[derive(Clone, Debug, Default)]
pub struct Activity {
    pub process_id: i32,
    pub user: String,
    pub database: String,
    pub application: String,
    pub address: Option<SocketAddr>,
    /// One of PostgreSQL's states, such as `idle in transaction`.
    pub state: &'static str,
    /// The current or last statement.
    pub query: String,
    pub session_start_ms: i64,
    pub transaction_start_ms: Option<i64>,
    pub query_start_ms: Option<i64>,
    pub state_change_ms: i64,
}
