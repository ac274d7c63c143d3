//! GRANT and REVOKE, which create and delete ACLs with their user's own credentials.

use std::time::Duration;

use headwater_client::admin::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclPermissionType, AclResourceType,
    PatternType, ResourcePattern,
};
use headwater_host::{AclOperation, Resource};
use headwater_sql::ast::{Create, Grant, GrantTarget, Name, ObjectStatement, Statement};
use headwater_sql::{Host as _, PersistentQuery, Position, TOPICS_SCHEMA};
use tokio::time::Instant;

use super::Execution;
use super::identities::{depends_on, granted, is_fed_by};
use crate::catalog::State;
use crate::catalog::owners::acls::decides;
use crate::catalog::owners::grants::grant_filter;
use crate::catalog::owners::rights::{matching_acls, topic_acls};
use crate::failure::{Failure, Result};
use crate::ksql::entity::Entity;
use crate::ksql::{CommandStatus, SUCCESS};
use crate::persistent::catch_up::pause;
use crate::server::access::resource_of;

/// How long a statement waits until the brokers show its change.
const PROPAGATION_WAIT: Duration = Duration::from_secs(5);

fn binding((resource, principal): &(&str, &String)) -> AclBinding {
    AclBinding {
        pattern: ResourcePattern {
            resource_type: AclResourceType::Topic,
            name: (*resource).to_owned(),
            pattern_type: PatternType::Literal,
        },
        entry: AccessControlEntry {
            principal: (*principal).clone(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission_type: AclPermissionType::Allow,
        },
    }
}

/// Whether a relation can show a topic that neither its owner may read nor an administrator has
/// chosen. A grant on a whole schema must not open that topic unnoticed.
fn is_declared_by_user(state: &State, key: &str) -> bool {
    let catalog = &state.catalog;
    let inputs = catalog.plain_view(key).into_iter().flat_map(|view| &view.inputs);
    inputs.map(String::as_str).chain([key]).any(|key| {
        let is_of_user = state.owners.sources.get(key).is_some_and(|it| it.may_hide.is_some());
        is_of_user && catalog.collection(key).is_none_or(|source| !source.is_view)
    })
}

impl Execution<'_> {
    /// Authorizes the statement, and finds its relations.
    async fn relations_of<'s>(&self, state: &'s State, grant: &Grant) -> Result<Vec<&'s str>> {
        let context = &self.call.server.context;
        self.call.require_writable()?;
        self.call.caller.require(AclOperation::Alter, Resource::Cluster).await?;
        if !context.authenticates() || matching_acls(context, grant_filter(None)).await?.is_none() {
            return Err(Failure::statement(format!(
                "{} needs a server with users and an authorizer, whose ACLs the services may read. \
                 See `headwater start --secure`.",
                grant.verb()
            )));
        }

        match &grant.target {
            GrantTarget::Relations(names) => self.named_relations(state, names, grant).await,
            GrantTarget::Schemas(names) => self.relations_in(state, names, grant).await,
            GrantTarget::Entrance => Ok(Vec::new()),
        }
    }

    /// The statement that a transaction runs after its commit. It names the relations that `grant`
    /// means at its own place in the transaction.
    pub(super) async fn deferred_grant(&self, state: &State, grant: &Grant) -> Result<Grant> {
        let position = Position { line: 1, column: 1, length: 1 };
        let name = |key: &str| Name { text: key.to_owned(), position };
        let names = self.relations_of(state, grant).await?.into_iter().map(name).collect();
        Ok(Grant { target: GrantTarget::Relations(names), ..grant.clone() })
    }

    pub(super) async fn grant(&self, state: &State, grant: &Grant) -> Result<Entity> {
        let relations = self.relations_of(state, grant).await?;
        if !grant.is_revocation {
            self.pin_tables(state, &relations).await?;
        }
        let resources = relations.iter().filter_map(|key| resource_of(state, key));
        let pairs = resources.flat_map(|it| grant.principals.iter().map(move |to| (it, to)));
        self.change_acls(&Vec::from_iter(pairs), grant.is_revocation).await?;
        if grant.is_revocation {
            self.warn_of_remaining_rights(state, &relations, &grant.principals).await?;
        }

        let names =
            Vec::from_iter(relations.iter().map(|key| state.catalog.shown_name(key))).join(", ");
        let principals = grant.principals.join(", ");
        let message = match grant.is_revocation {
            _ if grant.target == GrantTarget::Entrance => "Every user has this right".to_owned(),
            _ if relations.is_empty() => "No right has changed".to_owned(),
            true => format!("Revoked SELECT on {names} from {principals}"),
            false => format!("Granted SELECT on {names} to {principals}"),
        };
        Ok(Entity::CurrentStatus {
            command_id: format!("{}/select/execute", grant.verb().to_lowercase()),
            command_status: CommandStatus { message, query_id: None, status: SUCCESS },
            command_sequence_number: state.sequence().saturating_sub(1),
        })
    }

    async fn named_relations<'s>(
        &self,
        state: &'s State,
        names: &[Name],
        grant: &Grant,
    ) -> Result<Vec<&'s str>> {
        let mut relations = Vec::new();
        for name in names {
            let key = match state.catalog.plain_view(&name.text) {
                Some(view) => &view.key,
                None => &state.catalog.require(&name.text)?.name,
            };
            if !grant.is_revocation {
                self.require_reading(state, key).await?;
            }
            relations.push(key.as_str());
        }
        Ok(relations)
    }

    /// A user can pass on only what the ACLs of the topics let that user read.
    async fn require_reading(&self, state: &State, key: &str) -> Result<()> {
        for source in state.catalog.collections_behind(key) {
            self.call.require(AclOperation::Read, &source.topic).await?;
        }
        Ok(())
    }

    /// Checks the replacement of a view. It keeps its grants and those of its readers, which then open
    /// its new inputs.
    pub(super) async fn extend_grants(&self, state: &State) -> Result<()> {
        let replaced = match self.statement {
            Statement::Create(Create { name, or_replace: true, .. }) => &name.text,
            Statement::Object(object)
                if let ObjectStatement::CreateView { view, or_replace: true, .. } = &**object =>
            {
                &view.text
            }
            _ => return Ok(()),
        };
        if !state.catalog.has_relation(replaced) {
            return Ok(());
        }

        let grants = self.call.grants(Duration::ZERO).await?;
        if !granted(state, &grants).into_iter().any(|(key, _)| depends_on(state, key, replaced)) {
            return Ok(());
        }

        let mut inputs = Vec::from_iter(self.statement.relations().into_iter().map(|it| &*it.text));
        inputs.retain(|key| key != replaced);
        for key in &inputs {
            self.require_reading(state, key).await?;
        }
        self.pin_tables_as_services(state, &inputs).await
    }

    /// Pins the inputs of a query that writes into a topic whose records a grant opens already.
    pub(super) async fn pin_inputs(&self, state: &State, query: &PersistentQuery) -> Result<()> {
        let Some(topic) = query.plan.sink.as_ref().map(|sink| &sink.topic) else { return Ok(()) };
        if !state.catalog.collections().any(|it| it.topic == *topic) {
            return Ok(());
        }

        let grants = self.call.grants(Duration::ZERO).await?;
        if !granted(state, &grants).into_iter().any(|(key, _)| is_fed_by(state, key, topic)) {
            return Ok(());
        }
        let inputs = Vec::from_iter(query.plan.sources().into_iter().map(|it| it.name.as_str()));
        self.pin_tables_as_services(state, &inputs).await
    }

    async fn relations_in<'s>(
        &self,
        state: &'s State,
        schemas: &[String],
        grant: &Grant,
    ) -> Result<Vec<&'s str>> {
        let mut relations = Vec::new();
        for schema in schemas {
            if schema == TOPICS_SCHEMA {
                let message = "The rights on topics are ACLs: see `headwater acls`.";
                return Err(Failure::statement(message));
            }

            let (catalog, before) = (&state.catalog, relations.len());
            let keys = state.owners.sources.keys().map(String::as_str);
            relations.extend(keys.filter(|key| {
                catalog.relation_name(key).is_some_and(|name| name.schema == *schema)
            }));
            if relations.len() == before {
                self.host.warn(format!("The schema {schema} has no relations."));
            }
        }
        if grant.is_revocation {
            return Ok(relations);
        }

        for key in relations.extract_if(.., |key| is_declared_by_user(state, key)) {
            let topic = state.catalog.collection(key).map(|it| format!("topic {}", it.topic));
            self.host.warn(format!(
                "{key} is left out, because a user without ALTER on the cluster has chosen its {}. \
                 Name it in a GRANT of its own.",
                topic.as_deref().unwrap_or("inputs")
            ));
        }
        for key in &relations {
            self.require_reading(state, key).await?;
        }
        Ok(relations)
    }

    /// Creates or deletes the ACL of each resource and principal.
    async fn change_acls(&self, pairs: &[(&str, &String)], deletes: bool) -> Result<()> {
        if pairs.is_empty() {
            return Ok(());
        }

        let admin = self.call.caller.clients().admin()?;
        if deletes {
            let filters = Vec::from_iter(pairs.iter().map(|(resource, principal)| {
                let principal = Some((*principal).clone());
                AclBindingFilter { principal, ..grant_filter(Some(resource)) }
            }));
            for (_, acls) in admin.run(async move |it| it.delete_acls(filters).await).await?? {
                acls?.into_iter().try_for_each(|(_, outcome)| outcome)?;
            }
        } else {
            let acls = Vec::from_iter(pairs.iter().map(binding));
            let outcomes = admin.run(async move |it| it.create_acls(acls).await).await??;
            outcomes.into_iter().try_for_each(|(_, outcome)| outcome)?;
        }

        // A broker applies the change a moment after the controller.
        let began = Instant::now();
        loop {
            let grants = self.call.grants(Duration::ZERO).await?;
            let is_applied = pairs.iter().all(|(resource, principal)| {
                grants.principals(resource).any(|it| it == *principal) != deletes
            });
            if is_applied || began.elapsed() > PROPAGATION_WAIT {
                return Ok(());
            }
            pause(began).await;
        }
    }

    /// REVOKE deletes no ACL on a topic, because other programs may depend on it.
    async fn warn_of_remaining_rights(
        &self,
        state: &State,
        keys: &[&str],
        principals: &[String],
    ) -> Result<()> {
        let relations = Vec::from_iter(keys.iter().filter_map(|key| state.catalog.collection(key)));
        let allows = topic_acls(&self.call.server.context, AclPermissionType::Allow).await?;
        for acl in allows.iter().flatten().filter(|acl| principals.contains(&acl.entry.principal)) {
            for source in relations.iter().filter(|it| decides(acl, AclOperation::Read, &it.topic))
            {
                self.host.warn(format!(
                    "{} can still read {}, because an ACL allows READ on its topic {}.",
                    acl.entry.principal, source.name, source.topic
                ));
            }
        }
        Ok(())
    }
}
