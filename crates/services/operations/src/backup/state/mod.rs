//! `headwater restore --only`: restores the group offsets, settings, quotas or ACLs of one run into
//! a cluster that still has its records.
//!
//! Each selected kind is compared with the cluster before anything is written, and only the
//! differences are written. So an interrupted command can be repeated.

mod acls;
mod comparison;
mod offsets;
mod quotas;
mod settings;

use std::path::Path;

use headwater_client::config::Properties;
use headwater_client::{Admin, Runtime};

use self::comparison::Comparison;
pub use self::comparison::{Difference, StateKind, StateOptions, StatePlan};
use super::cluster_state;
use super::restore::NOT_RESTORED;
use crate::error::Result;
use crate::planner::refuse_if_any;

/// Restores a backup's state without its records. `show` receives the plan before anything is
/// changed.
pub async fn restore_state(
    runtime: &Runtime,
    client: &Properties,
    root: &Path,
    options: &StateOptions,
    show: impl FnOnce(&StatePlan),
) -> Result<StatePlan> {
    let admin = Admin::from_properties(runtime, client)?;
    let (comparison, mut plan) = Comparison::open(runtime, &admin, root, options).await?;

    let (mut offsets, mut settings, mut quotas, mut acls) = Default::default();
    for kind in &options.kinds {
        match kind {
            StateKind::Offsets => offsets = comparison.offsets(&mut plan).await?,
            StateKind::Settings => settings = comparison.settings(&mut plan).await?,
            StateKind::Quotas => quotas = comparison.quotas(&mut plan).await?,
            StateKind::Acls => acls = comparison.acls(&mut plan).await?,
        }
    }

    show(&plan);
    refuse_if_any(NOT_RESTORED, std::mem::take(&mut plan.blockers))?;
    if options.execute {
        plan.omissions = comparison.set_offsets(offsets).await?;
        settings::apply(&admin, settings).await?;
        quotas::apply(&admin, quotas).await?;
        // The ACLs are last, because they may deny this user the other steps.
        cluster_state::create_acls(&admin, acls).await?;
        plan.executed = true;
    }

    admin.close();
    Ok(plan)
}
