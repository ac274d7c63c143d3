//! The list through which the services make their principal known.
//!
//! A node cannot know the principal of services that run elsewhere, or that have a certificate, a
//! ticket or a token. Until the list is complete, it takes every client that may read and write
//! their topics for them. So an entry grants nothing, and the list only excludes the others.

use headwater_base::Principal;
use headwater_base::config::protection::{REGISTRATION_COMPLETE, SERVICE_REGISTRATIONS};
use headwater_metadata::{ConfigResource, ConfigsImage};

use super::Identity;

/// A value of [`SERVICE_REGISTRATIONS`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Registrations<'a>(pub &'a str);

impl<'a> Registrations<'a> {
    /// The cluster's value, if it has one.
    #[must_use]
    pub fn stored_in(configs: &'a ConfigsImage) -> Option<Self> {
        configs.value(&ConfigResource::cluster(), SERVICE_REGISTRATIONS).map(Self)
    }

    /// The entry for a principal. That of a certificate has commas, which separate entries.
    #[must_use]
    pub fn entry(principal: &Principal) -> String {
        principal.to_string().replace('%', "%25").replace(',', "%2C")
    }

    /// Whether the list excludes the principals that it lacks.
    #[must_use]
    pub fn are_complete(self) -> bool {
        self.entries().any(|entry| entry == REGISTRATION_COMPLETE)
    }

    /// Whether the client can be the services.
    #[must_use]
    pub fn admit(self, client: impl Identity) -> bool {
        let principal =
            |entry: &str| Principal::parse(&entry.replace("%2C", ",").replace("%25", "%"));
        !self.are_complete() || self.entries().filter_map(principal).any(|it| client.is(&it))
    }

    fn entries(self) -> impl Iterator<Item = &'a str> {
        self.0.split(',').map(str::trim)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::acl::Client;

    #[test]
    fn a_name_cannot_add_other_entries() {
        let admits = |list: &str, name: &str| {
            let principal = Principal::user(name.to_owned());
            Registrations(list).admit(Client { principal: &principal, host: "10.0.0.1" })
        };

        for name in ["CN=connect,OU=data", "a,User:ann,complete", "a%2CUser:ann", "100%25"] {
            let entry = Registrations::entry(&Principal::user(name.to_owned()));
            assert!(!Registrations(&entry).are_complete(), "{name}");

            let list = format!("{entry},complete");
            assert_eq!([name, "ann"].map(|it| admits(&list, it)), [true, false], "{name}");
        }
    }
}
