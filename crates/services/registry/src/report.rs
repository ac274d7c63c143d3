//! Builds the registry's status report for the `/platform` endpoint from local state, without
//! network requests.

use std::sync::Arc;

use axum::http::Uri;
use headwater_host::platform::{Owned, Problem, ServiceReport, SubjectKind};

use crate::instance::Instance;
use crate::machine::Leader;

pub(crate) async fn collect(instance: Arc<Instance>) -> ServiceReport {
    let owner = SubjectKind::Service.named("registry");
    let owned = |setting| {
        Vec::from_iter(
            instance.context.settings().text(setting).map(|name| Owned::exact(name, &owner)),
        )
    };
    let mut report = ServiceReport {
        topics: owned("kafkastore.topic"),
        groups: owned("schema.registry.group.id"),
        ..ServiceReport::default()
    };
    match instance.leader.get().map(|leader| leader.borrow().clone()) {
        Some(Leader::Other(url)) => {
            report
                .instances
                .extend(Uri::try_from(url).ok().and_then(|url| Some(url.authority()?.to_string())));
        }
        Some(Leader::Unknown(reason)) => {
            let detail = format!("Schemas cannot be registered: {reason}");
            report.problems.push(Problem::of_service(&owner.name, "has no leader", &detail));
        }
        _ => {}
    }
    report
}
