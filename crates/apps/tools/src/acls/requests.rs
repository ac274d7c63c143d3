//! Describes, creates and deletes ACLs through the admin client, and reports failures with the same
//! exceptions as `kafka-acls`.

use headwater_base::acl::{AclBinding, AclBindingFilter};
use headwater_client::admin::Each;
use headwater_client::{Admin, Error};

use crate::console::{Stop, Thrown};

fn failed(error: Error) -> Stop {
    Thrown::from(error).wrapped("java.util.concurrent.ExecutionException").into()
}

fn first_failure<K, T>(results: Result<Each<K, T>, Error>) -> Result<(), Stop> {
    results
        .and_then(|each| each.into_iter().try_for_each(|(_, result)| result.map(drop)))
        .map_err(failed)
}

/// The ACLs that match a filter.
pub(super) async fn describe(
    admin: &Admin,
    filter: &AclBindingFilter,
) -> Result<Vec<AclBinding>, Stop> {
    admin.describe_acls(filter).await.map_err(failed)
}

/// Adds ACLs.
pub(super) async fn create(admin: &Admin, acls: Vec<AclBinding>) -> Result<(), Stop> {
    first_failure(admin.create_acls(acls).await)
}

/// Removes the ACLs that match the filters.
pub(super) async fn delete(admin: &Admin, filters: Vec<AclBindingFilter>) -> Result<(), Stop> {
    first_failure(admin.delete_acls(filters).await)
}
