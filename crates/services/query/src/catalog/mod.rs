//! The SQL catalog's topic: a single partition that logs each catalog change, called a command.
//! Every command has a unique key, so compaction removes none.
//!
//! Writes use optimistic concurrency, so no leader is needed. Each command has the sequence number
//! at which it was planned. If another server's command took that number first, all servers skip
//! it, and its writer plans it again.

pub(crate) mod acknowledgement;
pub(crate) mod builds;
pub(crate) mod indexes;
pub(crate) mod owners;
pub(crate) mod transactions;
pub(crate) mod unfinished;

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use axum::http::HeaderValue;
use headwater_client::shared::{LogEntry, TopicLog};
use headwater_host::platform::releases::Refusal;
use headwater_host::{Context, HttpError};
use headwater_sql::{Catalog, Change, Command, PersistentQuery};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use tokio::sync::watch;

use crate::catalog::acknowledgement::Acknowledgement;
use crate::catalog::builds::{BuildEnd, Builds};
use crate::catalog::indexes::IndexRecord;
use crate::catalog::owners::{Owner, OwnerUpdate, Owners};
use crate::catalog::unfinished::{Progress, Unfinished};
use crate::failure::{Failure, Result};
use crate::mutex::lock;

/// The timeout for one catalog topic operation. It is shorter than the host's request timeout, so
/// that the error response can name the cause.
const STEP_TIMEOUT: Duration = Duration::from_secs(15);
/// How long a SQL statement waits for the catalog topic to be read to its end. After that it uses
/// the local catalog, which may be stale.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(3);

/// The maximum number of attempts to plan a statement when other servers keep writing to the
/// catalog topic first.
pub(crate) const MAX_ATTEMPTS: usize = 20;

pub(crate) fn contention() -> Failure {
    Failure::unavailable("Other servers keep changing the catalog. Try again.")
}

/// One change to the SQL catalog, with its sequence number, user and statement, as stored in a
/// record value of the catalog topic.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Entry {
    /// The sequence number of this SQL catalog change: the number of changes before it.
    pub sequence: u64,
    /// A unique value by which the writer of this catalog command learns whether it, or a
    /// concurrent command with the same sequence number, was applied.
    pub nonce: u64,
    pub user: String,
    /// The topics that this stream or table is authorized to shadow, so that in SQL their names
    /// refer to it instead. Absent if it may shadow any topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub may_hide: Option<Vec<String>>,
    /// Describes `user`, if the command creates or replaces a persistent query, or creates or
    /// adopts a source or sink.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<Owner>,
    /// Whether a [`BuildEnd`] will follow for each view or table that the command creates, and a
    /// [`Progress`] for the backlog of another query. Those of earlier releases count as built.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub begins_builds: bool,
    /// Set if the command pauses a view's query only until this next query has overtaken it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub held_for: Option<String>,
    /// The ksqlDB command id with which `/status` identifies this statement, such as
    /// `stream/NAME/create`.
    pub command_id: String,
    pub message: String,
    pub statement: String,
    /// The catalog entry's [`Command`] as unparsed JSON, because the command format is versioned
    /// separately.
    pub command: Box<RawValue>,
    /// The records of a [transaction](transactions), which has no command of its own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<Box<RawValue>>,
}

/// The query of streams that a command starts, if its inputs had records at its creation.
fn with_backlog(command: &Command) -> Option<&PersistentQuery> {
    command.query().filter(|query| {
        let inputs = query.plan.sources().into_iter().filter_map(|it| query.topics.get(&it.topic));
        !query.plan.is_view() && inputs.flat_map(|it| &it.end_offsets).any(|end| *end > 0)
    })
}

impl Entry {
    /// The entry that appends `command` to `state`, without a user, statement or message.
    pub(crate) fn new(state: &State, command_id: String, command: &Command) -> Result<Entry> {
        // Every server has to replay the command, so it must be valid and readable.
        state.catalog.clone().apply(command)?;
        let begins_builds =
            !builds::declared_by(&command.change).is_empty() || with_backlog(command).is_some();
        let command = serde_json::value::to_raw_value(command)
            .and_then(|json| serde_json::from_str::<Command>(json.get()).map(|_| json))
            .map_err(|error| {
                Failure::statement(format!("The statement's plan cannot be stored: {error}"))
            })?;

        Ok(Entry { begins_builds, ..Entry::with_json(state, command_id, command) })
    }

