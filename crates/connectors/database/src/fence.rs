//! Lets a task end the sessions that its predecessors have left in the database, and with them
//! their replication slot, their open transactions and their locks. The server itself would keep
//! those of a frozen or unreachable worker for minutes or hours.
//!
//! Each session of a task carries its [`TaskEpoch`]. In PostgreSQL that is the end of
//! `application_name`, which a pooler passes on. MySQL has no such label without the performance
//! schema, so the session holds one user-level lock for the task and one for each set bit of the
//! epoch. Both servers let a user end its own sessions without any privilege.

use std::time::Duration;

use headwater_connector_api::{Context, TaskEpoch};
use headwater_macros::boxed;
use tokio::time::{Instant, sleep};

use crate::{Connection, Database, Dialect, ErrorKind, Result, Row, ServerSettings, mysql};

/// PostgreSQL truncates a longer `application_name`.
const MAX_NAME_BYTES: usize = 63;
const END_CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// How long a task waits for the sessions that it has ended, which may have much to roll back.
const END_TIMEOUT: Duration = Duration::from_secs(5);
const SUCCESSOR_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long a task that finds a higher epoch waits for its worker to stop it. If that does not
/// happen, the epochs have begun anew, as they do after the workers' group was deleted.
const SUCCESSOR_TIMEOUT: Duration = Duration::from_secs(30);

impl Database {
    /// See [`ServerSettings::take_over`]. SQLite has no sessions.
    ///
    /// # Errors
    /// The server cannot be reached.
    pub async fn take_over(&mut self, context: &Context) -> Result<()> {
        match self {
            Self::Postgres(server) => server.take_over(Dialect::Postgres, context).await,
            Self::MySql(server) => server.take_over(Dialect::MySql, context).await,
            Self::Sqlite(_) => Ok(()),
        }
    }
}

impl ServerSettings {
    /// Ends the sessions of the task's earlier runs, and marks all that these settings open from
    /// now on with the epoch of this run. A task calls it before it connects.
    ///
    /// # Errors
    /// The server cannot be reached.
    #[boxed(Send)]
    pub async fn take_over(&mut self, dialect: Dialect, context: &Context) -> Result<()> {
        let Some(epoch) = context.epoch() else { return Ok(()) };
        let database = match dialect {
            Dialect::Postgres => Database::Postgres(self.clone()),
            _ => Database::MySql(self.clone()),
        };
        self.epoch = Some(epoch);

        match end_predecessors(&database, epoch).await {
            // The task's own connection reports a wrong password. A server that cannot list or end
            // sessions releases their locks by its own timeouts.
            Err(error) if error.kind() != ErrorKind::Outage => {
                tracing::info!(%error, "cannot look for the sessions of the task's earlier runs");
                Ok(())
            }
            outcome => outcome,
        }
    }

    /// The `application_name` of a PostgreSQL session.
    #[must_use]
    pub fn session_name(&self) -> String {
        let Some(epoch) = self.epoch else { return self.application_name.clone() };
        let mark = format!(" {}{:x}", task_prefix(epoch), epoch.number);

        // The server would replace other characters with longer escapes, and cut off the mark.
        let printable = |it: char| if it.is_ascii_graphic() || it == ' ' { it } else { '?' };
        let name = self.application_name.chars().map(printable).take(MAX_NAME_BYTES - mark.len());
        name.chain(mark.chars()).collect()
    }
}

fn task_prefix(epoch: TaskEpoch) -> String {
    format!("#{:012x}:", epoch.task)
}

/// The SQL expression for the name of a user-level lock of the session with this `id`.
fn lock_name(epoch: TaskEpoch, id: &str, part: impl std::fmt::Display) -> String {
    format!("CONCAT('headwater {}', {id}, ':{part}')", task_prefix(epoch))
}

