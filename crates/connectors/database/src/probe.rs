//! Asks PostgreSQL or MySQL on a second connection what a silent session is doing. A user sees the
//! activity of its own sessions without any privilege.
//!
//! Behind a pooler, a statement runs in another session than the one that was noted. So any session
//! of the same client counts as working if its statement began with the wait.

use std::time::Duration;

use headwater_connector_api::async_trait;
use headwater_connector_api::silence::{Activity, Probe, SilenceWatch};
use mysql_async::prelude::Queryable as _;

use crate::{Address, Dialect, Result, ServerSettings, mysql, postgres};

/// How much earlier than the wait a statement seems to have begun, because the probe connects
/// first.
const CLOCK_MARGIN: Duration = Duration::from_secs(2);

struct SessionProbe {
    dialect: Dialect,
    /// The settings with only the session's address.
    server: ServerSettings,
    /// PostgreSQL's process id, or MySQL's connection id.
    session: u32,
}

pub(crate) fn watch(
    dialect: Dialect,
    (settings, address): (&ServerSettings, &Address),
    session: u32,
) -> SilenceWatch {
    let addresses = vec![address.clone()];
    let server = ServerSettings { addresses, primary_only: false, ..settings.clone() };
    SilenceWatch::new(SessionProbe { dialect, server, session }, settings.silence_limit)
}

impl SessionProbe {
    /// The query returns 2 if the session works, 1 if it sends, and otherwise 0.
    fn query(&self, waited: Duration) -> String {
        let id = self.session;
        let ages =
            format!("{} AND {}", waited.as_secs_f32() / 2.0, (waited + CLOCK_MARGIN).as_secs_f32());

        match self.dialect {
            Dialect::Postgres => format!(
                "SET ROLE NONE; SELECT coalesce(max(CASE
                   WHEN wait_event = 'ClientWrite' OR state = 'disabled' THEN 1
                   WHEN state <> 'active' OR wait_event_type IN ('Client', 'Activity') THEN 0
                   ELSE 2 END), 0)
                 FROM pg_stat_activity
                 WHERE usename = session_user AND pid <> pg_backend_pid() AND (pid = {id}
                   OR application_name = current_setting('application_name')
                   AND extract(epoch FROM now() - query_start) BETWEEN {ages})"
            ),
            _ => format!(
                "SELECT COALESCE(MAX(CASE
                   WHEN command IN ('Sleep', 'Killed') OR state LIKE '%sent all binlog%' THEN 0
                   WHEN state IN ('Writing to net', 'Sending to client') THEN 1
                   ELSE 2 END), 0)
                 FROM information_schema.processlist
                 WHERE user = {} AND id <> CONNECTION_ID()
                   AND (id = {id} OR command NOT LIKE 'Binlog%' AND time BETWEEN {ages})",
                mysql::OWN_USER
            ),
        }
    }

    async fn ask(&self, waited: Duration) -> Result<Option<u32>> {
        let (address, sql) = (&self.server.addresses[0], self.query(waited));
        match self.dialect {
            Dialect::Postgres => {
                postgres::number(&postgres::client_of(address, &self.server).await?, &sql).await
            }
            _ => Ok(mysql::connect_to(address, &self.server, None).await?.query_first(sql).await?),
        }
    }
}

#[async_trait]
impl Probe for SessionProbe {
    async fn activity(&self, waited: Duration) -> Activity {
        match self.ask(waited).await {
            Ok(Some(2)) => Activity::Working,
            Ok(Some(0)) => Activity::Idle,
            Err(error) if !error.is_response() => Activity::Idle,
            // For example, the server has too many connections.
            _ => Activity::Unknown,
        }
    }
}