    fn with_json(state: &State, command_id: String, command: Box<RawValue>) -> Entry {
        Entry {
            sequence: state.sequence(),
            nonce: RandomState::new().hash_one(()),
            user: String::new(),
            may_hide: None,
            owner: None,
            begins_builds: false,
            held_for: None,
            command_id,
            message: String::new(),
            statement: String::new(),
            command,
            parts: Vec::new(),
        }
    }

    /// The command's version in the topic, which a conversion at load does not change.
    fn stored_version(&self) -> u32 {
        #[derive(Deserialize)]
        struct Versioned {
            version: u32,
        }
        serde_json::from_str::<Versioned>(self.command.get()).map_or(0, |it| it.version)
    }
}

/// The user and the catalog sequence number of the command that created a persistent query.
/// Replacing the query keeps that number, and therefore its application id and state.
#[derive(Clone, Debug)]
pub(crate) struct Origin {
    pub user: String,
    sequence: u64,
    /// The number of times that the query was resumed or replaced. Both actions restart a query
    /// that has stopped with an error.
    pub restarts: u64,
}

/// The SQL service's state after replaying the catalog topic: the catalog, with the owners and
/// origins of its entries.
#[derive(Clone, Default)]
pub(crate) struct State {
    pub catalog: Catalog,
    /// The nonce of each applied catalog command, by sequence number. A writer compares it with its
    /// own to learn whether its command took effect.
    nonces: Vec<u64>,
    /// The highest version with which an applied command is stored.
    pub format_level: u32,
    /// The creating user, command sequence number and restart count of each persistent query, by
    /// query id.
    pub origins: BTreeMap<String, Origin>,
    pub owners: Owners,
    /// By query id, why a DENY pauses the query. The catalog topic does not set it.
    pub denied: BTreeMap<String, String>,
    /// Likewise by name, the DENY that applies to the owner of a source or sink.
    pub denied_connectors: BTreeMap<String, String>,
    /// The damage that users have accepted, by application.
    pub acknowledgements: BTreeMap<String, Acknowledgement>,
    pub builds: Builds,
    pub unfinished: Unfinished,
    /// The latest status message of each command, by command id.
    pub messages: BTreeMap<String, String>,
    /// The streams application names ([`State::application`]) of the terminated queries.
    pub terminated: Vec<String>,
    /// By topic, the application of the last query that has written it for a dropped view.
    pub former_writers: BTreeMap<String, String>,
    /// The applications of the queries that have replaced that of a view.
    pub switched: Vec<String>,
    /// By the id of a paused query of a view, the next query for which it [is held](Entry::held_for).
    pub holds: BTreeMap<String, String>,
    /// When this server applied the last change of each source and sink.
    pub connector_changes: BTreeMap<String, Instant>,
    /// Why the next command in the catalog topic cannot be applied. All later commands are blocked
    /// too; queries from earlier commands keep running.
    pub blocked: Option<String>,
}

/// The suffix of a persistent query's Streams application id. It includes the catalog sequence
/// number, so it is never reused.
pub(crate) fn application(sequence: u64, query_id: &str) -> String {
    let legal = query_id.chars().map(|it| if it.is_ascii_alphanumeric() { it } else { '_' });
    format!("{sequence}-{}", legal.take(100).collect::<String>())
}

impl State {
    pub(crate) fn sequence(&self) -> u64 {
        self.nonces.len() as u64
    }

    /// The [`application`] id suffix of the persistent query with this id.
    pub(crate) fn application(&self, query_id: &str) -> String {
        application(
            self.origins.get(query_id).map_or(self.sequence(), |origin| origin.sequence),
            query_id,
        )
    }

    /// Whether a query of a view stands still only because the view is getting another one.
    pub(crate) fn is_switching(&self, query: &PersistentQuery) -> bool {
        self.holds.contains_key(&query.id) || query.switch().is_some() && !query.paused
    }

