//! The switch-over to the target cluster. Group offsets are set before the mirror topics are
//! promoted, so a repeated run never changes a group's offsets in a promoted topic.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::Duration;

use headwater_client::TopicPartition;
use headwater_client::admin::AclBinding;
use headwater_health::words::things;
use serde::Serialize;

use super::groups::MirroredGroup;
use super::{Clusters, Comparison, Mirror};
use crate::backup::cluster_state;
use crate::backup::manifest::Manifest;
use crate::error::Result;
use crate::inventory::partition;
use crate::partition_log::RETRY_TIMEOUT;
use crate::planner::groups::has_members_in;
use crate::planner::refuse_if_any;
use crate::{Observer, exact, share_state};

/// Producers count as stopped if no end offset changes for this long.
const QUIET_TIME: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct SwitchPlan {
    /// The mirrored topics to promote to ordinary, writable topics in the target cluster.
    pub topics: Vec<String>,
    /// The mirror's lag: the number of offsets that are still to be copied to the target cluster.
    pub lag: i64,
    /// The groups whose committed offsets are copied from the source cluster during the
    /// switch-over.
    pub groups: Vec<String>,
    /// The ACLs to create.
    pub acls: Vec<String>,
    pub quotas: usize,
    /// Notes on what differs between the clusters or is not mirrored.
    pub notes: BTreeSet<String>,
    /// The problems that the user must fix before switching to the target cluster.
    pub blockers: BTreeSet<String>,
    /// The source cluster's quotas and group settings, which the switchover copies to the
    /// target cluster.
    #[serde(skip)]
    state: Manifest,
    #[serde(skip)]
    new_acls: Vec<AclBinding>,
    #[serde(skip)]
    end_offsets: BTreeMap<TopicPartition, i64>,
    #[serde(skip)]
    omits_share_state: bool,
    /// Whether an earlier run has promoted all selected topics.
    #[serde(skip)]
    is_repeated: bool,
}

const NOT_SWITCHED: &str = "The switch-over is not possible yet. No topic was promoted.";
const ALREADY_SWITCHED: &str = "The topics are already promoted, but the check found problems.";

impl SwitchPlan {
    /// Fails if anything blocks the switch-over to the target cluster, and lists the reasons in the
    /// error.
    pub fn check(&self) -> Result<()> {
        let heading = if self.is_repeated { ALREADY_SWITCHED } else { NOT_SWITCHED };
        refuse_if_any(heading, self.blockers.clone())
    }
}

