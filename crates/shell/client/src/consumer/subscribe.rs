//! Topic subscriptions of a group member.

use std::rc::Rc;

use headwater_macros::boxed;
use headwater_runtime::Tick;
use regex::Regex;

use super::group::RebalanceListener;
use super::{Consumer, Core};
use crate::error::{Error, ErrorKind, Result};

/// The topics that a consumer subscribes to.
#[derive(Clone)]
pub(super) enum Subscription {
    Names(Vec<String>),
    /// A predicate on topic names, evaluated by the client.
    Matching(Rc<dyn Fn(&str) -> bool>),
    /// A regular expression, evaluated by the coordinator.
    Pattern(String),
}

/// The size limit of a compiled pattern, in bytes.
const MAX_PATTERN_BYTES: usize = 1 << 20;

impl Consumer {
    /// Subscribes to these topics and joins the group `group.id`. The assignment changes only
    /// inside polls. An empty list ends the membership.
    ///
    /// # Errors
    /// [`ErrorKind::IllegalState`] without a group, [`ErrorKind::Config`] for an empty name.
    pub fn subscribe(&self, topics: &[impl AsRef<str>]) -> Result<()> {
        let mut names: Vec<String> = topics.iter().map(|topic| topic.as_ref().to_owned()).collect();
        names.sort();
        names.dedup();
        if names.iter().any(|name| name.trim().is_empty()) {
            let message = "Topic collection to subscribe to cannot contain null or empty topic";
            return Err(Error::new(ErrorKind::Config, message));
        }
        if names.is_empty() {
            self.core.group()?;
            self.assign(Vec::new());
            return Ok(());
        }
        self.core.subscribe(Subscription::Names(names))
    }

    /// As [`Consumer::subscribe`], for topics whose names match, including those created later
    /// (`metadata.max.age.ms`). Internal topics are excluded unless `exclude.internal.topics` is
    /// false.
    ///
    /// # Errors
    /// As [`Consumer::subscribe`].
    pub fn subscribe_matching(&self, matches: impl Fn(&str) -> bool + 'static) -> Result<()> {
        self.core.subscribe(Subscription::Matching(Rc::new(matches)))
    }

    /// As [`Consumer::subscribe_matching`], for topics whose whole names match a regular expression
    /// (`Consumer.subscribe(Pattern)`). The client does the matching, with either protocol. Java's
    /// backreferences and lookaround are not supported.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] for an invalid expression; otherwise as [`Consumer::subscribe`].
    pub fn subscribe_pattern(&self, pattern: &str) -> Result<()> {
        if pattern.is_empty() {
            let message = "Topic pattern to subscribe to cannot be empty";
            return Err(Error::new(ErrorKind::Config, message));
        }
        let whole = regex::RegexBuilder::new(&format!("^(?:{pattern})$"))
            .size_limit(MAX_PATTERN_BYTES)
            .build();
        // Also compile the pattern alone, so that an unbalanced parenthesis cannot close the
        // enclosing group.
        let whole = Regex::new(pattern).and(whole).map_err(|error| {
            Error::new(ErrorKind::Config, format!("The pattern {pattern} cannot be read: {error}"))
        })?;
        self.subscribe_matching(move |name| whole.is_match(name))
    }

    /// As [`Consumer::subscribe`], for topics whose whole names match an RE2 expression that the
    /// coordinator resolves (`Consumer.subscribe(SubscriptionPattern)`). Requires
    /// `group.protocol=consumer`. An invalid expression fails the next poll with
    /// INVALID_REGULAR_EXPRESSION.
    ///
    /// # Errors
    /// [`ErrorKind::UnsupportedVersion`] with the classic protocol; as [`Consumer::subscribe`].
    pub fn subscribe_re2(&self, pattern: &str) -> Result<()> {
        self.core.group()?;
        if !self.core.is_modern() {
            let message = "Subscribe to RE2/J pattern is not supported when using the CLASSIC \
                           protocol defined in config group.protocol";
            return Err(Error::new(ErrorKind::UnsupportedVersion, message));
        }
        if pattern.is_empty() {
            let message = "Topic pattern to subscribe to cannot be empty";
            return Err(Error::new(ErrorKind::Config, message));
        }
        self.core.subscribe(Subscription::Pattern(pattern.to_owned()))
    }

    /// Sets the rebalance listener.
    pub fn set_listener(&self, listener: impl RebalanceListener + 'static) {
        self.core.membership.borrow_mut().listener = Some(Box::new(listener));
    }

    /// Commits the positions if auto-commit is enabled, and leaves the group.
    ///
    /// # Errors
    /// The commit fails. The consumer leaves the group regardless.
    #[boxed]
    pub async fn unsubscribe(&self) -> Result<()> {
        self.end_reading(Tick::NEVER).await
    }

    /// Commits, clears the assignment and leaves the group. The deadline covers both requests.
    pub(super) async fn end_reading(&self, deadline: Tick) -> Result<()> {
        let outcome = self.core.commit_at_the_end(deadline).await;
        let leave_request = self.core.end_membership();
        self.core.state.borrow_mut().partitions.replace(Vec::new());
        if let Some(leave_request) = leave_request
            && let Err(error) = self.core.leave(leave_request, deadline).await
        {
            tracing::debug!(%error, "cannot leave the group");
        }
        outcome
    }

    /// The generation, or the member's epoch in the consumer protocol, and the member's id, while
    /// it is a member.
    #[must_use]
    pub fn membership(&self) -> Option<(i32, String)> {
        let group = self.core.member.as_ref()?;
        let member = group.borrow();
        member.identity().map(|(epoch, id)| (epoch, id.to_owned()))
    }

    pub(super) fn leave_soon(&self) {
        let Some(leave_request) = self.core.end_membership() else { return };
        let core = self.core.clone();
        self.core.cluster.runtime().spawn_detached("consumer-leave", async move {
            if let Err(error) = core.leave(leave_request, Tick::NEVER).await {
                tracing::debug!(%error, "cannot leave the group");
            }
        });
    }
}

impl Core {
    fn subscribe(self: &Rc<Self>, subscription: Subscription) -> Result<()> {
        self.group()?;
        let mut membership = self.membership.borrow_mut();
        if membership.subscription.is_none() {
            // A subscription replaces a manual assignment.
            self.state.borrow_mut().partitions.replace(Vec::new());
        }
        membership.subscription = Some(subscription.clone());
        membership.subscribed += 1;
        drop(membership);
        if let Some(group) = &self.member {
            self.join_group(group, &subscription);
        }
        Ok(())
    }
}
