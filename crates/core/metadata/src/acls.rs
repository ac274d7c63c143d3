//! ACLs, indexed by id and by resource pattern.

use std::ops::Bound;
use std::sync::Arc;

use headwater_base::Uuid;
use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType,
    ResourcePattern,
};
use imbl::OrdMap;

use crate::changes::{Changes, changed_keys};
use crate::error::ReplayError;
use crate::records::{AccessControlEntryRecord, MetadataRecord, RemoveAccessControlEntryRecord};

/// The ACLs of one resource pattern, by id.
type OfPattern = Arc<Vec<(Uuid, Arc<AclBinding>)>>;
/// The ACLs of one resource type and pattern type, by pattern name.
type ByName = OrdMap<String, OfPattern>;

/// All ACLs of the metadata image, indexed by id and by resource pattern.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AclsImage {
    by_id: OrdMap<Uuid, Arc<AclBinding>>,
    by_pattern: OrdMap<(AclResourceType, PatternType), ByName>,
}

impl AclsImage {
    /// All ACLs with their ids.
    pub fn iter(&self) -> impl Iterator<Item = (Uuid, &AclBinding)> {
        self.by_id.iter().map(|(id, acl)| (*id, &**acl))
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    /// How many ACLs there are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.by_id.len()
    }

    /// Whether an ACL has this id.
    #[must_use]
    pub fn has_id(&self, id: Uuid) -> bool {
        self.by_id.contains_key(&id)
    }

    /// Whether an identical ACL exists.
    #[must_use]
    pub fn contains(&self, acl: &AclBinding) -> bool {
        let ResourcePattern { resource_type, name, pattern_type } = &acl.pattern;
        self.literal_or_prefixed(*resource_type, *pattern_type, name).any(|it| it == acl)
    }

    /// The ACLs whose pattern has exactly this name.
    pub fn literal_or_prefixed(
        &self,
        resource_type: AclResourceType,
        pattern_type: PatternType,
        name: &str,
    ) -> impl Iterator<Item = &AclBinding> {
        let by_name = self.by_pattern.get(&(resource_type, pattern_type));
        acls(by_name.and_then(|by_name| by_name.get(name)))
    }

    /// The prefixed ACLs that match a name, longest prefix first.
    pub fn prefixes_of<'a: 'n, 'n>(
        &'a self,
        resource_type: AclResourceType,
        name: &'n str,
    ) -> impl Iterator<Item = &'a AclBinding> {
        let by_name = self.by_pattern.get(&(resource_type, PatternType::Prefixed));
        // Search the sorted ACL prefixes backwards; `bound` is the upper bound of those not yet
        // visited.
        let mut bound = Some(Bound::Included(name));
        let next = move || {
            loop {
                let until = bound?;
                let (pattern, found) =
                    by_name?.range::<_, str>((Bound::Unbounded, until)).next_back()?;
                if name.starts_with(pattern.as_str()) {
                    bound = Some(Bound::Excluded(pattern));
                    return Some(found);
                }
                // This ACL pattern does not match the resource name. Skip to their common prefix,
                // because any remaining match must be a prefix of both.
                bound = common_start(name, pattern).map(Bound::Included);
            }
        };
        std::iter::from_fn(next).flat_map(|found| acls(Some(found)))
    }

    /// Every ACL about a type of resource.
    pub fn of_type(&self, resource_type: AclResourceType) -> impl Iterator<Item = &AclBinding> {
        let range = (resource_type, PatternType::Unknown)..=(resource_type, PatternType::Prefixed);
        let patterns = self.by_pattern.range(range).flat_map(|(_, by_name)| by_name.values());
        patterns.flat_map(|found| acls(Some(found)))
    }

    pub(crate) fn add(&mut self, record: &AccessControlEntryRecord, changes: &mut Changes) {
        self.forget(record.id);
        let acl = Arc::new(binding(record));
        let by_name = self.by_pattern.entry(place(&acl)).or_default();
        let of_pattern = Arc::make_mut(by_name.entry(acl.pattern.name.clone()).or_default());
        let at = of_pattern.partition_point(|(id, _)| *id < record.id);
        of_pattern.insert(at, (record.id, Arc::clone(&acl)));
        self.by_id.insert(record.id, acl);
        changes.acls.insert(record.id);
    }

    pub(crate) fn remove(
        &mut self,
        record: &RemoveAccessControlEntryRecord,
        changes: &mut Changes,
    ) -> Result<(), ReplayError> {
        if !self.forget(record.id) {
            return Err(ReplayError::NoSuchAcl(record.id));
        }
        changes.acls.insert(record.id);
        Ok(())
    }

    /// Removes an ACL, and returns whether it existed.
    fn forget(&mut self, id: Uuid) -> bool {
        let Some(acl) = self.by_id.remove(&id) else { return false };
        let place = place(&acl);
        let Some(by_name) = self.by_pattern.get_mut(&place) else { return true };
        if let Some(of_pattern) = by_name.get_mut(&acl.pattern.name) {
            Arc::make_mut(of_pattern).retain(|(it, _)| *it != id);
            if of_pattern.is_empty() {
                by_name.remove(&acl.pattern.name);
            }
        }
        if by_name.is_empty() {
            self.by_pattern.remove(&place);
        }
        true
    }

    pub(crate) fn records(&self, out: &mut Vec<MetadataRecord>) {
        out.extend(self.iter().map(|(id, acl)| record(id, acl).into()));
    }

    pub(crate) fn compare(&self, base: &AclsImage, changes: &mut Changes) {
        changes.acls.extend(changed_keys(&base.by_id, &self.by_id));
    }
}

fn acls(of_pattern: Option<&OfPattern>) -> impl Iterator<Item = &AclBinding> {
    of_pattern.into_iter().flat_map(|it| it.iter().map(|(_, acl)| &**acl))
}

fn place(acl: &AclBinding) -> (AclResourceType, PatternType) {
    (acl.pattern.resource_type, acl.pattern.pattern_type)
}

/// The common prefix of two strings; `None` if it is empty.
fn common_start<'a>(name: &'a str, other: &str) -> Option<&'a str> {
    let same = name
        .chars()
        .zip(other.chars())
        .take_while(|(a, b)| a == b)
        .map(|(a, _)| a.len_utf8())
        .sum();
    name.get(..same).filter(|common| !common.is_empty())
}

fn binding(record: &AccessControlEntryRecord) -> AclBinding {
    AclBinding {
        pattern: ResourcePattern {
            resource_type: AclResourceType::of(record.resource_type),
            name: record.resource_name.clone(),
            pattern_type: PatternType::of(record.pattern_type),
        },
        entry: AccessControlEntry {
            principal: record.principal.clone(),
            host: record.host.clone(),
            operation: AclOperation::of(record.operation),
            permission_type: AclPermissionType::of(record.permission_type),
        },
    }
}

/// The record that adds an ACL.
#[must_use]
pub fn record(id: Uuid, acl: &AclBinding) -> AccessControlEntryRecord {
    AccessControlEntryRecord {
        id,
        resource_type: acl.pattern.resource_type.code(),
        resource_name: acl.pattern.name.clone(),
        pattern_type: acl.pattern.pattern_type.code(),
        principal: acl.entry.principal.clone(),
        host: acl.entry.host.clone(),
        operation: acl.entry.operation.code(),
        permission_type: acl.entry.permission_type.code(),
    }
}
