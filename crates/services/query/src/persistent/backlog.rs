//! Lets a SELECT wait until a new `CREATE … AS SELECT` has computed the records that its inputs had
//! at its creation. Its result would otherwise look complete and empty.
//!
//! A server knows only from its own instance that a query has stopped at a record. So after
//! that instance has been started, the first SELECT also lets it catch up, or reach the record again.

use std::time::Duration;

use headwater_client::admin::IsolationLevel::ReadCommitted;
use headwater_client::{PartitionIndex, TopicPartition};
use headwater_sql::{Collection, PersistentQuery};
use tokio::time::{Instant, timeout_at};

use super::catch_up::{CatchUp, Ends, Goal, has_reached, pause};
use super::lineage::Lineage;
use super::offsets::{CommittedOffsets, committed};
use crate::catalog::State;
use crate::failure::Result;
use crate::server::{Call, Server};
use crate::topics::offsets::{ends, partitions};

/// How long a query may then take to pass its present input through all its stages. One that needs
/// longer has an ordinary lag, or holds records back for a window or a join.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);

/// The offsets that the inputs of a query had reached at its creation, if they had records.
fn backlog(query: &PersistentQuery) -> Ends {
    let sources = query.plan.sources();
    let topics =
        query.topics.iter().filter(|it| sources.iter().any(|source| source.topic == *it.0));
    let ends = topics.flat_map(|(topic, state)| {
        let ends = (0..).zip(&state.end_offsets).filter(|(_, end)| **end > 0);
        ends.map(|(index, end)| {
            (TopicPartition { topic: topic.clone(), partition: PartitionIndex(index) }, *end)
        })
    });
    ends.collect()
}

/// The queries behind `input` that are not known to have computed their backlog, the upstream ones
/// first. A view has its own record of that.
pub(crate) fn unfinished<'a>(
    server: &Server,
    state: &'a State,
    input: &'a Collection,
) -> Vec<&'a PersistentQuery> {
    let mut queries = Lineage::of(state, &input.topic).queries;
    queries.retain(|query| {
        !query.plan.is_view()
            && query.is_active()
            && !server.persistent.is_past_backlog(&state.application(&query.id))
    });
    queries
}

/// Waits until a query has committed something, or all that its inputs have. It is then not about to
/// stop at its next record.
async fn await_progress(server: &Server, application: &str, query: &PersistentQuery) -> Result<()> {
    let admin = server.context.clients().admin()?;
    let mut inputs = Vec::new();
    for source in query.plan.sources() {
        inputs.extend(partitions(&admin, &source.topic).await?);
    }
    let present = ends(&admin, inputs, ReadCommitted).await?;
    let position = |offsets: &CommittedOffsets| {
        Vec::from_iter(present.keys().map(|partition| offsets.get(partition).map(|it| it.offset)))
    };

    let mut offsets = committed(server, application).await?;
    let (began, first) = (Instant::now(), position(&offsets));
    while !has_reached(&offsets, &present) && position(&offsets) == first {
        pause(began).await;
        offsets = committed(server, application).await?;
    }
    Ok(())
}

/// Waits for the result of [`unfinished`]. Returns false if one of them has not read its backlog by
/// `deadline`.
pub(crate) async fn await_all(
    call: &Call,
    state: &State,
    queries: &[&PersistentQuery],
    deadline: Instant,
) -> Result<bool> {
    let (server, authorization) = (&call.server, call.authorization.as_ref());
    let catch_up = CatchUp { server, authorization, goal: Goal::Build };
    let began = Instant::now();

    for query in queries {
        let (application, ends) = (state.application(&query.id), backlog(query));
        while !ends.is_empty() && !has_reached(&committed(server, &application).await?, &ends) {
            if Instant::now() >= deadline {
                return Ok(false);
            }
            pause(began).await;
        }

        // The later stages have the backlog only after the first one has committed it.
        let present = async {
            await_progress(server, &application, query).await?;
            match server.persistent.get(&application).is_some_and(|it| it.has_started) {
                true => catch_up.await_query(state, query).await,
                false => Ok(()),
            }
        };
        let _ = timeout_at(deadline.min(Instant::now() + CATCH_UP_TIMEOUT), present).await;
        server.persistent.note_past_backlog(&application);
    }
    Ok(true)
}