    pub(crate) fn apply(&mut self, value: &[u8]) {
        if let Ok(update) = serde_json::from_slice(value) {
            return self.owners.update(update);
        }
        if let Ok(end) = serde_json::from_slice::<BuildEnd>(value) {
            return end.apply(&mut self.builds);
        }

        let entry = match serde_json::from_slice::<Entry>(value) {
            Ok(entry) if entry.sequence == self.sequence() && self.blocked.is_none() => entry,
            Ok(_) => return,
            Err(_) if let Ok(it) = serde_json::from_slice::<Acknowledgement>(value) => {
                self.acknowledgements.insert(it.acknowledged.clone(), it);
                return;
            }
            Err(_) if let Ok(record) = serde_json::from_slice::<IndexRecord>(value) => {
                let sequence = self.sequence();
                return record.apply(&mut self.catalog, sequence);
            }
            Err(_) if let Ok(progress) = serde_json::from_slice::<Progress>(value) => {
                return self.unfinished.apply(progress);
            }
            Err(error) => {
                return tracing::warn!(
                    %error, "skipping a record of the SQL catalog that is not a command"
                );
            }
        };
        if !entry.parts.is_empty() {
            return self.apply_transaction(&entry);
        }

        let command = serde_json::from_str::<Command>(entry.command.get()).map_err(|error| {
            headwater_sql::Error::from_cause(headwater_sql::ErrorKind::Statement, error)
        });
        if let Ok(Command { change: Change::Drop(name), .. }) = &command
            && let Some(query) = self.catalog.keeper(name).filter(|it| it.plan.is_view())
            && let Some(view) = &query.plan.sink
        {
            self.former_writers.insert(view.topic.clone(), self.application(&query.id));
        }
        let applied = command.and_then(|it| self.catalog.apply(&it).map(|()| it));
        match applied {
            Ok(command) => self.note(&command, entry),
            Err(headwater_sql::Error { message: reason, .. }) => {
                let message = format!(
                    "This server cannot apply command {} of the catalog, which a newer version may \
                     have written: {reason}",
                    entry.sequence
                );
                tracing::error!("{message}");
                self.blocked = Some(message);
            }
        }
    }

    fn note(&mut self, command: &Command, entry: Entry) {
        self.format_level = self.format_level.max(entry.stored_version());
        let Entry { sequence, user, .. } = entry;
        let ended = self.origins.extract_if(.., |id, _| self.catalog.query(id).is_none());
        let ended = ended.map(|(id, origin)| application(origin.sequence, &id));
        self.terminated.extend(ended.inspect(|it| self.unfinished.forget(it)));
        if let Some(query) = with_backlog(command).filter(|_| entry.begins_builds)
            && !self.origins.contains_key(&query.id)
        {
            self.unfinished.backlogs.insert(application(sequence, &query.id));
        }
        for (id, origin) in &mut self.origins {
            let is_resumed = matches!(
                &command.change,
                Change::SetPaused(chosen, false) if chosen.as_ref().is_none_or(|it| it == id)
            );
            origin.restarts +=
                u64::from(is_resumed || command.query().is_some_and(|query| query.id == *id));
        }
        if let Some(query) = command.query() {
            self.origins
                .entry(query.id.clone())
                .or_insert(Origin { user: String::new(), sequence, restarts: 0 })
                .user
                .clone_from(&user);
        }
        match &command.change {
            Change::ReplaceView(id, _) => self.switched.push(self.application(id)),
            // A user's PAUSE or RESUME takes the place of a hold.
            Change::SetPaused(chosen, _) => {
                self.holds.retain(|id, _| chosen.as_ref().is_some_and(|it| it != id));
                self.holds.extend(chosen.clone().zip(entry.held_for));
            }
            Change::PutConnector(managed, _) => {
                self.connector_changes.insert(managed.name.clone(), Instant::now());
            }
            _ => {}
        }

        // A view or table that existed before the command has an owner.
        for source in builds::declared_by(&command.change).iter().filter(|_| entry.begins_builds) {
            if !self.owners.sources.contains_key(&source.name) {
                self.builds.insert(source.name.clone(), sequence);
            }
        }
        self.builds.retain(|name, _| self.catalog.collection(name).is_some());
        self.holds.retain(|id, _| self.origins.contains_key(id));

        let dropped = self.owners.sources.extract_if(.., |it, _| !self.catalog.has_relation(it));
        self.owners.ended_grants.extend(dropped.map(|(_, it)| it.grant_resource));
        self.owners.connectors.retain(|name, _| self.catalog.connector(name).is_some());
        self.owners.queries.retain(|id, _| self.origins.contains_key(id));
        self.owners.inherit(&self.catalog, &command.change);
        self.owners.apply(command, user, entry.may_hide, entry.owner);
        self.owners.name_grant_resources(entry.nonce);
        self.messages.insert(entry.command_id, entry.message);
        self.nonces.push(entry.nonce);
    }
}

