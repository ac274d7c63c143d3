//! Amazon RDS and Aurora, which delete a binary log as soon as their own replicas have read it.

use headwater_connect_data::Result;

use crate::server::{Connection, Server};

/// The statement that keeps the log for the longest time that RDS for MySQL allows.
pub const KEEP_LOG: &str = "CALL mysql.rds_set_configuration('binlog retention hours', 168)";
pub const LOG_NOT_KEPT: &str = "Amazon RDS does not keep the binary log, because binlog retention \
    hours is not set. Changes would be lost during a snapshot, and whenever the connector stops.";
const RETENTION: &str =
    "SELECT value FROM mysql.rds_configuration WHERE name = 'binlog retention hours'";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retention {
    /// It is set, or the server is not one of RDS.
    Sufficient,
    NotSet,
    /// The user may not read the setting.
    Unknown,
}

pub fn is_rds(server: &Server) -> bool {
    server.variable("basedir").contains("/rdsdbbin/")
}

pub async fn retention(connection: &mut Connection, server: &Server) -> Result<Retention> {
    if !is_rds(server) {
        return Ok(Retention::Sufficient);
    }
    match connection.rows(RETENTION).await {
        Ok(rows) if rows.iter().any(|[hours]| hours.parse::<u32>().is_ok_and(|it| it > 0)) => {
            Ok(Retention::Sufficient)
        }
        Ok(_) => Ok(Retention::NotSet),
        Err(error) if error.is_retriable() => Err(error),
        Err(_) => Ok(Retention::Unknown),
    }
}
