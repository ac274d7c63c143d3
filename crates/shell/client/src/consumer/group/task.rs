//! The heartbeat task. It sends group requests when they are due and refreshes the subscribed
//! topics' metadata.

use std::rc::Rc;
use std::time::Duration;

use headwater_runtime::Tick;
use headwater_runtime::sync::select2;

use super::super::Core;
use super::super::subscribe::Subscription;
use super::membership::{Group, Member};
use super::{LeaveRequest, classic, modern};
use crate::machine::member::Effect;
use crate::machine::member::classic::Due as ClassicDue;
use crate::machine::member::consumer::Due as ConsumerDue;
use crate::net::cluster::Topics;

/// The minimum interval between topic metadata refreshes, regardless of settings.
const LEAST_LOOK_MS: u64 = 50;

/// The heartbeat task's next action.
enum Next {
    WaitUntil(u64),
    Go,
    Leave(Option<LeaveRequest>),
}

/// Sends group requests when they are due, until the consumer is closed.
pub(super) async fn run_heartbeats(core: Rc<Core>) {
    let Some(group) = &core.member else { return };
    while !core.closing.get() {
        let woken = group.beat.notified();
        let now = core.cluster.now();
        if core.polls.get() > 0 {
            group.borrow_mut().touched(now.as_millis());
        }
        refresh_subscribed_topics(&core, group);
        match next(&core, group, now.as_millis()) {
            Next::WaitUntil(at) => {
                let at = at.min(group.next_look.get().as_millis());
                let wait = Duration::from_millis(at.saturating_sub(now.as_millis()).max(1));
                select2(woken, core.cluster.runtime().sleep(wait)).await;
            }
            Next::Go => {}
            Next::Leave(leave_request) => {
                tracing::warn!("not polled within max.poll.interval.ms: leaving the group");
                if let Some(leave_request) = leave_request {
                    core.cluster
                        .runtime()
                        .spawn_detached("consumer-leave", leave(core.clone(), leave_request));
                }
                core.arrived.notify_waiters();
            }
        }
    }
}

fn next(core: &Rc<Core>, group: &Group, now_ms: u64) -> Next {
    let runtime = core.cluster.runtime();
    match &mut *group.borrow_mut() {
        Member::Classic(it) => match it.due(now_ms) {
            ClassicDue::Nothing => Next::WaitUntil(u64::MAX),
            ClassicDue::At(at) => Next::WaitUntil(at),
            ClassicDue::Ask(number, ask) => {
                runtime.spawn_detached("consumer-ask", classic::ask(core.clone(), number, ask));
                Next::Go
            }
            ClassicDue::Leave(request) => Next::Leave(request.map(LeaveRequest::Classic)),
        },
        Member::Consumer(it) => match it.due(now_ms) {
            ConsumerDue::Nothing => Next::WaitUntil(u64::MAX),
            ConsumerDue::At(at) => Next::WaitUntil(at),
            ConsumerDue::Send(number, request) => {
                runtime
                    .spawn_detached("consumer-beat", modern::beat(core.clone(), number, request));
                Next::Go
            }
            ConsumerDue::Leave(request) => Next::Leave(Some(LeaveRequest::Modern(request))),
        },
    }
}

async fn leave(core: Rc<Core>, leave_request: LeaveRequest) {
    if let Err(error) = core.leave(leave_request, Tick::NEVER).await {
        tracing::debug!(%error, "cannot leave the group");
    }
}

/// Acts on a group coordinator's response by discarding the cached coordinator or queuing an error
/// for the application, if required. Then wakes the heartbeat task and waiting polls.
pub(super) fn after(core: &Core, group: &Group, effect: Option<Effect>) {
    match effect {
        Some(Effect::FindCoordinator) => {
            if let Ok(target) = core.target() {
                core.cluster.lost(&target);
            }
        }
        Some(Effect::Tell(error)) => core.state.borrow_mut().tell(error),
        None => {}
    }
    group.wake();
    core.arrived.notify_waiters();
}

/// Refreshes the subscription's metadata, because matching topics and partition counts may change.
/// Topics subscribed by name are auto-created if allowed. A missing topic is looked up after each
/// `retry.backoff.ms`, not only when the metadata expires.
fn refresh_subscribed_topics(core: &Rc<Core>, group: &Group) {
    if core.cluster.now() < group.next_look.get() {
        return;
    }

    // Block further metadata refreshes until this one has finished.
    group.next_look.set(Tick::NEVER);
    let (subscription, subscribed) = {
        let membership = core.membership.borrow();
        (membership.subscription.clone(), membership.subscribed)
    };
    let Some(subscription) = subscription else { return };

    let core = core.clone();
    let runtime = core.cluster.runtime().clone();
    runtime.spawn_detached("consumer-topics", async move {
        let Some(group) = &core.member else { return };
        let deadline = core.cluster.after_ms(core.config.client.request_timeout_ms);
        let outcome = core.resolve_topics(&subscription, deadline).await;
        let whole = outcome.is_ok() && core.learn_watched(group, &subscription, deadline).await;

        let same = {
            let membership = core.membership.borrow();
            membership.subscribed == subscribed && membership.subscription.is_some()
        };
        match outcome {
            Ok(topics) if same => {
                if matches!(subscription, Subscription::Matching(_)) {
                    group.want(topics, core.cluster.now());
                }
                if let Member::Classic(it) = &mut *group.borrow_mut() {
                    it.looked(|names| core.partition_counts(names));
                }
            }
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, "cannot look up the subscribed topics"),
        }

        if same {
            group.missed.set(if whole { 0 } else { group.missed.get().saturating_add(1) });
            let config = &core.config.client;
            let random = core.cluster.runtime().random_u64();
            let wait = if whole {
                config.metadata_max_age_ms
            } else {
                config.retry_backoff.after(group.missed.get(), random)
            };
            group.next_look.set(core.cluster.after_ms(wait.max(LEAST_LOOK_MS)));
        }

        group.wake();
        core.arrived.notify_waiters();
    });
}

impl Core {
    /// As group leader, fetches metadata for topics that only other members subscribe to. Returns
    /// whether all named topics exist. With the consumer protocol the coordinator tracks this
    /// itself.
    async fn learn_watched(
        &self,
        group: &Group,
        subscription: &Subscription,
        deadline: Tick,
    ) -> bool {
        let Subscription::Names(own) = subscription else { return true };
        let names = match &*group.borrow() {
            Member::Classic(it) => it.watched(),
            Member::Consumer(_) => return true,
        };
        let others: Vec<String> =
            names.iter().filter(|name| !own.contains(name)).cloned().collect();
        if !others.is_empty() {
            let asked = Topics::Named(others);
            if let Err(error) =
                self.cluster.refresh(&asked, self.config.create_topics, deadline).await
            {
                tracing::debug!(%error, "cannot look up the topics of the group");
                return false;
            }
        }
        self.partition_counts(&names).len() == names.len()
    }
}
