//! Subscriptions by regular expression. A [`RegexJob`] resolves the matching topics outside the
//! coordinator, and the result is stored in the log (`maybeUpdateRegularExpressions`,
//! `TopicRegexResolver`).
//!
//! All expressions of a group are resolved together: when one is new, when topics are created, and
//! every `group.consumer.regex.refresh.interval.ms`, but at most every ten seconds. A member whose
//! expression is not resolved yet keeps its target assignment.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_metadata::Image;

use super::builder::DecisionBuilder;
use super::metadata_hash::metadata_hash;
use super::records;
use crate::caller::Caller;
use crate::decision::{Context, Decision, Soft};
use crate::event::EventKind;
use crate::refusal::{Refusal, refuse};
use crate::regex::Pattern;
use crate::state::consumer::group::{ConsumerGroup, ResolvedRegex};
use crate::state::consumer::member::ConsumerMember;
use crate::state::{Group, Shard};

/// The minimum interval between two resolutions of a group's regex subscriptions into topic names.
const MIN_INTERVAL_MS: i64 = 10_000;

/// A regex resolution job without a result after this time is considered lost: it never ran, or its
/// result could not be written.
const JOB_LOST_AFTER_MS: i64 = 60_000;

/// How a request changed a member's regular expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RegexChange {
    None,
    /// The member's subscription regex has changed, and its matching topics have not been resolved
    /// yet.
    Changed,
    /// The member's subscription regex was removed, or changed to one whose matching topics are
    /// already known.
    Resolved,
}

/// Resolves a group's regular expressions. It scans all topics, so it must not run on the
/// coordinator's thread.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegexJob {
    group: Arc<str>,
    asker: Caller,
    regexes: Vec<Arc<str>>,
}

/// The result of a [`RegexJob`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegexResult {
    group: Arc<str>,
    resolved: Vec<(Arc<str>, ResolvedRegex)>,
}

impl RegexResult {
    /// The group id.
    #[must_use]
    pub fn group(&self) -> &str {
        &self.group
    }
}

impl RegexJob {
    /// Matches the group's subscription regexes against the topics in the metadata image. Excludes
    /// topics that the member whose heartbeat started this job is not authorized to describe.
    #[must_use]
    pub fn run(
        self,
        image: &Image,
        wall_ms: i64,
        may_describe: impl Fn(&Caller, &str) -> bool,
    ) -> RegexResult {
        let Self { group, asker, regexes } = self;
        let version = image.provenance.offset.0;
        let resolve = |regex: Arc<str>| {
            // A stored regular expression that does not compile was written by another broker
            // version. Treat it as matching no topic.
            let pattern = Pattern::new(&regex).ok();
            let names = image.topics.iter().map(|topic| &*topic.name);
            let matching = names
                .filter(|name| pattern.as_ref().is_some_and(|pattern| pattern.matches(name)))
                .filter(|name| may_describe(&asker, name));
            let topics = matching.map(str::to_owned).collect();
            (regex, ResolvedRegex { topics, version, timestamp_ms: wall_ms })
        };
        let resolved = regexes.into_iter().map(resolve).collect();
        RegexResult { group, resolved }
    }
}

