//! Keeps the groups of the queries' owners up to date. The identity provider reports a change only
//! in the user's next token, which may reach any service of any server. The change is stored in the
//! catalog topic, so that it applies on all servers and after a restart.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_host::{Caller, Context};
use tokio::sync::broadcast::error::RecvError;

use crate::catalog::CatalogLog;
use crate::catalog::owners::acls::{owned_connectors, owned_queries};
use crate::catalog::owners::{Owner, OwnerUpdate};
use crate::failure::Result;

/// How often unchanged groups are stored again, so that the time of their confirmation is known.
const CONFIRMATION_INTERVAL_MS: i64 = 24 * 60 * 60 * 1_000;

pub(crate) fn spawn(context: &Context, log: &Arc<CatalogLog>) {
    let Some(mut logins) = context.token_logins() else { return };
    let log = Arc::clone(log);

    context.spawn("owner-groups", |stop| async move {
        let work = async {
            loop {
                let error = match logins.recv().await {
                    Ok(caller) => update(&log, &caller).await.err().map(|it| it.message),
                    Err(RecvError::Closed) => return,
                    Err(lag) => Some(lag.to_string()),
                };
                if let Some(error) = error {
                    tracing::warn!(
                        error,
                        "cannot update the groups of a query's owner; retrying when that user \
                         authenticates again"
                    );
                }
            }
        };
        stop.run_until_cancelled(work).await;
        Ok(())
    });
}

async fn update(log: &CatalogLog, caller: &Caller) -> Result<()> {
    let state = log.current();
    let of_queries = owned_queries(&state).map(|it| it.needs);
    let is_needed = of_queries
        .chain(owned_connectors(&state).map(|it| it.needs))
        .any(|it| it.user == caller.name() && is_outdated(it.owner, caller));

    if is_needed && let Some(owner) = Owner::of(caller).await? {
        log.append_owner(&OwnerUpdate { updated_user: caller.name().to_owned(), owner }).await?;
    }
    Ok(())
}

fn is_outdated(owner: &Owner, caller: &Caller) -> bool {
    let issued_ms = caller.groups_issued_ms().unwrap_or_default();
    let newer_by_ms = issued_ms.saturating_sub(owner.groups_issued_ms.unwrap_or_default());
    let has_changed =
        BTreeSet::from_iter(owner.groups.iter().flatten()) != BTreeSet::from_iter(caller.groups());

    !owner.is_scram_user && newer_by_ms >= if has_changed { 0 } else { CONFIRMATION_INTERVAL_MS }
}
