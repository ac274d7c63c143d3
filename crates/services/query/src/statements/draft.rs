//! Collects the changes of one statement or transaction, and commits them as one (decision 181).
//!
//! Each change is planned and authorized on a copy of the catalog that has the earlier ones. If
//! another server changes the catalog meanwhile, all are planned again.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_sql::ast::Statement;
use headwater_sql::{Index, NewTopic};

use super::transaction::Definition;
use super::{Executed, Execution, audit};
use crate::catalog::transactions::Record;
use crate::catalog::{MAX_ATTEMPTS, State, contention};
use crate::failure::Result;
use crate::ksql::entity::Entity;
use crate::server::Call;

/// A statement that has changed a draft.
pub(super) struct Staged {
    pub statement: Statement,
    pub before: Arc<State>,
    pub after: Arc<State>,
    /// The topic that is deleted after the commit.
    pub deleted_topic: Option<String>,
    /// The query that takes over the topic of a view after the commit.
    pub next_query: Option<String>,
    pub index: Option<Index>,
}

impl Staged {
    pub(super) fn new(statement: &Statement, before: &Arc<State>) -> Staged {
        Staged {
            statement: statement.clone(),
            before: Arc::clone(before),
            after: Arc::clone(before),
            deleted_topic: None,
            next_query: None,
            index: None,
        }
    }
}

pub(crate) struct Draft {
    pub(super) base: Arc<State>,
    /// The catalog with the changes so far.
    pub(super) state: Arc<State>,
    /// A rehearsal only plans and authorizes. It creates nothing, and is never committed.
    pub(super) is_rehearsal: bool,
    /// The topics that the changes have created, also in earlier attempts, or would create.
    pub(super) new_topics: Vec<NewTopic>,
    pub(super) staged: Vec<Staged>,
    /// What the statements of a transaction have to tell their user.
    pub(super) messages: Vec<String>,
    /// The statements of a transaction that change something else than the catalog.
    pub(super) afterwards: Vec<(Definition, Statement)>,
    records: Vec<Record>,
}

/// What is committed.
#[derive(Clone, Copy)]
pub(super) enum Work<'a> {
    Statement(&'a Execution<'a>),
    Transaction(&'a [Definition]),
}

impl Draft {
    pub(super) fn new(base: Arc<State>, is_rehearsal: bool) -> Draft {
        Draft {
            state: Arc::clone(&base),
            base,
            is_rehearsal,
            new_topics: Vec::new(),
            staged: Vec::new(),
            messages: Vec::new(),
            afterwards: Vec::new(),
            records: Vec::new(),
        }
    }

    /// Applies a change to the copy, in the way in which every server will replay it.
    pub(super) fn push(&mut self, record: Record, staged: Staged) {
        Arc::make_mut(&mut self.state).apply(record.to_json().get().as_bytes());
        self.staged.push(Staged { after: Arc::clone(&self.state), ..staged });
        self.records.push(record);
    }

    pub(super) fn is_first(&self) -> bool {
        self.records.is_empty()
    }

    pub(super) fn deletes(&self, topic: &str) -> bool {
        self.staged.iter().any(|it| it.deleted_topic.as_deref() == Some(topic))
    }

    pub(super) fn has_created(&self, topic: &str) -> bool {
        self.new_topics.iter().any(|it| it.name == topic)
    }

    /// Deletes the new topics that the catalog has not got, after the commit has been refused.
    async fn remove_new_topics(&self, call: &Call) -> Result<()> {
        let state = call.server.catalog().await?.complete().await?;
        let used = BTreeSet::from_iter(state.catalog.collections().map(|it| it.topic.as_str()));
        for topic in self.new_topics.iter().filter(|it| !used.contains(it.name.as_str())) {
            call.caller.clients().admin()?.delete_topic(&topic.name).await?;
        }
        Ok(())
    }
}

