//! The topic of a view: which one a new view gets, and when DROP deletes it.

use headwater_host::AclOperation;
use headwater_sql::ast::{Create, Literal, Name, Statement};
use headwater_sql::{Change, Host as _, Planned, Prepared, Topics as _};

use super::Execution;
use super::definition::planned_topics::PlannedTopics;
use super::draft::Draft;
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::persistent::views::inherit_topic;
use crate::server::Server;
use crate::topics::topic_settings::require_deletable;

/// Marks the call of a statement that has come through the PostgreSQL port.
#[derive(Clone, Copy)]
pub(crate) struct FromPostgresPort;

fn names_topic(create: &Create) -> bool {
    create.properties.iter().any(|(name, _)| name.text == "KAFKA_TOPIC")
}

/// The topic of the stream, table or view that a planned statement creates.
fn created_topic(planned: &Planned) -> Option<&str> {
    match planned {
        Planned::Command(it) if let Change::Create { source, .. } = &it.command.change => {
            Some(&source.topic)
        }
        _ => None,
    }
}

/// Whether a consumer group of another program than SQL has offsets or members for a topic.
async fn has_reading_group(server: &Server, topic: &str) -> Result<bool> {
    let (admin, own_prefix) = (server.context.clients().admin()?, server.name(""));
    for group in admin.list_groups().await? {
        if group.id.starts_with(&own_prefix) {
            continue;
        }

        // Other kinds of groups, such as those of Connect's workers, have no description.
        let members = admin.describe_group(&group.id).await.map(|it| it.members);
        let assigned = members.unwrap_or_default().into_iter().flat_map(|it| it.assignment);
        let committed = admin.last_committed_offsets(&group.id).await?.into_iter().map(|it| it.0);
        if assigned.chain(committed).any(|partition| partition.topic == topic) {
            return Ok(true);
        }
    }
    Ok(false)
}

impl Execution<'_> {
    /// Plans the statement after the changes of `draft`. A topic that those delete is still in use
    /// until the commit, so a view that would get it by default gets another.
    pub(super) async fn plan_in(&self, draft: &Draft) -> Result<Planned> {
        let mut topics = PlannedTopics::new(self.call);
        draft.new_topics.iter().filter(|_| draft.is_rehearsal).for_each(|it| topics.create(it));

        let planned = self.plan_with(&draft.state, self.statement, &topics).await?;
        let Some(topic) = created_topic(&planned).filter(|topic| draft.deletes(topic)) else {
            return Ok(planned);
        };
        let create = match self.statement {
            Statement::Create(create) if create.view.is_some() && !names_topic(create) => create,
            _ => {
                return Err(Failure::statement(format!(
                    "The topic {topic} is deleted at COMMIT. Set another KAFKA_TOPIC, or commit \
                     first."
                )));
            }
        };

        let taken = tokio::task::block_in_place(|| topics.names())?;
        let is_free = |name: &String| {
            !taken.contains(name) || draft.has_created(name) && !draft.deletes(name)
        };
        let other = (2..).map(|number| format!("{topic}-{number}")).find(is_free);
        let mut create = create.clone();
        let property = Name { text: "KAFKA_TOPIC".to_owned(), position: create.name.position };
        create.properties.extend(other.map(|it| (property, Literal::String(it))));
        self.plan_with(&draft.state, &Statement::Create(create), &topics).await
    }

    /// A view that is created on the port without a topic's name owns its topic, as in PostgreSQL it
    /// owns its rows. Records that in a CREATE, and lets a DROP delete the topic.
    pub(super) async fn apply_topic_ownership(
        &self,
        draft: &Draft,
        prepared: &mut Prepared,
    ) -> Result<()> {
        let state = &*draft.state;
        let former = inherit_topic(&self.call.server, &state.catalog, prepared).await?;

        match (self.statement, &mut prepared.command.change) {
            (Statement::Create(create), Change::Create { source, query: Some(query), .. }) => {
                let is_new = prepared.create_topic.is_some() || draft.has_created(&source.topic);
                query.owns_topic = source.is_view
                    && (is_new || former.is_some_and(|it| it.owned_topic))
                    && self.call.extensions.get::<FromPostgresPort>().is_some()
                    && !names_topic(create);
            }
            (_, Change::Drop(name)) if prepared.delete_topic.is_none() => {
                let Some(topic) = state.catalog.owned_topic(name) else { return Ok(()) };
                match self.reason_to_keep(state, topic).await {
                    Ok(None) => prepared.delete_topic = Some(topic.to_owned()),
                    Ok(Some(reason)) => {
                        self.host.warn(format!("The topic {topic} remains. {reason}"))
                    }
                    Err(it) => self.host.warn(format!("The topic {topic} remains. {}", it.message)),
                }
            }
            _ => {}
        }
        Ok(())
    }

    async fn reason_to_keep(&self, state: &State, topic: &str) -> Result<Option<&'static str>> {
        self.call.require(AclOperation::Delete, topic).await?;
        require_deletable(&self.call.server, topic).await?;
        if state.catalog.collections().filter(|it| it.topic == topic).count() > 1 {
            return Ok(Some("A stream or table is declared for it."));
        }

        let is_read = has_reading_group(&self.call.server, topic).await?;
        Ok(is_read.then_some("A consumer group reads it."))
    }
}
