//! Sends the requests of the classic group protocol.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::super::Core;
use super::membership::Member;
use super::task;
use crate::machine::member::classic::{Ask, ClassicMember};
use crate::net::cluster::Topics;
use crate::net::group::GroupTimeouts;

/// Sends a request and passes the response to the member's state machine.
pub(super) async fn ask(core: Rc<Core>, number: u64, ask: Ask) {
    let Some(group) = &core.member else { return };
    let now = || core.cluster.now().as_millis();
    let random = core.cluster.runtime().random_u64();
    let with =
        |take: &mut dyn FnMut(&mut ClassicMember) -> Option<crate::machine::member::Effect>| {
            let mut member = group.borrow_mut();
            let Member::Classic(it) = &mut *member else { return None };
            take(it)
        };

    let effect = match ask {
        Ask::Join(request) => {
            let mut answer = Some(core.cluster.join_group(&request, core.timeouts()).await);
            with(&mut |it| it.joined(number, now(), random, answer.take()?))
        }
        Ask::Count(names) => {
            let mut counts = Some(core.count(names).await);
            with(&mut |it| {
                it.counted(number, now(), random, counts.take()?);
                None
            })
        }
        Ask::Sync(request) => {
            let mut answer = Some(core.cluster.sync_group(&request, core.timeouts()).await);
            with(&mut |it| it.synced(number, now(), random, answer.take()?))
        }
        Ask::Heartbeat(request) => {
            let mut answer = Some(core.cluster.group_heartbeat(&request, core.timeouts()).await);
            with(&mut |it| it.beaten(number, now(), random, answer.take()?))
        }
    };
    task::after(&core, group, effect);
}

impl Core {
    fn timeouts(&self) -> GroupTimeouts {
        GroupTimeouts {
            session_ms: self.config.session_timeout_ms,
            rebalance_ms: self.config.max_poll_interval_ms,
        }
    }

    /// The partition counts of those topics that exist.
    async fn count(&self, names: Vec<String>) -> Option<BTreeMap<String, i32>> {
        if !names.is_empty() {
            let deadline = self.cluster.after_ms(self.config.client.request_timeout_ms);
            let asked = Topics::Named(names.clone());
            if let Err(error) =
                self.cluster.refresh(&asked, self.config.create_topics, deadline).await
            {
                tracing::debug!(%error, "cannot look up the topics of the group");
                return None;
            }
        }
        Some(self.partition_counts(&names))
    }

    pub(super) fn partition_counts(&self, names: &[String]) -> BTreeMap<String, i32> {
        let metadata = self.cluster.inner.metadata.borrow();
        let count = |name: &String| {
            let topic = metadata.topic(name)?;
            Some((name.clone(), i32::try_from(topic.partitions.len()).ok()?))
        };
        names.iter().filter_map(count).collect()
    }
}