impl Mirror<'_> {
    /// Plans the switchover to the target cluster, without changing either cluster.
    pub async fn plan_switch(&mut self) -> Result<SwitchPlan> {
        self.read_topics().await?;
        self.list_offsets(RETRY_TIMEOUT).await;
        let end_offsets =
            self.partitions.iter().map(|(name, it)| (name.clone(), it.source.end)).collect();
        let mut plan = SwitchPlan { end_offsets, ..SwitchPlan::default() };

        self.clusters.runtime.sleep(QUIET_TIME).await;
        self.list_offsets(RETRY_TIMEOUT).await;
        let groups = self.read_groups().await?;

        plan.blockers = self.blockers(&plan, &groups);
        plan.topics = self
            .topics
            .iter()
            .filter(|(_, it)| !it.is_promoted)
            .map(|(name, _)| name.clone())
            .collect();
        plan.is_repeated = plan.topics.is_empty() && !self.topics.is_empty();
        plan.groups = groups.iter().map(|it| it.group.id.clone()).collect();
        let status = self.status();
        plan.lag = status.lag;
        plan.notes = status.notes;
        plan.notes.extend(self.transactions_note().await);

        for group in &groups {
            if let Some((name, _)) = self.share_backlog(group).first() {
                let id = &group.group.id;
                let logs = self.clusters.logs(name, &self.topics[&name.topic]);
                for (cluster, log) in ["source", "target"].into_iter().zip(logs) {
                    if !share_state::is_allowed(id, log).await? {
                        plan.omits_share_state = true;
                        plan.notes.insert(format!(
                            "Share group {id} has a backlog, so it may repeat records that it has \
                             acknowledged. To avoid that, let it reach lag 0, or give the user \
                             CLUSTER_ACTION in the {cluster}."
                        ));
                    }
                }
            }

            let topics =
                Vec::from_iter(BTreeSet::from_iter(group.ahead().map(|name| name.topic.as_str())));
            if !topics.is_empty() {
                plan.notes.insert(format!(
                    "Group {} is ahead in the target in {}, and is moved back. To keep its \
                     offsets, add it to --set groups.exclude.",
                    group.group.id,
                    topics.join(", ")
                ));
            }
        }

        let (acls, wider_allows) = self.plan_cluster_state(&mut plan, &groups).await;
        let change = self.plan_change(&groups, acls, wider_allows).await?;
        plan.notes.extend(change.notes);
        plan.blockers.extend(change.blockers);
        plan.acls = change.new_acls.iter().map(ToString::to_string).collect();
        plan.new_acls = change.new_acls;
        Ok(plan)
    }

    /// The partitions in which a share group has unconsumed records in the source cluster, each
    /// with the group's start offset.
    fn share_backlog<'g>(&self, group: &'g MirroredGroup) -> Vec<(&'g TopicPartition, i64)> {
        let starts = group.source.offsets.iter().map(|(name, it)| (name, it.offset));
        starts
            .filter(|(name, start)| {
                group.group.is_share && *start < self.partitions[*name].source.end
            })
            .collect()
    }

    async fn switch_group(&self, plan: &SwitchPlan, group: &MirroredGroup) -> Result<()> {
        group.overwrite(&self.clusters.target).await?;
        if !plan.omits_share_state {
            for (name, start_offset) in self.share_backlog(group) {
                let id = &group.group.id;
                let [source, target] = self.clusters.logs(name, &self.topics[&name.topic]);
                let deliveries = share_state::read(id, source).await?;
                share_state::write(id, target, start_offset, &deliveries).await?;
            }
        }
        Ok(())
    }

    /// Reads the source's quotas and group settings into the plan, and returns the result of
    /// [`Self::select_acls`].
    async fn plan_cluster_state(
        &self,
        plan: &mut SwitchPlan,
        mirrored: &[MirroredGroup],
    ) -> (Vec<AclBinding>, Vec<AclBinding>) {
        let SwitchPlan { state, notes, groups, .. } = plan;
        let omissions = cluster_state::save(&self.clusters.source, state).await;
        notes.extend(omissions.into_iter().map(|it| it.message));
        notes.insert("Users, delegation tokens and broker settings are not copied.".to_owned());

        state.group_settings.retain(|id, _| {
            (self.options.has_group)(id) && (!self.options.is_partial || groups.contains(id))
        });

        let count = state.acls.len();
        let (acls, wider_allows) =
            self.select_acls(state.acls.drain(..).map(AclBinding::from).collect(), mirrored);
        if self.options.is_partial {
            let acls = things((count - acls.len()) as u64, "other ACL");
            let quotas = things(std::mem::take(&mut state.quotas).len() as u64, "quota");
            notes.insert(format!(
                "Not copied, because only some topics are selected: {acls} and {quotas}."
            ));
        }

        plan.quotas = state.quotas.len();
        (acls, wider_allows)
    }

    fn blockers(&self, plan: &SwitchPlan, groups: &[MirroredGroup]) -> BTreeSet<String> {
        let status = self.status();
        let mut blockers = BTreeSet::from_iter(status.failures.into_iter().chain(status.outages));
        if status.topics == 0 {
            blockers.insert("No topic of the source matches.".to_owned());
        }

        for (name, mirrored) in
            self.partitions.iter().filter(|(name, _)| self.topics[&name.topic].failure.is_none())
        {
            if plan.end_offsets.get(name) != Some(&mirrored.source.end) {
                blockers.insert(format!(
                    "Topic {} still changes in the source. Stop its producers.",
                    name.topic
                ));
            } else if mirrored.stable_offset < mirrored.source.end {
                blockers.insert(format!(
                    "{name} has an open transaction at offset {} in the source.",
                    mirrored.stable_offset
                ));
            }
        }

        for MirroredGroup { group, source, target } in groups {
            for (cluster, _) in
                [("source", source), ("target", target)].iter().filter(|(_, it)| it.has_members)
            {
                blockers.insert(has_members_in(cluster, group));
            }
        }
        blockers
    }

    /// Executes a planned cutover from the source cluster to the mirror. Returns messages about the
    /// changes that the target cluster rejected.
    pub async fn switch(
        &mut self,
        plan: &SwitchPlan,
        verifies_all: bool,
        observer: &mut dyn Observer,
    ) -> Result<Vec<String>> {
        plan.check()?;
        self.drain(plan.lag, observer).await?;
        let mut comparison = Comparison::default();
        for (name, mirrored) in &self.partitions {
            let topic = &self.topics[&name.topic];
            let was_promoted = topic.has_promotion_offsets();
            let is_doubtful =
                was_promoted || mirrored.checkpoint.is_none_or(|it| it.needs_verification);
            // Always compare the records of a mirror topic that was manually made writable, because
            // records produced to it since may occupy the offsets of source records that were never
            // mirrored.
            if (topic.is_promoted && !was_promoted)
                || (topic.is_copying() && (verifies_all || is_doubtful))
            {
                self.compare_records(name, &mut comparison).await;
            }
        }
        comparison.results.iter().for_each(|result| observer.say(result));
        refuse_if_any(NOT_SWITCHED, comparison.failures)?;

        self.list_offsets(RETRY_TIMEOUT).await;
        let groups = self.read_groups().await?;
        let short = self.partitions.iter().filter(|(_, it)| it.copy.end != it.source.end);
        let short = short.map(|(name, it)| {
            format!(
                "{name} ends at {} in the source and at {} in the target.",
                it.source.end, it.copy.end
            )
        });
        refuse_if_any(NOT_SWITCHED, self.blockers(plan, &groups).into_iter().chain(short))?;
        if let Some(schemas) = &mut self.schemas {
            schemas.merge(&self.clusters).await?;
            refuse_if_any(NOT_SWITCHED, schemas.failure.clone())?;
        }
        let mut omissions =
            Vec::from_iter(self.topics.values().flat_map(|it| &it.refused_settings).cloned());
        // Also report the notes that arose after the switch-over was planned. They concern target
        // topics that this run has created.
        omissions.extend(self.notes.difference(&plan.notes).cloned());
        let target = self.clusters.target.clone();
        omissions.extend(
            cluster_state::restore_group_settings(&target, &plan.state.group_settings, None)
                .await?,
        );
        for group in &groups {
            let failure = self.switch_group(plan, group).await.err();
            refuse_if_any(
                NOT_SWITCHED,
                failure.map(|error| format!("Group {}: {error}", group.group.id)),
            )?;
        }
        omissions.extend(self.protect().await?);
        self.promote().await?;

        self.read_topics().await?;
        self.list_offsets(RETRY_TIMEOUT).await;
        // Restore the quotas and then, last of all, the ACLs, because the restored ACLs may deny
        // this user the other steps.
        omissions.extend(cluster_state::restore_quotas(&target, &plan.state.quotas).await?);
        cluster_state::create_acls(&target, plan.new_acls.clone()).await?;
        refuse_if_any(
            "The topics are promoted, but the last check of the source failed.",
            self.blockers(plan, &[]),
        )?;
        Ok(omissions)
    }

    async fn drain(&mut self, lag: i64, observer: &mut dyn Observer) -> Result<()> {
        let runtime = self.clusters.runtime.clone();
        let mut deadline = runtime.now() + RETRY_TIMEOUT;
        // Clear the cached mirror checkpoints, because reloading them also checks the source
        // partitions for truncation.
        self.partitions.values_mut().for_each(|it| it.checkpoint = None);
        let status = self
            .run(|status| {
                observer.progress(
                    "offsets",
                    (lag - status.lag).max(0).cast_unsigned(),
                    lag.cast_unsigned(),
                );
                if status.outages.is_empty() {
                    deadline = runtime.now() + RETRY_TIMEOUT;
                }
                if status.is_settled || runtime.now() > deadline {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            })
            .await?;
        refuse_if_any(NOT_SWITCHED, status.failures.into_iter().chain(status.outages))
    }

    /// Gives the copies the deletion protection of their sources, and returns what was refused.
    async fn protect(&self) -> Result<Vec<String>> {
        let copies = self.topics.values().filter(|it| !it.is_promoted).map(|it| &it.saved);
        let protected = copies.filter(|it| crate::backup::settings::is_protected(&it.settings));

        match Vec::from_iter(protected.cloned()) {
            none if none.is_empty() => Ok(Vec::new()),
            topics => crate::backup::settings::restore(&self.clusters.target, &topics).await,
        }
    }

    async fn promote(&self) -> Result<()> {
        let Clusters { runtime, target, .. } = &self.clusters;
        let topics = self.topics.iter().filter(|(_, it)| !it.is_promoted).map(|(name, topic)| {
            let ends = (0..topic.partition_count as i32)
                .map(|index| self.partitions[&partition(name, index)].copy.end);
            (
                name.clone(),
                exact::origins(&topic.saved.settings)
                    .of_copy(topic.source_id, &Vec::from_iter(ends)),
            )
        });
        exact::promote(runtime, target, &Vec::from_iter(topics)).await?;
        self.delete_checkpoints().await
    }
}
