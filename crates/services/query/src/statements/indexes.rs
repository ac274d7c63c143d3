//! CREATE INDEX, DROP INDEX and SHOW INDEXES. An index has the rights of its view.

use std::sync::Arc;
use std::time::Duration;

use headwater_host::AclOperation;
use headwater_sql::ast::{CreateIndex, Name};
use headwater_sql::{Change, Host as _, Index, Planned, Planner};
use tokio::time::{Instant, sleep};

use super::draft::{Draft, Staged};
use super::{Execution, unknown, warning};
use crate::catalog::State;
use crate::catalog::indexes::{IndexChange, IndexRecord};
use crate::catalog::transactions::Record;
use crate::failure::Result;
use crate::ksql::description::{IndexState, IndexSummary};
use crate::ksql::entity::Entity;
use crate::ksql::{CommandStatus, SUCCESS};
use crate::server::Call;
use crate::transient::pull::index::is_built;

/// The format level from which on servers accept an index of a captured table.
const TABLE_INDEX_LEVEL: u32 = 5;
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long CREATE INDEX waits for a view whose state is not available, as just after its creation.
const UNAVAILABLE_WAIT: Duration = Duration::from_secs(10);

fn success(state: &State, name: &str, action: &str, message: String) -> Entity {
    Entity::CurrentStatus {
        command_id: format!("index/`{name}`/{action}"),
        command_status: CommandStatus { message, query_id: Some(None), status: SUCCESS },
        command_sequence_number: state.sequence() - 1,
    }
}

/// `None` if the caller may not read the view, which the other servers would require.
async fn state_of(call: &Call, state: &State, index: &Index) -> Result<Option<IndexState>> {
    let Some(view) = state.catalog.collection(&index.view) else { return Ok(None) };
    if call.may_on_listed_topics(AclOperation::Read, &[&view.topic]).await? != [true] {
        return Ok(None);
    }

    // Each server builds the index of a table for the first query that uses it.
    if !view.is_view {
        let has_copies = call.server.copies.are_enabled();
        return Ok(Some(if has_copies { IndexState::Ready } else { IndexState::Unavailable }));
    }

    let is_running = state.catalog.materializer(&view.name).is_some_and(|query| !query.paused);
    Ok(Some(match is_built(call, state, &view.name, index.id).await.filter(|_| is_running) {
        Some(true) => IndexState::Ready,
        Some(false) => IndexState::Building,
        None => IndexState::Unavailable,
    }))
}

pub(super) async fn list(call: &Call, state: &State) -> Result<Entity> {
    let visible = call.visible_topics(state).await?;

    let mut indexes = Vec::new();
    for view in state.catalog.collections().filter(|view| visible.contains(&view.topic)) {
        for index in state.catalog.indexes_of(&view.name) {
            indexes
                .push(IndexSummary { state: state_of(call, state, index).await?, ..index.into() });
        }
    }
    Ok(Entity::Indexes { indexes })
}

