//! Deadlines of members of a consumer group.
//!
//! | deadline | evicts |
//! |---|---|
//! | session | a member that sent no heartbeat |
//! | rebalance | a member that has not revoked its partitions |
//! | join | a classic member that did not rejoin |
//! | sync | a classic member that joined and sent no SyncGroup |

use std::sync::Arc;

use super::builder::DecisionBuilder;
use crate::decision::{Context, Decision};
use crate::event::{Event, Eviction, GroupEvent, Limit};
use crate::state::Shard;
use crate::state::consumer::group::ConsumerGroup;
use crate::state::consumer::member::{AWAY_EPOCH, ConsumerMember, MemberState};
use crate::timers::TimerKey;

/// Handles an expired timer of a consumer group, evicting the member that timed out.
pub(crate) fn handle_timeout(
    context: &Context<'_>,
    shard: &Shard,
    group: &Arc<ConsumerGroup>,
    key: &TimerKey,
) -> Decision {
    let mut work = DecisionBuilder::new(context, shard, Arc::clone(group));
    work.timer(key.clone(), None);
    let member = key.member().and_then(|member| group.members.get(member));
    if let Some(member) = member
        && let Some((limit, limit_ms, what)) = limit_exceeded(context, group, member, key)
    {
        let deadline = shard.timers.get(key);
        let eviction = Eviction {
            member: Arc::clone(&member.id),
            client: member.client_id.clone(),
            limit,
            limit_value: i64::from(limit_ms),
            measured: deadline
                .map_or(i64::from(limit_ms), |deadline| deadline.waited_ms(context.now_ms)),
            silent_ms: shard.timers.silent_ms(&group.id, &member.id, context.now_ms),
            what,
            since_load: deadline.is_some_and(|deadline| deadline.since_load),
        };
        work.out.events.push(Event::Group(GroupEvent::evicted(&group.id, group.epoch, eviction)));
        work.fence_members(&[Arc::clone(member)]);
    }
    work.out
}

/// Describes the timeout that a member exceeded when the timer `key` fired: its kind, its value in
/// milliseconds, and a message for the log.
fn limit_exceeded(
    context: &Context<'_>,
    group: &ConsumerGroup,
    member: &ConsumerMember,
    key: &TimerKey,
) -> Option<(Limit, i32, String)> {
    let (epoch, rebalance_ms) = (member.epoch, member.rebalance_timeout_ms);

    match key {
        TimerKey::Member(..) => {
            let session_ms = member.classic.as_ref().map_or_else(
                || context.config.session_timeout_ms(context.image, &group.id),
                |classic| classic.session_timeout_ms,
            );
            Some((Limit::Session, session_ms, "was not heard of".to_owned()))
        }
        // The rebalance timeout does not apply to a static member that left temporarily, because it
        // has nothing left to revoke.
        TimerKey::Rebalance(..)
            if member.state == MemberState::UnrevokedPartitions && epoch != AWAY_EPOCH =>
        {
            let what = format!("did not give up its partitions in epoch {epoch}");
            Some((Limit::Rebalance, rebalance_ms, what))
        }
        // Join and sync timeouts do not apply to a member that has switched to the consumer
        // protocol.
        TimerKey::MemberJoin(..) | TimerKey::MemberSync(..) if member.classic.is_none() => None,
        TimerKey::MemberJoin(..) => {
            Some((Limit::Rebalance, rebalance_ms, "did not join again".to_owned()))
        }
        TimerKey::MemberSync(..) => {
            Some((Limit::Sync, rebalance_ms, "did not ask for its assignment".to_owned()))
        }
        TimerKey::Rebalance(..)
        | TimerKey::ShareInitialization(_)
        | TimerKey::Join(_)
        | TimerKey::Sync(_)
        | TimerKey::DeletedTopics
        | TimerKey::ExpiredOffsets => None,
    }
}
