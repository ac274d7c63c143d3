//! Lets a SELECT wait while the catalog has a query of streams as
//! [unfinished](crate::catalog::unfinished). Its result would otherwise look complete.
//!
//! After an instance has been started, the first SELECT also gives it some time for its present input.

use std::sync::Arc;
use std::time::Duration;

use headwater_client::admin::IsolationLevel::ReadCommitted;
use headwater_sql::{Collection, PersistentQuery};
use tokio::time::{Instant, timeout_at};

use super::catch_up::{CatchUp, Goal, has_reached, pause};
use super::lineage::Lineage;
use super::offsets::{CommittedOffsets, committed};
use crate::catalog::State;
use crate::failure::Result;
use crate::server::{Call, Server};
use crate::topics::offsets::{ends, partitions};

/// How long a query may take to pass its present input through all its stages. One that needs longer
/// has an ordinary lag.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);

/// The queries behind `input` for which a SELECT waits, the upstream ones first. A view has its build
/// instead.
pub(crate) fn unfinished<'a>(
    server: &Server,
    state: &'a State,
    input: &'a Collection,
) -> Vec<&'a PersistentQuery> {
    let mut queries = Lineage::of(state, &input.topic).queries;
    queries.retain(|query| {
        let application = state.application(&query.id);
        !query.plan.is_view()
            && query.is_active()
            && (state.unfinished.has(&application)
                || !server.persistent.is_past_backlog(&application))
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

/// Waits for the result of [`unfinished`]. Returns false if one of them is still unfinished at
/// `deadline`.
pub(crate) async fn await_all(
    call: &Call,
    state: &State,
    queries: &[&PersistentQuery],
    deadline: Instant,
) -> Result<bool> {
    let (server, authorization) = (&call.server, call.authorization.as_ref());
    let catch_up = CatchUp { server, authorization, goal: Goal::Build };
    let mut states = server.catalog().await?.subscribe();

    for query in queries {
        let application = state.application(&query.id);
        let is_finished = |state: &Arc<State>| !state.unfinished.has(&application);
        let finished = async { states.wait_for(is_finished).await.is_ok() };
        if timeout_at(deadline, finished).await != Ok(true) {
            return Ok(false);
        }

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
