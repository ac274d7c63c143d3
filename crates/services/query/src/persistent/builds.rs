//! Stores in the catalog that a view or a captured table has had its first complete result. Every
//! server watches each build, so the end of one does not depend on any single server.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_host::{CancellationToken, TaskResult};
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};

use super::catch_up::{CatchUp, Goal};
use crate::catalog::State;
use crate::catalog::builds::BuildEnd;
use crate::failure::Result;
use crate::server::Server;

const RETRY_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) async fn run(
    server: Arc<Server>,
    mut states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let mut tasks = JoinSet::new();
    let mut watched = BTreeMap::<(String, u64), AbortHandle>::new();

    loop {
        let state = Arc::clone(&states.borrow_and_update());
        while tasks.try_join_next().is_some() {}

        let ended =
            watched.extract_if(.., |(name, sequence), _| state.builds.get(name) != Some(sequence));
        ended.for_each(|(_, task)| task.abort());
        for (name, &sequence) in &state.builds {
            watched.entry((name.clone(), sequence)).or_insert_with(|| {
                tasks.spawn(watch_build(
                    Arc::clone(&server),
                    BuildEnd { built: name.clone(), sequence },
                ))
            });
        }

        if !matches!(stop.run_until_cancelled(states.changed()).await, Some(Ok(()))) {
            return Ok(());
        }
    }
}

async fn watch_build(server: Arc<Server>, end: BuildEnd) {
    while let Err(failure) = complete(&server, &end).await {
        tracing::debug!(name = end.built, error = failure.message, "cannot end a build yet");
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

async fn complete(server: &Arc<Server>, end: &BuildEnd) -> Result<()> {
    let authorization = server.context.own_authorization();
    let catch_up = CatchUp { server, authorization: authorization.as_ref(), goal: Goal::Build };
    catch_up.run(&end.built).await?;
    server.catalog().await?.end_build(end).await
}
