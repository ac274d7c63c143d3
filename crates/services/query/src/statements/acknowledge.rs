//! ACKNOWLEDGE, which ends the alarm about the damage that a persistent query has reported so far.

use headwater_host::AclOperation;

use super::{Execution, inspect, warning};
use crate::catalog::State;
use crate::failure::Result;
use crate::health::listings;
use crate::ksql::entity::Entity;
use crate::ksql::{CommandStatus, SUCCESS};

impl Execution<'_> {
    pub(super) async fn acknowledge(&self, state: &State, id: &str) -> Result<Entity> {
        let call = self.call;
        call.require_writable()?;

        let query = inspect::visible_query(call, state, id).await?;
        for source in query.plan.sources() {
            call.require(AclOperation::Read, &source.topic).await?;
        }
        if let Some(sink) = &query.plan.sink {
            call.require(AclOperation::Write, &sink.topic).await?;
        } else if state.origins.get(&query.id).is_none_or(|it| it.user != call.caller.name()) {
            // A SOURCE table has no sink, and READ must not suffice to end another user's alarm.
            let table = query.plan.sources()[0];
            call.require(AclOperation::Write, &table.topic).await?;
        }

        let damage = listings::open_damage(call, state, query).await?;
        if damage.is_empty() {
            return Ok(warning(format!("{} has no damage to acknowledge.", query.id)));
        }

        let application = state.application(&query.id);
        let mut accepted = state.acknowledgements.get(&application).cloned().unwrap_or_default();
        accepted.acknowledged = application;
        accepted.user = call.caller.name().to_owned();
        damage.iter().for_each(|warning| accepted.add(warning));
        call.server.catalog().await?.acknowledge(&accepted).await?;

        let messages = Vec::from_iter(damage.iter().map(|it| it.message.as_str()));
        Ok(Entity::CurrentStatus {
            command_id: format!("acknowledge/{}/execute", query.id),
            command_status: CommandStatus {
                message: format!("Acknowledged: {}", messages.join(" ")),
                query_id: Some(Some(query.id.clone())),
                status: SUCCESS,
            },
            command_sequence_number: state.sequence() - 1,
        })
    }
}