/// The statement that marks a MySQL session. The task's lock comes last, so that no other session
/// can read a part of the epoch.
pub(crate) fn mysql_mark(epoch: TaskEpoch) -> String {
    let bits = (0..u64::BITS).filter(|bit| epoch.number >> bit & 1 == 1).map(|bit| bit.to_string());
    let take = |part| format!("GET_LOCK({}, 0)", lock_name(epoch, "CONNECTION_ID()", part));
    format!("DO {}", Vec::from_iter(bits.chain(["task".to_owned()]).map(take)).join(", "))
}

/// The query for the id and the hexadecimal epoch of each session of the task.
fn sessions_query(dialect: Dialect, epoch: TaskEpoch) -> String {
    if dialect == Dialect::Postgres {
        let pattern = format!("' {}([0-9a-f]+)$'", task_prefix(epoch));
        return format!(
            "SET ROLE NONE; SELECT pid, substring(application_name FROM {pattern})
             FROM pg_stat_activity WHERE usename = session_user AND application_name ~ {pattern}"
        );
    }

    let holds = |part: String| format!("(IS_USED_LOCK({}) <=> id)", lock_name(epoch, "id", part));
    let bits = (0..u64::BITS).map(|bit| format!("({} << {bit})", holds(bit.to_string())));
    format!(
        "SELECT id, HEX({}) FROM information_schema.processlist WHERE user = {} AND {}",
        Vec::from_iter(bits).join(" | "),
        mysql::OWN_USER,
        holds("task".to_owned())
    )
}

fn parse_session(row: &Row) -> Option<(u64, u64)> {
    let [id, number] = &row[..] else { return None };
    Some((id.to_text()?.parse().ok()?, u64::from_str_radix(&number.to_text()?, 16).ok()?))
}

async fn end_predecessors(database: &Database, epoch: TaskEpoch) -> Result<()> {
    let connection = &mut Connection::open(database).await?;
    let (query, began) = (sessions_query(database.dialect(), epoch), Instant::now());
    let mut ended = Vec::new();

    loop {
        let sessions =
            Vec::from_iter(connection.query(&query).await?.iter().flat_map(parse_session));
        let has_successor = sessions.iter().any(|(_, number)| *number > epoch.number);
        if has_successor && began.elapsed() < SUCCESSOR_TIMEOUT {
            sleep(SUCCESSOR_CHECK_INTERVAL).await;
            continue;
        }

        let earlier = Vec::from_iter(sessions.into_iter().filter(|(_, it)| *it < epoch.number));
        for session in &earlier {
            if !ended.contains(session) {
                end_session(connection, session.0, TaskEpoch { number: session.1, ..epoch })
                    .await?;
                ended.push(*session);
            }
        }
        if earlier.is_empty() || began.elapsed() > END_TIMEOUT {
            return Ok(());
        }
        sleep(END_CHECK_INTERVAL).await;
    }
}

async fn end_session(connection: &mut Connection, id: u64, epoch: TaskEpoch) -> Result<()> {
    tracing::info!(session = id, "ending a database session of an earlier run of the task");
    if connection.dialect() == Dialect::Postgres {
        // The process id may have been reused since the listing.
        let sql = format!(
            "SET ROLE NONE; SELECT pg_terminate_backend(pid) FROM pg_stat_activity
             WHERE pid = {id} AND application_name LIKE '% {}{:x}'",
            task_prefix(epoch),
            epoch.number
        );
        return connection.run(&sql).await;
    }

    match connection.run(&format!("KILL {id}")).await {
        // The session has ended by itself meanwhile.
        Err(error) if error.is_response() => Ok(()),
        outcome => outcome,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_mark_survives_the_limit_of_an_application_name() {
        let name = |application_name: &str, epoch| {
            let application_name = application_name.to_owned();
            ServerSettings { application_name, epoch, ..ServerSettings::default() }.session_name()
        };
        let epoch = Some(TaskEpoch { task: 0xab, number: 0x3_0000_0001 });

        assert_eq!(name("läden", None), "läden");
        assert_eq!(name("läden", epoch), "l?den #0000000000ab:300000001");
        let long = name(&"n".repeat(100), epoch);
        assert!(long.len() == MAX_NAME_BYTES && long.ends_with("n #0000000000ab:300000001"));
    }
}
