//! The Schema Registry's `GET /associations/…` endpoints, which list the associations between
//! subjects and resources.

use headwater_subjects::AssociationFilter;

use super::Reply;
use super::call::Call;

pub(super) async fn list(call: Call) -> Reply {
    let state = call.instance.store().await?.snapshot();
    let subject = call.scope();
    // The path segment `-` is a wildcard that matches any name.
    let named = |name| call.path(name).filter(|value| *value != "-");
    let filter = AssociationFilter {
        subject: call.path("subject").map(|_| &subject),
        resource_name: named("name"),
        resource_namespace: named("namespace"),
        resource_id: call.path("id"),
        resource_type: call.query("resourceType"),
        association_types: call.query_all("associationType").collect(),
        lifecycle: call.query("lifecycle"),
    };
    call.json(
        &call.page(
            call.listed(state.associations(&filter).collect(), |association| &association.subject)
                .await?,
        ),
    )
}
