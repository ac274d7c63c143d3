//! SUBSCRIBE: the rows of a filtered table, view or stream, and then the changes of each commit
//! (decision 185).
//!
//! | Path | Job |
//! | --- | --- |
//! | `table.rs` | a subscription as rows, for the PostgreSQL port and the shell |
//! | `subscriber.rs` | the task of one subscription, which decides what its client gets |
//! | `catch_up.rs` | the changes between two states of a local copy, at the pace of one client |
//! | `feed.rs` | finds or starts the one reader of each relation |
//! | `table_feed.rs` | that reader for a table or view, which follows its copy from commit to commit |
//! | `stream.rs` | that reader for a stream, and the earlier records for one client |
//! | `audience.rs` | the subscribers of a feed, and those that wait to join it |
//! | `groups.rs` | finds the subscribers that a change concerns, and queues it for them |
//! | `checks.rs` | repeats the checks of a reader's right and of the relation's health |
//! | `tokens.rs` | the user who has obtained a token, and the limits on the streams of tokens |
//! | `keys.rs` | the secret of all servers, with which they sign positions and seal tokens |
//! | `position.rs` | the digits of a position |
//!
//! **Invariants.** The changes up to a mark lead from the result at the previous mark to that of
//! another committed state, with all removals first. Nothing is sent for a position unless its
//! signature proves both that this reader got it, and that its rows or later records still exist.
//! A feed never waits for a subscriber, and uses no cut that has a gap.

mod audience;
mod catch_up;
mod checks;
mod feed;
mod groups;
mod keys;
mod position;
mod stream;
mod subscriber;
mod table;
mod table_feed;
mod tokens;

use std::sync::Arc;
use std::time::Duration;

use headwater_client::ErrorCode;
use headwater_postgres_port::Subscribe;
use headwater_sql::postgres::Parameter;
use headwater_sql::{Collection, CollectionKind, DeclaredType, Field, Row};
use tokio::sync::{OnceCell, Semaphore, mpsc};
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::catalog::State;
use crate::failure::{Failure, POSITION_LOST, Result};
use crate::health::readers;
use crate::server::transient_queries::QueryKind;
use crate::server::{Call, Server, cores};
use crate::statements::{Session, subscribe};
pub(crate) use keys::Keys;
use position::{MAX_PARTITIONS, Position};
use subscriber::Subscriber;
pub(crate) use table::{POSITION_TYPE, leading_columns};
pub(crate) use tokens::TokenIssuer;

/// The batches that wait for a client, beyond which its subscriber waits too.
const MAX_QUEUED_BATCHES: usize = 4;
/// The subscribers that read earlier records of streams at one time, each with a consumer.
const MAX_STREAM_READERS: usize = 8;

/// What all subscriptions of a server share.
struct Shared {
    feeds: feed::Feeds,
    checks: checks::Checks,
    token_streams: tokens::Streams,
    keys: OnceCell<Keys>,
    /// Limits the threads on which subscribers catch up.
    threads: Semaphore,
    stream_readers: Semaphore,
}

fn shared(server: &Server) -> &Shared {
    let new = || {
        let (feeds, checks, token_streams, keys) = Default::default();
        let [threads, stream_readers] = [cores().max(4), MAX_STREAM_READERS].map(Semaphore::new);
        Box::new(Shared { feeds, checks, token_streams, keys, threads, stream_readers }) as _
    };
    server.subscriptions.get_or_init(new).downcast_ref().expect("only this module sets it")
}

fn position_lost() -> Failure {
    let message = "The changes after this position no longer exist, or it is one of another query \
                   or user. Subscribe again without it.";
    Failure::new(POSITION_LOST, message)
}

/// What keeps a relation's topic from being followed.
enum Obstacle {
    CompactedStream,
    ManyPartitions,
    ScatteredKeys,
}

/// Refuses a relation, and proposes a statement that follows it.
fn cannot_follow(state: &State, source: &Collection, obstacle: Obstacle) -> Failure {
    let too_many = format!("its topic has more than {MAX_PARTITIONS} partitions");
    let (reason, option) = match obstacle {
        Obstacle::CompactedStream => (
            "compaction can remove records of this stream unnoticed",
            ", ALLOW_INCOMPLETE_INPUT = TRUE",
        ),
        Obstacle::ManyPartitions => (&*too_many, ""),
        Obstacle::ScatteredKeys => ("a key may be in several partitions of its topic", ""),
    };

    let name = state.catalog.written_name(&source.name).unwrap_or_else(|| source.name.clone());
    let remedy = match source.window {
        Some(_) => format!("Use a push query: SELECT * FROM {name} EMIT CHANGES"),
        None => format!(
            "Subscribe to a view of it: CREATE MATERIALIZED VIEW name WITH (PARTITIONS = 1{option}) \
             AS SELECT * FROM {name}"
        ),
    };
    Failure::statement(format!("SUBSCRIBE cannot follow {name}, because {reason}. {remedy}"))
}

pub(crate) async fn keys(server: &Server) -> Result<&Keys> {
    shared(server).keys.get_or_try_init(|| Box::pin(Keys::load(server))).await
}

