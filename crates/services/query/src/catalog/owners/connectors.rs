//! Applies the ACLs to the owners of sources and sinks, whose connectors run as the services'
//! principal.
//!
//! A DENY pauses a sink like a query. For a source it is only reported, because a paused source
//! makes its database retain the log. The same holds for a sink of an earlier release.

use std::collections::BTreeMap;

use headwater_client::admin::AclPermissionType;
use headwater_host::platform::{Problem, ProblemKind, SubjectKind};
use headwater_host::{AclOperation, Caller, Context};
use headwater_sql::SourceOrSink;

use super::Owner;
use super::acls::{Needs, owned_connectors};
use super::rights::{Grants, topic_acls};
use crate::catalog::State;
use crate::failure::Result;

/// Describes the caller as the owner of a source, or of a sink that reads the topic `input`.
///
/// Every such caller has ALTER on the cluster, and so may be a super user. One to whom an ACL gives
/// READ is taken to depend on it.
pub(crate) async fn describe(
    context: &Context,
    caller: &Caller,
    input: Option<&str>,
) -> Result<Option<Owner>> {
    let Some(mut owner) = Owner::of(caller).await? else { return Ok(None) };

    if let Some(topic) = input
        && let Some(allows) = topic_acls(context, AclPermissionType::Allow).await?
    {
        let needs = Needs::new(caller.name(), &owner, vec![(AclOperation::Read, topic)]);
        owner.had_allow = needs.missing_rights(&allows).is_empty();
    }
    Ok(Some(owner))
}

/// What is wrong with the owners of sources and sinks. `pause_errors` has the sinks for which
/// Connect could not be asked.
pub(crate) async fn problems<'a>(
    context: &Context,
    state: &'a State,
    pause_errors: &BTreeMap<String, String>,
) -> Result<Vec<(&'a SourceOrSink, Problem)>> {
    let mut problems = Vec::new();
    let mut grants = None;

    for owned in owned_connectors(state).filter(|_| context.authenticates()) {
        let managed @ SourceOrSink { kind, name, .. } = owned.connector;
        let mut report = |problem_kind, predicate, text: String| {
            let detail = format!(
                "{text} A user with ALTER on the cluster can take it over with ALTER {} {name} \
                 ADOPT.",
                kind.keyword()
            );
            let subject = SubjectKind::Connector.named(&managed.connector_name());
            problems.push((managed, Problem::new(problem_kind, &subject, predicate, &detail)));
        };

        if let Some(denial) = state.denied_connectors.get(name) {
            let effect = match pause_errors.get(name) {
                _ if !owned.can_be_paused => format!("The {kind} keeps running."),
                Some(error) => format!("The sink could not be paused. {error}"),
                None => "The sink is paused until that ACL is deleted.".to_owned(),
            };
            let text = format!("{denial} {effect}");
            report(ProblemKind::ConnectorDenied, "has an owner who is denied", text);
        } else if owned.needs.can_be_lost() {
            if grants.is_none() {
                grants = Some(Grants::read(context).await?);
            }
            if let Some(loss) = grants.as_ref().and_then(|grants| grants.loss(&owned.needs)) {
                let predicate = "has an owner who could no longer create it";
                let text = format!("{loss} The {kind} keeps running.");
                report(ProblemKind::ConnectorOwnerRemoved, predicate, text);
            }
        }
    }
    Ok(problems)
}