/// Makes the changes of `work`. Returns them, with the result of a single statement.
pub(super) async fn commit(call: &Call, work: Work<'_>) -> Result<(Draft, Option<Entity>)> {
    let log = call.server.catalog().await?;
    let _turn = log.turn.lock().await;
    let mut new_topics = Vec::new();

    for _ in 0..MAX_ATTEMPTS {
        let mut draft = Draft { new_topics, ..Draft::new(log.complete().await?, false) };
        let outcome = match work {
            Work::Statement(execution) => execution.stage(&mut draft).await.map(Some),
            Work::Transaction(definitions) => {
                draft.stage_all(call, definitions).await.map(|()| None)
            }
        };
        if outcome.is_err()
            && matches!(work, Work::Transaction(_))
            && let Err(failure) = draft.remove_new_topics(call).await
        {
            tracing::warn!(error = failure.message, "cannot delete a failed transaction's topic");
        }

        let entity = outcome?;
        if log.append_all(&draft.base, &draft.records, call.authorization.as_ref()).await? {
            record(call, &draft, work);
            return Ok((draft, entity));
        }
        new_topics = draft.new_topics;
    }
    Err(contention())
}

/// Logs and audits the changes. A statement on its own is audited by its caller.
fn record(call: &Call, draft: &Draft, work: Work<'_>) {
    for Staged { statement, before, .. } in &draft.staged {
        let command = super::change::command_id(statement);
        tracing::info!(user = call.caller.name(), command, "changed the SQL catalog");
        if !matches!(work, Work::Statement(own) if own.statement == statement) {
            audit::record(call, before, statement, &Ok(Executed::Nothing));
        }
    }
}

impl Execution<'_> {
    /// The execution of a statement that is a part of this one.
    pub(super) fn part<'a>(&'a self, statement: &'a Statement) -> Execution<'a> {
        let (properties, host) = (self.properties.clone(), Arc::clone(&self.host));
        Execution { statement, properties, host, ..*self }
    }

    /// Runs a statement that changes the catalog.
    pub(super) async fn change(&self) -> Result<Entity> {
        self.commit().await.map(|(_, entity)| entity)
    }

    pub(super) async fn commit(&self) -> Result<(Draft, Entity)> {
        self.call.require_writable()?;
        Box::pin(self.await_backfilled_tables()).await?;
        let (draft, entity) = Box::pin(commit(self.call, Work::Statement(self))).await?;
        self.delete_dropped_topics(&draft).await?;
        Ok((draft, entity.expect("a statement has a result")))
    }

    /// Deletes as many as it can, and reports the first failure.
    pub(super) async fn delete_dropped_topics(&self, draft: &Draft) -> Result<()> {
        let mut outcome = Ok(());
        for Staged { before, after, deleted_topic, .. } in &draft.staged {
            if let Some(topic) = deleted_topic {
                outcome = outcome.and(self.delete_topic(topic, before, &after.catalog).await);
            }
        }
        outcome
    }

    /// Adds the statement's changes to `draft`, and returns the result of the last.
    pub(super) async fn stage(&self, draft: &mut Draft) -> Result<Entity> {
        let state = Arc::clone(&draft.state);
        let Some(steps) = state.catalog.steps_of(self.statement)? else {
            return self.stage_step(draft).await;
        };

        let mut result = None;
        for step in &steps {
            let entity = self.part(step).stage_step(draft).await?;
            if result.is_none() || !matches!(entity, Entity::Warning { .. }) {
                result = Some(entity);
            }
        }
        Ok(result.expect("a DROP names an object"))
    }

    async fn stage_step(&self, draft: &mut Draft) -> Result<Entity> {
        match self.statement {
            Statement::CreateIndex(create) => Box::pin(self.stage_index(draft, create)).await,
            Statement::DropIndex { name, if_exists } => {
                Box::pin(self.stage_index_drop(draft, name, *if_exists)).await
            }
            _ => Box::pin(self.stage_command(draft)).await,
        }
    }
}