impl Execution<'_> {
    pub(super) async fn create_index(&self) -> Result<Entity> {
        let (draft, mut entity) = self.commit().await?;
        if let Some(index) = draft.staged.first().and_then(|it| it.index.as_ref())
            && !self.await_index(index).await?
            && let Entity::CurrentStatus { command_status: status, .. } = &mut entity
        {
            status.message += ". Queries scan the view until SHOW INDEXES lists it as READY.";
        }
        Ok(entity)
    }

    pub(super) async fn stage_index(
        &self,
        draft: &mut Draft,
        create: &CreateIndex,
    ) -> Result<Entity> {
        let state = Arc::clone(&draft.state);
        self.require_view_rights(&state, &create.view.text).await?;
        if let Some(name) = create.name.as_ref().filter(|_| create.if_not_exists)
            && let Some(existing) = state.catalog.index(&name.text)
        {
            return Ok(warning(exists_already(existing, create)));
        }

        let index = self.plan_index(&state, create)?;
        if state.catalog.has_copied_table(&index.view) {
            let caller = self.call.authorization.as_ref();
            self.call.server.context.require_format_level(TABLE_INDEX_LEVEL, caller).await?;
        }
        self.change_index(draft, IndexChange::Create(index.clone()));
        let message = format!("Created the index {} of {}", index.name, index.view);
        Ok(success(&state, &index.name, "create", message))
    }

    fn plan_index(&self, state: &State, create: &CreateIndex) -> Result<Index> {
        let planner = Planner {
            catalog: &state.catalog,
            topics: self.call,
            host: &self.host.as_host(),
            properties: &self.properties,
        };
        Ok(planner.plan_index(create)?)
    }

    pub(super) async fn stage_index_drop(
        &self,
        draft: &mut Draft,
        name: &Name,
        if_exists: bool,
    ) -> Result<Entity> {
        let state = Arc::clone(&draft.state);
        let Some(index) = state.catalog.index(&name.text) else {
            let message = format!("There is no index {}.", name.text);
            return match if_exists {
                true => Ok(warning(message)),
                false => Err(unknown(name, format!("{message} SHOW INDEXES lists them."))),
            };
        };

        self.require_view_rights(&state, &index.view).await?;
        self.change_index(draft, IndexChange::Drop(index.id));
        let message = format!("Dropped the index {} of {}", index.name, index.view);
        Ok(success(&state, &index.name, "drop", message))
    }

    /// Requires that the caller owns the view or administers the cluster, and may write the view.
    async fn require_view_rights(&self, state: &State, name: &str) -> Result<()> {
        // The planner reports a missing view.
        let Some(view) = state.catalog.collection(name) else { return Ok(()) };
        self.call.require(AclOperation::Describe, &view.topic).await?;

        // The owner's rule is the same as for dropping the view.
        self.authorize_name(state, &Change::Drop(view.name.clone()).into()).await?;
        self.call.require(AclOperation::Write, &view.topic).await
    }

    fn change_index(&self, draft: &mut Draft, index_change: IndexChange) {
        let index =
            if let IndexChange::Create(it) = &index_change { Some(it.clone()) } else { None };
        let staged = Staged { index, ..Staged::new(self.statement, &draft.state) };
        let (sequence, user) = (draft.state.sequence(), self.call.caller.name().to_owned());
        draft.push(Record::Index(IndexRecord { sequence, user, index_change }), staged);
    }

    /// Returns whether the index has been built in time.
    pub(super) async fn await_index(&self, index: &Index) -> Result<bool> {
        let log = self.call.server.catalog().await?;
        let mut deadline = Instant::now() + UNAVAILABLE_WAIT;

        while Instant::now() < deadline.min(self.wait_until) {
            let state = log.current();
            let is_paused = state.catalog.materializer(&index.view).is_some_and(|it| it.paused);
            if is_paused || state.catalog.index(&index.name) != Some(index) {
                break;
            }

            match state_of(self.call, &state, index).await? {
                Some(IndexState::Ready) => return Ok(true),
                Some(IndexState::Building) => deadline = Instant::now() + UNAVAILABLE_WAIT,
                Some(IndexState::Unavailable) => {}
                None => break,
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(false)
    }

    /// Removes the indexes that are not ready from the plan of an explained SELECT, which would scan.
    pub(super) async fn with_ready_indexes(
        &self,
        state: &State,
        mut planned: Planned,
    ) -> Result<Planned> {
        let Planned::Select(select) = &mut planned else { return Ok(planned) };
        for input in &mut select.inputs {
            if let Some(index) = input.index.as_ref().and_then(|it| state.catalog.index(&it.name))
                && let Some(IndexState::Building | IndexState::Unavailable) =
                    state_of(self.call, state, index).await?
            {
                let message =
                    format!("The query will use the index {} when it is ready.", index.name);
                self.host.warn(message);
                input.index = None;
            }
        }
        Ok(planned)
    }
}

fn exists_already(existing: &Index, create: &CreateIndex) -> String {
    let columns = existing.columns.iter().map(|column| (&column.name, column.direction));
    let is_equal = existing.view == create.view.text
        && columns.eq(create.columns.iter().map(|(name, direction)| (&name.text, *direction)));

    let difference = if is_equal { "" } else { " It has another view or other columns." };
    format!("The index {} exists already.{difference}", existing.name)
}
