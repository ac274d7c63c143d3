//! Confluent's election protocol: a classic group of type `sr`, in which the eligible member with
//! the smallest URL is the leader.

use serde::{Deserialize, Serialize};

pub(crate) const PROTOCOL_TYPE: &str = "sr";
pub(crate) const PROTOCOL: &str = "v0";
const VERSION: u8 = 1;
const DUPLICATE_URLS: u8 = 1;

/// A registry instance's address and leader eligibility, sent as its member metadata in the leader
/// election group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    host: String,
    port: u16,
    #[serde(rename = "master_eligibility")]
    pub is_eligible: bool,
    #[serde(default = "http")]
    scheme: String,
    #[serde(default)]
    version: u8,
    /// A leader flag in the member's metadata, which only Confluent's optional sticky leader
    /// election reads.
    #[serde(default)]
    leader: bool,
}

fn http() -> String {
    "http".to_owned()
}

impl Identity {
    pub(crate) fn new(scheme: &str, host: &str, port: u16, is_eligible: bool) -> Self {
        Self {
            host: host.to_owned(),
            port,
            is_eligible,
            scheme: scheme.to_owned(),
            version: VERSION,
            leader: false,
        }
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        serde_json::from_slice(bytes).ok()
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("a struct of strings and numbers")
    }

    pub(crate) fn url(&self) -> String {
        let Self { scheme, host, port, .. } = self;
        let is_ipv6 = host.contains(':') && !host.starts_with('[');
        if is_ipv6 {
            format!("{scheme}://[{host}]:{port}")
        } else {
            format!("{scheme}://{host}:{port}")
        }
    }
}

/// The election result, which every group member receives as its assignment.
#[derive(Serialize, Deserialize)]
struct Assignment {
    error: u8,
    master: Option<String>,
    master_identity: Option<Identity>,
    #[serde(default)]
    version: u8,
}

/// The registry instance that writes to the schemas topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Leader {
    This,
    /// The leader is the instance at this URL.
    Other(String),
    /// An election is in progress.
    Electing,
    /// The election failed or has stopped. Holds the reason.
    Unknown(String),
}

/// Elects the registry leader from the group's member ids and metadata, and encodes the result as
/// the group assignment.
pub(crate) fn assign<'a>(members: impl Iterator<Item = (&'a str, &'a [u8])>) -> Vec<u8> {
    let mut members: Vec<_> =
        members.filter_map(|(id, metadata)| Some((id, Identity::decode(metadata)?))).collect();
    members.sort_by_cached_key(|(_, identity)| identity.url());
    let has_duplicates = members.windows(2).any(|pair| pair[0].1.url() == pair[1].1.url());
    let leader = members.into_iter().find(|(_, identity)| identity.is_eligible);
    let (master, master_identity) = leader.map(|(id, identity)| (id.to_owned(), identity)).unzip();
    let assignment = Assignment {
        error: if has_duplicates { DUPLICATE_URLS } else { 0 },
        master,
        master_identity,
        version: VERSION,
    };
    serde_json::to_vec(&assignment).expect("a struct of strings and numbers")
}

/// Determines the leader from the group assignment that this member received.
pub(crate) fn leader(assignment: &[u8], member_id: &str) -> Leader {
    let reason = match serde_json::from_slice(assignment) {
        Ok(Assignment { error: 0, master: Some(id), .. }) if id == member_id => {
            return Leader::This;
        }
        Ok(Assignment { error: 0, master_identity: Some(identity), .. }) => {
            return Leader::Other(identity.url());
        }
        Ok(Assignment { error: 0, .. }) => "no instance is eligible (leader.eligibility)",
        Ok(Assignment { error: DUPLICATE_URLS, .. }) => {
            "two instances advertise the same address (headwater.services.advertised.listener)"
        }
        Ok(_) | Err(_) => "the group's assignment is not understood",
    };
    Leader::Unknown(reason.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn elected(members: &[(u16, bool)], own: usize) -> Leader {
        let encode = |(index, &(port, is_eligible))| {
            (format!("m{index}"), Identity::new("http", "h", port, is_eligible).encode())
        };
        let members: Vec<_> = members.iter().enumerate().map(encode).collect();
        leader(
            &assign(members.iter().map(|(id, metadata)| (id.as_str(), &metadata[..]))),
            &format!("m{own}"),
        )
    }

    #[test]
    fn the_eligible_member_with_the_smallest_url_as_a_string_leads() {
        assert_eq!(elected(&[(9021, true), (10021, true)], 1), Leader::This);
        assert_eq!(
            elected(&[(9021, true), (10021, false)], 1),
            Leader::Other("http://h:9021".to_owned())
        );
        assert!(matches!(
            elected(&[(1, false)], 0), Leader::Unknown(reason) if reason.contains("eligible")
        ));
        assert!(matches!(
            elected(&[(1, true), (1, true)], 0),
            Leader::Unknown(reason) if reason.contains("same address")
        ));
    }

    #[test]
    fn metadata_and_assignments_are_confluents() {
        let identity = r#"{"host":"h","port":8081,"master_eligibility":true,"scheme":"http","version":1,"leader":false}"#;
        assert_eq!(Identity::new("http", "h", 8081, true).encode(), identity.as_bytes());
        let assignment =
            format!(r#"{{"error":0,"master":"m","master_identity":{identity},"version":1}}"#);
        assert_eq!(assign([("m", identity.as_bytes())].into_iter()), assignment.as_bytes());
    }
}
