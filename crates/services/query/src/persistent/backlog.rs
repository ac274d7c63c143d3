//! Lets a SELECT wait until a new `CREATE … AS SELECT` has computed the records that its inputs had
//! at its creation. Its result would otherwise look complete and empty.
//!
//! A server knows only from its own instance that a query has stopped at a record. So after its start,
//! the first SELECT also lets each query catch up, or reach that record again.

use std::time::Duration;

use headwater_client::admin::IsolationLevel::ReadCommitted;
use headwater_client::{PartitionIndex, TopicPartition};
use headwater_sql::{Collection, PersistentQuery};
use tokio::time::{Instant, timeout};

use super::catch_up::{CatchUp, Ends, Goal, has_reached, pause};
use super::lineage::Lineage;
use super::offsets::committed;
use crate::catalog::State;
use crate::failure::Result;
use crate::mutex::lock;
use crate::server::{Call, Server};
use crate::topics::offsets::{ends, partitions};

/// How long a query may then take to pass its present input through all its stages. One that needs
/// longer has an ordinary lag, or holds records back for a window or a join.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(5);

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
            && !lock(&server.computed_backlogs).contains(&state.application(&query.id))
    });
    queries
}

/// Whether a query has committed all records that its inputs have now.
async fn is_idle(server: &Server, application: &str, query: &PersistentQuery) -> Result<bool> {
    let admin = server.context.clients().admin()?;
    let mut inputs = Vec::new();
    for source in query.plan.sources() {
        inputs.extend(partitions(&admin, &source.topic).await?);
    }
    let present = ends(&admin, inputs, ReadCommitted).await?;
    Ok(has_reached(&committed(server, application).await?, &present))
}

/// Waits for the result of [`unfinished`], without a time limit. It continues through outages.
pub(crate) async fn await_all(call: &Call, state: &State, queries: &[&PersistentQuery]) {
    let (server, authorization) = (&call.server, call.authorization.as_ref());
    let catch_up = CatchUp { server, authorization, goal: Goal::Build };
    let began = Instant::now();

    for query in queries {
        let (application, ends) = (state.application(&query.id), backlog(query));
        while !ends.is_empty()
            && !committed(server, &application).await.is_ok_and(|it| has_reached(&it, &ends))
        {
            pause(began).await;
        }

        let present = async {
            let is_done =
                ends.is_empty() && is_idle(server, &application, query).await.unwrap_or(false);
            while !is_done && catch_up.await_query(state, query).await.is_err() {
                pause(began).await;
            }
        };
        let _ = timeout(CATCH_UP_TIMEOUT, present).await;
        lock(&server.computed_backlogs).insert(application);
    }
}