impl DecisionBuilder<'_> {
    pub(super) fn update_regexes(
        &mut self,
        old: &ConsumerMember,
        new: &ConsumerMember,
        asker: &Caller,
    ) -> Result<RegexChange, Refusal> {
        let group = Arc::clone(&self.group);
        let mut change = RegexChange::None;
        let mut is_new = false;

        if old.regex != new.regex {
            change = RegexChange::Changed;
            if let Some(regex) =
                old.regex().filter(|regex| group.subscriptions.members_of(regex) == 1)
            {
                self.out.records.push(records::regex_tombstone(&group.id, regex));
            }
            match new.regex() {
                Some(regex) if group.subscriptions.members_of(regex) == 0 => {
                    if let Err(error) = Pattern::new(regex) {
                        return refuse(ErrorCode::InvalidRegularExpression, error.message(regex));
                    }
                    is_new = true;
                }
                Some(regex) if group.regexes.contains_key(regex) => change = RegexChange::Resolved,
                None if old.regex().is_some() => change = RegexChange::Resolved,
                Some(_) | None => {}
            }
        }

        if is_new || !group.subscriptions.regexes.is_empty() {
            self.resolve_if_due(old, new, asker, is_new);
        }
        Ok(change)
    }

    fn resolve_if_due(
        &mut self,
        old: &ConsumerMember,
        new: &ConsumerMember,
        asker: &Caller,
        is_new: bool,
    ) {
        let group = Arc::clone(&self.group);
        let now_ms = self.context.now_ms;
        let last = group.last_resolution();
        let since_last_ms = last.map_or(i64::MAX, |last| self.context.since_ms(last.timestamp_ms));
        let is_running =
            self.shard.resolving.get(&group.id).is_some_and(|until_ms| now_ms < *until_ms);
        if is_running || since_last_ms <= MIN_INTERVAL_MS {
            return;
        }

        let mut wanted: BTreeMap<&str, usize> =
            group.subscriptions.regexes.iter().map(|(regex, count)| (&**regex, *count)).collect();
        if let Some(count) = old.regex().and_then(|regex| wanted.get_mut(regex)) {
            *count -= 1;
        }
        if let Some(regex) = new.regex() {
            *wanted.entry(regex).or_default() += 1;
        }
        wanted.retain(|_, count| *count > 0);

        let version = last.map_or(0, |last| last.version);
        let interval_ms = i64::from(self.context.config.consumer.regex_refresh_interval_ms);
        let is_due = is_new
            || wanted.len() != group.regexes.len()
            || version < self.shard.new_topics_version
            || since_last_ms > interval_ms;

        if is_due && !wanted.is_empty() {
            let regexes = wanted.into_keys().map(Arc::from).collect();
            self.out.effects.push(RegexJob {
                group: Arc::clone(&group.id),
                asker: asker.clone(),
                regexes,
            });
            let until_ms = now_ms.saturating_add(JOB_LOST_AFTER_MS);
            self.out.soft.push(Soft::Resolving(Arc::clone(&group.id), Some(until_ms)));
        }
    }
}

/// Whether any member that subscribes to this new regex still has partitions in its target
/// assignment, which may need reassigning. If the regex matches no topic, Apache Kafka does not
/// bump the group epoch, and so leaves those partitions without an owner until the group next
/// changes.
fn subscribers_have_targets(group: &ConsumerGroup, regex: &str) -> bool {
    let mut members = group.members.values().filter(|member| member.regex() == Some(regex));
    members.any(|member| !group.target(&member.id).is_empty())
}

impl Shard {
    /// Handles the result of a [`RegexJob`] (`handleRegularExpressionsResult`).
    pub(crate) fn regex_resolved(&self, context: &Context<'_>, result: RegexResult) -> Decision {
        let done = Soft::Resolving(Arc::clone(&result.group), None);
        let Some(Group::Consumer(group)) = self.groups.get(&result.group) else {
            return Decision { soft: vec![done], ..Decision::default() };
        };

        let mut work = DecisionBuilder::new(context, self, Arc::clone(group));
        work.out.soft.push(done);

        let mut subscriptions = group.subscriptions.clone();
        let mut other: Vec<&str> = Vec::new();
        for (regex, resolved) in &result.resolved {
            if subscriptions.members_of(regex) == 0 {
                continue;
            }

            let before = group.regexes.get(regex).map(|before| &before.topics);
            if before.map_or(!resolved.topics.is_empty(), |before| *before != resolved.topics)
                || before.is_none() && subscribers_have_targets(group, regex)
            {
                other.push(regex);
                subscriptions.remove_regex_matches(before.into_iter().flatten());
                subscriptions.matches(&resolved.topics);
            }
            work.out.records.push(records::regex(&group.id, regex, resolved));
        }

        let hash = metadata_hash(context.image, subscriptions.topics.keys().map(|topic| &**topic));
        if !other.is_empty() || hash != group.metadata_hash {
            let epoch = group.epoch + 1;
            work.out.records.push(records::epoch(&group.id, epoch, hash));
            let reason = match other.is_empty() {
                true => "topics of the group changed".to_owned(),
                false => format!("regular expressions ({}) match other topics", other.join(" ")),
            };
            work.event(EventKind::Rebalance, epoch, reason);
            work.refreshed(epoch);
        }

        work.out
    }
}
