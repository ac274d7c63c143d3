//! Compares and restores client quotas. None is deleted, because a run does not record whether its
//! user could read them.

use std::collections::BTreeMap;

use headwater_client::Admin;

use super::comparison::{Comparison, StateKind, StatePlan};
use crate::backup::cluster_state;
use crate::backup::manifest::Quota;
use crate::error::Result;
use crate::planner::refuse_if_any;

impl Comparison<'_> {
    /// Returns the quotas to set.
    pub(super) async fn quotas(&self, plan: &mut StatePlan) -> Result<Vec<Quota>> {
        let present = cluster_state::quotas(self.admin).await?.into_iter();
        let mut present = BTreeMap::from_iter(present.map(|it| (it.entity, it.values)));

        let mut changes = Vec::new();
        for Quota { entity, values } in &self.cluster.quotas {
            let mut changed = BTreeMap::new();
            for (name, &value) in values {
                let current = present.get_mut(entity).and_then(|it| it.remove(name));
                if current != Some(value) {
                    plan.add(StateKind::Quotas, subject(entity, name), current, Some(value));
                    changed.insert(name.clone(), value);
                }
            }
            if !changed.is_empty() {
                changes.push(Quota { entity: entity.clone(), values: changed });
            }
        }

        for (entity, values) in &present {
            plan.notes.extend(values.iter().map(|(name, value)| {
                format!("{} is not in the backup, and stays at {value}.", subject(entity, name))
            }));
        }
        Ok(changes)
    }
}

fn subject(entity: &BTreeMap<String, Option<String>>, quota: &str) -> String {
    let parts = entity
        .iter()
        .map(|(kind, name)| format!("{kind} {}", name.as_deref().unwrap_or("<default>")));
    format!("Quota {quota} of {}", Vec::from_iter(parts).join(" and "))
}

pub(super) async fn apply(admin: &Admin, quotas: Vec<Quota>) -> Result<()> {
    refuse_if_any(
        "The restore is incomplete.",
        cluster_state::restore_quotas(admin, &quotas).await?,
    )
}
