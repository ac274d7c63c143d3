//! Parses ACLs in test scripts, written as `TYPE PATTERN NAME PRINCIPAL HOST OPERATION PERMISSION`.
//! In a filter, `any` matches every value of a field.

use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclOperation, AclPermissionType,
    AclResourceType, PatternType, ResourcePattern,
};
use headwater_controller::{ApiError, CreateAcls, Decision, DeleteAcls};

use crate::world::World;

/// The enum variant with this name, or `UNKNOWN`.
macro_rules! word {
    ($type:ident, $text:expr) => {
        $type::ALL.iter().copied().find(|it| it.name() == $text).unwrap_or($type::Unknown)
    };
}

fn acl(words: &[String]) -> AclBinding {
    AclBinding {
        pattern: ResourcePattern {
            resource_type: word!(AclResourceType, words[0]),
            pattern_type: word!(PatternType, words[1]),
            name: words[2].clone(),
        },
        entry: AccessControlEntry {
            principal: words[3].clone(),
            host: words[4].clone(),
            operation: word!(AclOperation, words[5]),
            permission_type: word!(AclPermissionType, words[6]),
        },
    }
}

fn filter(words: &[String]) -> AclBindingFilter {
    let text = |word: &String| (word != "any").then(|| word.clone());
    AclBindingFilter {
        resource_type: word!(AclResourceType, words[0]),
        pattern_type: word!(PatternType, words[1]),
        name: text(&words[2]),
        principal: text(&words[3]),
        host: text(&words[4]),
        operation: word!(AclOperation, words[5]),
        permission_type: word!(AclPermissionType, words[6]),
    }
}

fn refused(error: &ApiError) -> String {
    error.to_string()
}

/// Runs the script command `create-acls`, which has one ACL per line.
pub fn create(world: &mut World, command: &[Vec<String>]) -> Decision<Vec<String>> {
    let acls = command[1..].iter().map(|words| acl(words)).collect();
    let line = |result: Result<(), ApiError>| {
        result.map_or_else(|error| refused(&error), |()| "created".to_owned())
    };
    world.run(CreateAcls(acls)).map(|results| results.into_iter().map(line).collect())
}

/// Runs the script command `delete-acls`, which has one filter per line.
pub fn delete(world: &mut World, command: &[Vec<String>]) -> Decision<Vec<String>> {
    let filters = command[1..].iter().map(|words| filter(words)).collect();
    let line = |result: Result<Vec<AclBinding>, ApiError>| match result {
        Ok(acls) => {
            let names = acls.iter().map(|acl| format!(" {}", acl.pattern.name));
            format!("deleted {}:{}", acls.len(), names.collect::<String>())
        }
        Err(error) => refused(&error),
    };
    world.run(DeleteAcls(filters)).map(|results| results.into_iter().map(line).collect())
}