/// As [`keys`], but a client without credentials must not cause the first write.
pub(crate) async fn existing_keys(server: &Server) -> Result<Option<&Keys>> {
    if !shared(server).keys.initialized() {
        match server.context.clients().admin()?.describe_topic(&Keys::topic(server)).await {
            Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => return Ok(None),
            described => drop(described?),
        }
    }
    keys(server).await.map(Some)
}

pub(crate) struct Request {
    pub statement: Subscribe,
    pub parameters: Vec<Parameter>,
    pub session: Session,
    /// The position of a client that reconnects by itself. It takes the place of AS OF, and if it
    /// cannot be used, the subscription starts again instead of failing.
    pub last_position: Option<String>,
    /// How often a quiet result repeats its mark.
    pub progress_interval: Duration,
    /// Set if the client has shown a token, and the call is therefore the services' own.
    pub issuer: Option<TokenIssuer>,
}

impl Request {
    /// The user whose right the subscription uses.
    fn user<'a>(&'a self, call: &'a Call) -> &'a str {
        self.issuer.as_ref().map_or(call.caller.name(), |issuer| &issuer.user)
    }
}

/// A part of the changes that lead to one state. All its removed rows precede its added ones.
#[derive(Default)]
pub(crate) struct Batch {
    pub position: Position,
    pub removed: Vec<Row>,
    pub added: Vec<Row>,
    /// Whether the changes begin from an empty result.
    pub is_snapshot: bool,
    /// Whether this is the last part.
    pub is_marked: bool,
    /// Whether it follows no earlier state, because [`Request::last_position`] was unusable.
    pub is_restart: bool,
}

/// A running subscription, which ends when it is dropped.
pub(crate) struct Subscription {
    id: String,
    /// The columns with the types of the values in JSON.
    pub columns: Vec<Field>,
    pub postgres_columns: Vec<Field>,
    declared_types: Vec<Option<DeclaredType>>,
    pub warnings: Vec<String>,
    sends_progress: bool,
    /// Even an empty channel has room for 32 items, so they are boxed.
    batches: mpsc::Receiver<Box<Batch>>,
    task: JoinHandle<Failure>,
}

/// Plans a request, and refuses it if its caller cannot subscribe to it.
async fn prepare(call: &Call, request: &Request, deadline: Instant) -> Result<subscribe::Plan> {
    let Request { statement, parameters, session, issuer, .. } = request;
    let plan = subscribe::plan(call, session, &statement.query, parameters, Some(deadline)).await?;
    let (state, table): (&State, _) = (&plan.state, &plan.input.source);
    if let Some(issuer) = issuer {
        issuer.require(call, state, table, Duration::ZERO).await?;
    }

    if readers::is_building(state, table) {
        return Err(Failure::unavailable(format!(
            "{} is still being built. SHOW VIEWS and SHOW SOURCES have the reason.",
            table.name
        )));
    }
    match table.kind {
        CollectionKind::Stream => drop(stream::Log::of(&call.server, table).await?),
        CollectionKind::Table => drop(feed::partitions(&call.server, table).await?),
    }
    Ok(plan)
}

/// Fails unless [`Subscription::open`] would accept the request.
pub(crate) async fn check(call: &Call, request: &Request, deadline: Instant) -> Result<()> {
    Box::pin(prepare(call, request, deadline)).await.map(drop)
}

impl Subscription {
    /// Waits for the build of the relation until `deadline`. A position is checked only later, and
    /// so fails the first call of [`Subscription::next`].
    pub(crate) async fn open(call: Call, request: Request, deadline: Instant) -> Result<Self> {
        let plan = Box::pin(prepare(&call, &request, deadline)).await?;
        let host = Arc::clone(&plan.host);
        Box::pin(readers::check_input(&call, &plan.state, &plan.input, &*host)).await?;

        let (id, text) =
            (host.query_id.clone(), format!("SUBSCRIBE ({})", request.statement.query));
        let (queries, user) = (&call.server.transient, request.user(&call));
        let registration = queries
            .admit_as((&call, user), &id, &host.skipped_records, &text, QueryKind::Subscription)
            .await?;

        let (columns, postgres_columns) = (plan.columns.clone(), plan.postgres_columns.clone());
        let declared_types = plan.declared_types.clone();
        let sends_progress = request.statement.sends_progress;
        let (sender, batches) = mpsc::channel(MAX_QUEUED_BATCHES);
        let subscriber = Box::new(Subscriber::new(call, request, plan, sender)?);
        let task = tokio::spawn(subscriber.run(registration));

        let warnings = host.take_warnings();
        Ok(Subscription {
            id,
            columns,
            postgres_columns,
            declared_types,
            warnings,
            sends_progress,
            batches,
            task,
        })
    }

    /// Must not be called again after an error. Cancelling it loses nothing.
    pub(crate) async fn next(&mut self) -> Result<Batch> {
        match self.batches.recv().await {
            Some(batch) => Ok(*batch),
            None => Err((&mut self.task)
                .await
                .unwrap_or_else(|it| Failure::unavailable(format!("SUBSCRIBE has failed: {it}")))),
        }
    }
}
