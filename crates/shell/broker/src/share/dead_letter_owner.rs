//! The client that has configured a share group's dead letters. The group may read further topics
//! later, and the client may lose a right, so its rights are checked before each write.

use headwater_base::{AclOperation, Principal, Resource};
use headwater_security::acl::{Client, Groups};

use crate::authorizer::Authorizer;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeadLetterOwner {
    pub(crate) principal: Principal,
    pub(crate) host: String,
    pub(crate) groups: Groups,
}

impl DeadLetterOwner {
    /// The stored form: the principal, the host and the groups, separated by semicolons.
    pub(crate) fn encode(&self) -> String {
        let groups = self.groups.iter().map(Principal::to_string);
        let fields = [self.principal.to_string(), self.host.clone()].into_iter().chain(groups);
        Vec::from_iter(fields.map(|it| it.replace('%', "%25").replace(';', "%3B"))).join(";")
    }

    pub(super) fn decode(text: &str) -> Option<Self> {
        let mut fields = text.split(';').map(|it| it.replace("%3B", ";").replace("%25", "%"));
        Some(Self {
            principal: Principal::parse(&fields.next()?)?,
            host: fields.next()?,
            groups: fields.map(|it| Principal::parse(&it)).collect::<Option<_>>()?,
        })
    }

    /// Whether copies in `destination` would show the owner records that it may not read. They do
    /// not for an owner who has lost all rights, so an employee's departure stops no queue.
    pub(super) fn gains_access(
        &self,
        authorizer: &Authorizer,
        source: &str,
        destination: &str,
    ) -> bool {
        let authorizer = authorizer.with_groups(self.groups.clone());
        let client = Client { principal: &self.principal, host: &self.host };
        let may_read = |topic: &str| {
            authorizer.allows(client, AclOperation::Read, Resource::Topic(topic), false)
        };

        may_read(destination) && !may_read(source)
    }
}

#[cfg(test)]
mod tests {
    use headwater_security::acl::group;

    use super::*;

    #[test]
    fn the_stored_form_stays_readable() {
        let stored = "User:a%3Bb%253B;10.0.0.1;Group:lab;Group:med";
        let owner = DeadLetterOwner {
            principal: Principal::user("a;b%3B".to_owned()),
            host: "10.0.0.1".to_owned(),
            groups: ["lab", "med"].map(group).into(),
        };

        assert_eq!(owner.encode(), stored);
        assert_eq!(DeadLetterOwner::decode(stored), Some(owner));
    }
}
