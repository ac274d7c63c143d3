//! Aborts the open transactions of instances that have left the group.
//!
//! Such a transaction holds back the successor's restoration and every reader of the output until
//! it times out, which takes minutes after slow records or a large transaction of a source.

use std::time::Duration;

use headwater_client::admin::{TransactionFilter, TransactionState};
use headwater_client::{Admin, Uuid};

use crate::error::Result;
use crate::instance::Instance;

const ATTEMPTS: usize = 10;
/// Ends an attempt that waits for a lost broker, so that the next one asks its successor.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(3);
const RETRY_BACKOFF: Duration = Duration::from_millis(500);

pub(super) fn transactional_id(application: &str, process: Uuid, thread_number: usize) -> String {
    format!("{application}-{process}-{thread_number}")
}

/// The process of a thread's transactional id, unless the id is of another application.
fn process_of(application: &str, id: &str) -> Option<Uuid> {
    let (process, number) = id.strip_prefix(application)?.strip_prefix('-')?.rsplit_once('-')?;
    let process = process.parse().ok()?;
    (transactional_id(application, process, number.parse().ok()?) == id).then_some(process)
}

/// Gives up in silence, because the transactions' timeouts have the same effect later.
pub(super) async fn fence_former_members(instance: &Instance, admin: &Admin) {
    for _ in 0..ATTEMPTS {
        match instance.runtime.timeout(ATTEMPT_TIMEOUT, try_fence(instance, admin)).await {
            Ok(Ok(())) => return,
            Ok(Err(error)) if !error.is_temporary() => {
                return tracing::debug!(%error, "cannot fence the producers of former members");
            }
            _ => instance.runtime.sleep(RETRY_BACKOFF).await,
        }
    }
}

async fn try_fence(instance: &Instance, admin: &Admin) -> Result<()> {
    let application = instance.topology.application_id();
    let open = TransactionFilter { states: vec![TransactionState::Ongoing], ..Default::default() };
    let listed = admin.list_transactions(&open).await?.into_iter().map(|it| it.transactional_id);
    let mut others = Vec::from_iter(listed.filter_map(|id| {
        let process = process_of(application, &id).filter(|it| *it != instance.state.process_id)?;
        Some((process.to_string(), id))
    }));
    if others.is_empty() {
        return Ok(());
    }

    // The members are read after the transactions, so that none of a new member is aborted.
    for (_, group) in admin.describe_streams_groups(&[application.to_owned()]).await {
        let members = group?.members;
        others.retain(|(process, _)| members.iter().all(|member| member.process_id != *process));
    }

    let ids = Vec::from_iter(others.into_iter().map(|(_, id)| id));
    for (id, fenced) in admin.fence_producers(&ids).await {
        fenced?;
        tracing::info!(transactional_id = id, "aborted the transaction of a former member");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_ids_of_the_application_have_a_process() {
        let process = Uuid(u128::MAX / 7);
        assert_eq!(process_of("app", &transactional_id("app", process, 12)), Some(process));

        for other in ["ap", "apps", "app-2", "app-"] {
            assert_eq!(process_of("app", &transactional_id(other, process, 1)), None, "{other}");
        }
        assert_eq!(process_of("app", "app-orders-1"), None);
    }
}
