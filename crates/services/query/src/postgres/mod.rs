//! The PostgreSQL entrance. `pgwire` encodes and decodes the messages, and `headwater-postgres-port` has
//! the rules that need no I/O.
//!
//! | Path | Job |
//! | --- | --- |
//! | `connection.rs` | the simple and the extended protocol |
//! | `commands.rs` | runs one statement of a session |
//! | `transaction.rs`, `definitions.rs` | transaction blocks and savepoints, and the definitions that wait for COMMIT |
//! | `portals.rs` | prepared statements and cursors, within their limits |
//! | `queries.rs`, `rows.rs` | start a query, and buffer its rows |
//! | `relations.rs`, `topic_columns.rs` | what the system catalogs show a user |
//! | `activity.rs` | what each session is doing |
//! | `startup.rs`, `wire.rs` | TLS and authentication; frames |
//! | `socket.rs` | the socket, and the thread of a session |
//!
//! A connection is a task until its user has logged in, and then has a thread. A query blocks
//! several times, which on a worker of the runtime would cost more than a lookup does.

mod activity;
mod commands;
mod connection;
mod definitions;
mod portals;
mod queries;
mod relations;
mod rows;
mod socket;
mod startup;
mod subscribe;
mod topic_columns;
mod transaction;
mod wire;

use std::collections::HashMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_host::metrics_text::Kind;
use headwater_postgres_port::{Error, state};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

use crate::engine::random;
use crate::mutex::lock;
use crate::server::Server;
use connection::Connection;
use socket::SessionThread;
use startup::Opening;

/// The most connections that have not logged in yet. Further ones are closed at once.
const MAX_STARTUPS: usize = 256;
/// The time from a connection's start to its login.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(30);
/// The pause after a failed accept, such as for lack of file descriptors.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(500);
/// As on the runtime's threads. Only touched pages use memory.
const STACK_BYTES: usize = 8 << 20;

/// A session's process id and secret, which a cancellation must name.
type Key = (i32, i32);

struct Port {
    server: Arc<Server>,
    startups: Arc<Semaphore>,
    slots: Arc<Semaphore>,
    sessions: Mutex<HashMap<Key, Arc<Notify>>>,
    activities: activity::Activities,
}

/// Keeps a session counted, and open to cancellation, until it is dropped.
struct Registration {
    port: Arc<Port>,
    key: Key,
    _slot: OwnedSemaphorePermit,
}

impl Drop for Registration {
    fn drop(&mut self) {
        lock(&self.port.sessions).remove(&self.key);
    }
}

/// Serves the port, if the host has bound one.
pub(crate) fn listen(server: &Arc<Server>) {
    let Some(socket) = server.context.take_listener("postgresql.listener") else { return };
    let limit = server.context.settings().size("postgresql.max.connections");
    let port = Arc::new(Port {
        server: Arc::clone(server),
        startups: Arc::new(Semaphore::new(MAX_STARTUPS)),
        slots: Arc::new(Semaphore::new(limit)),
        sessions: Mutex::default(),
        activities: Default::default(),
    });

    let slots = Arc::clone(&port.slots);
    server.context.add_metrics(move |text| {
        let (name, help) =
            ("headwater_sql_postgresql_sessions", "Sessions on the PostgreSQL port.");
        text.single(name, Kind::Gauge, help, limit.saturating_sub(slots.available_permits()));
    });

    server.context.spawn("postgresql", async move |stop| {
        socket.set_nonblocking(true)?;
        let listener = TcpListener::from_std(socket)?;
        stop.run_until_cancelled(port.accept(listener)).await;
        // Let the sessions say why they end.
        let _ = port.slots.acquire_many(limit as u32).await;
        Ok(())
    });
}

impl Port {
    async fn accept(self: &Arc<Self>, listener: TcpListener) {
        loop {
            match listener.accept().await {
                Ok((stream, _)) => {
                    let Ok(startup) = Arc::clone(&self.startups).try_acquire_owned() else {
                        continue;
                    };
                    let opening =
                        tokio::time::timeout(STARTUP_TIMEOUT, Arc::clone(self).open(stream));
                    tokio::spawn(async move {
                        let _startup = startup;
                        if let Ok(Err(error)) = opening.await {
                            tracing::debug!(%error, "a PostgreSQL connection failed");
                        }
                    });
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a PostgreSQL connection");
                    tokio::time::sleep(ACCEPT_BACKOFF).await;
                }
            }
        }
    }

    async fn open(self: Arc<Self>, stream: TcpStream) -> io::Result<()> {
        let stream = Arc::new(stream.into_std()?);
        let mut client = match startup::open(&self.server.context, &stream).await? {
            Opening::Session(client) => client,
            Opening::Cancel(key) => {
                lock(&self.sessions).get(&key).inspect(|cancel| cancel.notify_waiters());
                return Ok(());
            }
            Opening::Refused => return Ok(()),
        };
        let Ok(slot) = Arc::clone(&self.slots).try_acquire_owned() else {
            let message =
                "Too many connections are open (headwater.sql.postgresql.max.connections).";
            client.writer.close(&Error::new(state::TOO_MANY_CONNECTIONS, message)).await;
            return Ok(());
        };

        let key = ((random() >> 33) as i32, random() as i32);
        let cancel = Arc::<Notify>::default();
        lock(&self.sessions).insert(key, Arc::clone(&cancel));
        let activity = self.activities.add(key, &client.identity, stream.peer_addr().ok());
        let registration = Registration { port: self, key, _slot: slot };

        let session_thread = SessionThread::new(stream)?;
        let thread = std::thread::Builder::new().name("postgresql".to_owned());
        let serve = move || {
            let server = Arc::clone(&registration.port.server);
            let key = registration.key;
            session_thread.run(Connection::serve(server, *client, key, activity, &cancel));
            drop(registration);
        };
        thread.stack_size(STACK_BYTES).spawn(serve).map(drop)
    }
}