pub(crate) struct CatalogLog {
    context: Context,
    log: TopicLog,
    /// Set while a server of an unsupported release runs.
    refusal: Mutex<Option<Refusal>>,
    state: watch::Receiver<Arc<State>>,
    /// A lock that lets this server write one catalog change at a time, so that only changes from
    /// different servers can conflict.
    pub turn: tokio::sync::Mutex<()>,
}

impl CatalogLog {
    /// Opens the SQL catalog by reading its topic to the end. A missing topic counts as empty, and
    /// is created by the first catalog change.
    pub(crate) async fn open(context: &Context, topic: &str) -> Result<CatalogLog> {
        let (sender, state) = watch::channel(Arc::<State>::default());
        let builder = context
            .clients()
            .config()?
            .topic_log(topic)
            .client_id("headwater-sql-catalog")
            .timeout(STEP_TIMEOUT);
        let log = builder.open_lazily(move |record| {
            sender.send_modify(|state| {
                Arc::make_mut(state).apply(record.value.as_deref().unwrap_or_default())
            });
        });
        Ok(CatalogLog {
            context: context.clone(),
            log: log.await?,
            refusal: Mutex::default(),
            state,
            turn: tokio::sync::Mutex::default(),
        })
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Arc<State>> {
        self.state.clone()
    }

    pub(crate) fn current(&self) -> Arc<State> {
        Arc::clone(&self.state.borrow())
    }

    pub(crate) async fn refreshed(&self) -> Arc<State> {
        // Use the cached catalog if the refresh fails, so that tables can be read while the brokers
        // are down.
        let _ = tokio::time::timeout(REFRESH_TIMEOUT, self.log.read_to_end()).await;
        self.current()
    }

    /// Reads the catalog topic to its end and returns the up-to-date catalog for planning a
    /// command. Fails if a stored command cannot be applied.
    pub(crate) async fn complete(&self) -> Result<Arc<State>> {
        self.log.read_to_end().await?;
        let state = self.current();
        state.blocked.clone().map_or(Ok(state), |reason| Err(Failure::unavailable(reason)))
    }

    /// Replaces the acknowledgement of a query.
    pub(crate) async fn acknowledge(&self, acknowledgement: &Acknowledgement) -> Result<()> {
        let key = format!("acknowledged-{}", acknowledgement.acknowledged);
        let value = serde_json::to_vec(acknowledgement).expect("it has only string keys");
        self.log.write(LogEntry::put(key, value)).await?;
        Ok(())
    }

    pub(crate) async fn end_build(&self, end: &BuildEnd) -> Result<()> {
        let key = format!("built-{}-{}", end.sequence, end.built);
        let value = serde_json::to_vec(end).expect("it has only string keys");
        self.log.write(LogEntry::put(key, value)).await?;
        Ok(())
    }

    pub(crate) async fn note_progress(&self, progress: &Progress) -> Result<()> {
        let value = serde_json::to_vec(progress).expect("it has only string keys");
        self.log.write(LogEntry::put(progress.key(), value)).await?;
        Ok(())
    }

    /// Returns false if a concurrent change has kept the record from taking effect.
    async fn change_index(&self, record: &IndexRecord) -> Result<bool> {
        let key = format!("index-{}-{:016x}", record.sequence, RandomState::new().hash_one(()));
        let value = serde_json::to_vec(record).expect("it has only string keys");
        self.log.write(LogEntry::put(key, value)).await?;
        Ok(record.index_change.is_in_effect(&self.current().catalog))
    }

    pub(crate) async fn append_owner(&self, update: &OwnerUpdate) -> Result<()> {
        let issued_ms = update.owner.groups_issued_ms.unwrap_or_default();
        let key = format!("owner-{issued_ms}-{}", update.updated_user);
        let value = serde_json::to_vec(update).expect("an update has only string keys");
        self.log.write(LogEntry::put(key, value)).await?;
        Ok(())
    }

    pub(crate) fn set_refusal(&self, refusal: Option<Refusal>) {
        let earlier = std::mem::replace(&mut *lock(&self.refusal), refusal.clone());
        if let Some(reason) = refusal.filter(|it| earlier.as_ref() != Some(it)) {
            tracing::error!(%reason, "this server refuses to change the SQL catalog");
        }
    }

    /// The gate of every command (decision 163). `caller` has the credentials of its statement.
    pub(crate) async fn admit(
        &self,
        format_level: u32,
        caller: Option<&HeaderValue>,
    ) -> Result<()> {
        let refusal = lock(&self.refusal).clone();
        if let Some(refusal) = refusal {
            return Err(HttpError::from(refusal).into());
        }

        // A server that does not read the catalog's level has already stopped to follow it.
        if format_level > self.current().format_level {
            self.context.require_format_level(format_level, caller).await?;
        }
        Ok(())
    }

    /// Appends the entry that `decide` derives from the latest state, and returns its sequence
    /// number. It decides again if another change comes first.
    pub(crate) async fn update(
        &self,
        caller: Option<&HeaderValue>,
        decide: impl Fn(&State) -> Result<Entry>,
    ) -> Result<u64> {
        for _ in 0..MAX_ATTEMPTS {
            let entry = decide(&*self.complete().await?)?;
            if self.append(&entry, caller).await? {
                return Ok(entry.sequence);
            }
        }
        Err(contention())
    }

    /// Appends a catalog change to the catalog topic. Returns false if a concurrent change took its
    /// sequence number first, so that it has no effect.
    pub(crate) async fn append(&self, entry: &Entry, caller: Option<&HeaderValue>) -> Result<bool> {
        self.admit(entry.stored_version(), caller).await?;
        let value = serde_json::to_vec(entry).expect("an entry has only string keys");
        self.log
            .write(LogEntry::put(format!("{}-{:016x}", entry.sequence, entry.nonce), value))
            .await?;
        Ok(self.state.borrow().nonces.get(entry.sequence as usize) == Some(&entry.nonce))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Catalog topic records in query plan format 1, for compatibility tests: two sources, a join,
    /// an aggregation and a terminated query.
    const VERSION_1: &str = include_str!("../../testdata/catalog-v1.jsonl");

    fn replay<'a>(lines: impl Iterator<Item = &'a str>) -> State {
        let mut state = State::default();
        lines.for_each(|line| state.apply(line.as_bytes()));
        state
    }

    #[test]
    fn a_stored_catalog_opens_and_a_command_that_lost_its_place_is_skipped() {
        let state = replay(VERSION_1.lines().flat_map(|line| [line, "not a command", line]));
        assert_eq!((state.sequence() as usize, &state.blocked), (VERSION_1.lines().count(), &None));
        assert_eq!(
            (state.catalog.queries().count(), state.origins.len(), state.terminated.len()),
            (2, 2, 1)
        );
    }

    #[test]
    fn warnings_plan_options_and_acknowledgements_are_read_as_stored() {
        let state = replay(include_str!("../../testdata/catalog-warnings.jsonl").lines());
        assert!(state.acknowledgements.contains_key(&state.application("CTAS_O_3")));

        let query = state.catalog.materializer("G").expect("a query");
        assert_eq!(query.warnings[0].code, headwater_sql::WarningCode::EmptyGroups);

        let options = &serde_json::to_value(&query.plan).expect("a plan is JSON")["options"];
        assert!(options["backfill_until_ms"].is_i64() && options["counts_ungrouped_rows"] == true);
    }

    #[test]
    fn a_build_ends_with_its_own_record_and_earlier_releases_begin_none() {
        let stored = include_str!("../../testdata/catalog-builds.jsonl");
        let building = |stored: &str| Vec::from_iter(replay(stored.lines()).builds.into_keys());

        assert_eq!(building(stored), ["TOTALS"]);
        let end = stored.lines().find(|line| line.contains(r#""built":"ORDERS""#)).expect("an end");
        let written = BuildEnd { built: "ORDERS".to_owned(), sequence: 0 };
        let written = serde_json::to_string(&written).expect("it has only string keys");
        assert_eq!(written, r#"{"built":"ORDERS","sequence":0}"#);
        assert_eq!(building(&stored.replace(end, &written)), ["TOTALS"]);

        let of_earlier_table =
            stored.replace(end, &end.replace(r#""sequence":0"#, r#""sequence":9"#));
        assert_eq!(building(&of_earlier_table), ["ORDERS", "TOTALS"]);
        assert!(building(&stored.replace(r#""beginsBuilds":true,"#, "")).is_empty());
    }

    #[test]
    fn indexes_are_read_as_stored_and_one_that_lost_its_name_or_place_is_skipped() {
        let views = include_str!("../../testdata/catalog-builds.jsonl").lines();
        let stored = include_str!("../../testdata/catalog-indexes.jsonl").lines();
        let state = replay(views.chain(stored.clone()));

        let [index] = Vec::from_iter(state.catalog.indexes())[..] else { panic!("one index") };
        assert_eq!((&*index.name, index.id, index.is_unique), ("SECOND", u64::MAX, true));
        assert_eq!(index.columns[0].to_string(), "N DESC NULLS LAST");

        // The records of indexes are no commands.
        assert_eq!(state.sequence(), 3);
        assert!(stored.into_iter().all(|line| serde_json::from_str::<Entry>(line).is_err()));
    }

    #[test]
    fn the_topics_that_a_name_may_hide_are_read_as_stored() {
        let sources =
            replay(include_str!("../../testdata/catalog-44d33d9.jsonl").lines()).owners.sources;
        assert_eq!(sources["PAYMENTS"].user, "ann");
        assert_eq!(sources["PAYMENTS"].may_hide, Some(vec!["payments".to_owned()]));
        assert_eq!(sources["OTHER"].may_hide, Some(Vec::new()));
        assert!(replay(VERSION_1.lines()).owners.sources.values().all(|it| it.may_hide.is_none()));
    }

    #[test]
    fn the_owner_of_a_query_is_read_as_stored_or_derived_from_an_earlier_command() {
        let stored = include_str!("../../testdata/catalog-owner.jsonl").lines();
        let queries = replay(VERSION_1.lines().take(2).chain(stored)).owners.queries;
        let groups = Some(vec!["interns".to_owned()]);
        assert_eq!(queries["CSAS_PRICED_0"], Owner { groups, ..Owner::default() });

        let queries = replay(VERSION_1.lines().take(3)).owners.queries;
        assert_eq!(queries["CSAS_PRICED_0"], Owner { is_administrator: true, ..Owner::default() });
    }

    #[test]
    fn the_owner_of_a_source_is_read_as_stored() {
        let stored = include_str!("../../testdata/catalog-source-owner.jsonl").lines();
        let source = replay(stored).owners.connectors.remove("SHOP").expect("an owner");

        let groups = Some(vec!["ops".to_owned()]);
        let owner =
            Owner { groups, is_scram_user: true, is_administrator: true, ..Owner::default() };
        assert_eq!((source.user.as_str(), source.owner), ("ann", Some(owner)));
    }

    #[test]
    fn the_stored_update_with_the_newest_token_describes_an_owner() {
        let created = include_str!("../../testdata/catalog-owner.jsonl").lines();
        let updates = include_str!("../../testdata/catalog-owner-updates.jsonl").lines();
        let state = replay(VERSION_1.lines().take(2).chain(created).chain(updates));

        let owner = state.owners.of_query("CSAS_PRICED_0", "ann").expect("an owner");
        assert_eq!((state.sequence(), &owner.groups), (3, &Some(vec!["lab".to_owned()])));
    }

    #[test]
    fn a_deny_for_all_users_pauses_a_query_from_before_authentication() {
        use headwater_client::admin::*;

        let pattern = ResourcePattern {
            resource_type: AclResourceType::Topic,
            name: "*".to_owned(),
            pattern_type: PatternType::Literal,
        };
        let entry = AccessControlEntry {
            principal: "User:*".to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission_type: AclPermissionType::Deny,
        };
        let denials = crate::catalog::owners::acls::Denials::default();
        denials.replace(vec![AclBinding { pattern, entry }]);

        let state = denials.apply(Arc::new(replay(VERSION_1.lines().take(3))));
        assert!(state.denied["CSAS_PRICED_0"].contains("User:ANONYMOUS is denied READ"));
    }

    #[test]
    fn a_command_of_a_newer_version_stops_the_replay() {
        let newer = VERSION_1.lines().nth(1).expect("a line").replacen(
            "\"version\":1",
            "\"version\":999",
            1,
        );
        let state =
            replay(VERSION_1.lines().take(1).chain([newer.as_str()]).chain(VERSION_1.lines()));
        assert_eq!(state.sequence(), 1);
        assert!(state.blocked.is_some_and(|reason| reason.contains("command 1")));
    }
}
