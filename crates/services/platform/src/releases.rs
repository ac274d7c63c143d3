//! What SQL servers and Connect workers announce of their releases, and the rule that decides from
//! it what may be stored (decision 163).

use std::fmt;

use serde::{Deserialize, Serialize};

/// The oldest release whose processes may run beside this one.
const OLDEST_SUPPORTED: [u32; 3] = [0, 5, 0];

/// A release of the services, with the levels of its stored formats.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Release {
    pub name: &'static str,
    /// It reads every stored format up to this level.
    pub format_level: u32,
    /// The level that the oldest supported release reads, so that it can always be written.
    pub common_level: u32,
}

impl Release {
    pub const CURRENT: Release =
        Release { name: env!("CARGO_PKG_VERSION"), format_level: 5, common_level: 4 };

    /// The client id with which a process joins its group. Unlike a member's metadata, the brokers
    /// also report that during a rebalance.
    #[must_use]
    pub fn announcement(&self, role: Role, address: &str) -> String {
        let Release { name, format_level, .. } = self;
        let client = match role {
            Role::SqlServer => "headwater-sql",
            Role::ConnectWorker => "headwater-connect",
        };
        format!("{client};release={name};formats={format_level};address={address}")
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    SqlServer,
    ConnectWorker,
}

/// A running SQL server or Connect worker of Headwater. Java workers are no peers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Peer {
    pub role: Role,
    pub address: String,
    pub support: Support,
}

/// What is known of the formats that a peer reads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Support {
    Announced {
        release: String,
        format_level: u32,
    },
    /// It announces nothing, so it reads at most the common level. It has a release if it has
    /// named one over HTTP.
    Silent {
        release: Option<String>,
    },
    /// The peer stands for all those that could not be listed.
    Unlisted {
        reason: String,
    },
}

impl Peer {
    /// Reads a [`Release::announcement`]. A later release may add fields to it.
    #[must_use]
    pub fn announced(role: Role, client_id: &str) -> Option<Peer> {
        let field = |name: &str| {
            client_id.split(';').find_map(|it| it.strip_prefix(name)?.strip_prefix('='))
        };
        let support = Support::Announced {
            release: field("release")?.to_owned(),
            format_level: field("formats")?.parse().ok()?,
        };
        Some(Peer { role, address: field("address")?.to_owned(), support })
    }

    #[must_use]
    pub fn silent(role: Role, address: &str, release: Option<&str>) -> Peer {
        let support = Support::Silent { release: release.map(str::to_owned) };
        Peer { role, address: address.to_owned(), support }
    }

    #[must_use]
    pub fn unlisted(role: Role, reason: impl fmt::Display) -> Peer {
        let support = Support::Unlisted { reason: reason.to_string() };
        Peer { role, address: String::new(), support }
    }

    fn release(&self) -> Option<&str> {
        match &self.support {
            Support::Announced { release, .. } => Some(release),
            Support::Silent { release } => release.as_deref(),
            Support::Unlisted { .. } => None,
        }
    }

    /// Returns `None` if the release is not known.
    fn is_supported(&self) -> Option<bool> {
        if matches!(self.support, Support::Announced { .. }) {
            return Some(true);
        }
        let mut numbers = self.release()?.split(['.', '-', '+']).map(|it| it.parse::<u32>().ok());
        Some([numbers.next()??, numbers.next()??, numbers.next()??] >= OLDEST_SUPPORTED)
    }
}

/// What a write requires of all peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// They read this format level, which is above [`Release::common_level`].
    FormatLevel(u32),
    /// They are known to be of a supported release.
    Supported,
    /// None is known to be older than the oldest supported release.
    NoneTooOld,
}

impl Need {
    /// # Errors
    /// A peer does not meet the need, or may not meet it.
    pub fn check(self, peers: &[Peer]) -> Result<(), Refusal> {
        let mut refusal = Refusal { need: self, outdated: Vec::new(), unknown: Vec::new() };
        for peer in peers {
            match self.is_met_by(peer) {
                Some(true) => {}
                Some(false) => refusal.outdated.push(peer.clone()),
                None => refusal.unknown.push(peer.clone()),
            }
        }
        if refusal.outdated.is_empty() && refusal.unknown.is_empty() {
            Ok(())
        } else {
            Err(refusal)
        }
    }

    fn is_met_by(self, peer: &Peer) -> Option<bool> {
        match (self, &peer.support) {
            (Need::FormatLevel(needed), Support::Announced { format_level, .. }) => {
                Some(*format_level >= needed)
            }
            (Need::FormatLevel(_), Support::Silent { .. }) => Some(false),
            (Need::FormatLevel(_), Support::Unlisted { .. }) => None,
            (Need::Supported, _) => peer.is_supported(),
            (Need::NoneTooOld, _) => peer.is_supported().or(Some(true)),
        }
    }
}

/// Why something may not be written yet. `Display` names the peers and the remedy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    need: Need,
    outdated: Vec<Peer>,
    unknown: Vec<Peer>,
}

impl Refusal {
    /// Whether the write may succeed later without an upgrade.
    #[must_use]
    pub fn is_temporary(&self) -> bool {
        self.outdated.is_empty()
    }
}

impl fmt::Display for Role {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Role::SqlServer => "SQL server",
            Role::ConnectWorker => "Connect worker",
        })
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [major, minor, patch] = OLDEST_SUPPORTED;
        match self.need {
            Need::FormatLevel(level) => write!(
                out,
                "This needs the stored format of level {level}, which is written only once all SQL \
                 servers and Connect workers read it."
            )?,
            Need::Supported | Need::NoneTooOld => write!(
                out,
                "All SQL servers and Connect workers must be of release {major}.{minor}.{patch} or \
                 later."
            )?,
        }

        if !self.outdated.is_empty() {
            let name = |peer: &Peer| {
                let release = peer.release().map(|it| format!(" (release {it})"));
                format!("the {} {}{}", peer.role, peer.address, release.unwrap_or_default())
            };
            let names = Vec::from_iter(self.outdated.iter().map(name));
            write!(out, " Upgrade or stop {}.", names.join(", "))?;
        }
        for Peer { role, address, support } in &self.unknown {
            match support {
                Support::Unlisted { reason } => {
                    write!(
                        out,
                        " The {role}s cannot be listed: {}.",
                        reason.trim_end_matches('.')
                    )?;
                }
                _ => write!(out, " The {role} {address} has not given its release.")?,
            }
        }
        out.write_str(if self.is_temporary() { " Try again." } else { "" })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn announced(format_level: u32) -> Peer {
        let release = Release { name: "0.6.0", format_level, common_level: 4 };
        let client_id = release.announcement(Role::SqlServer, "[::1]:8088");
        Peer::announced(Role::SqlServer, &format!("{client_id};later=1")).expect("an announcement")
    }

    fn silent(release: Option<&str>) -> Peer {
        Peer::silent(Role::ConnectWorker, "b:8083", release)
    }

    #[test]
    fn an_announcement_keeps_its_spelling() {
        let release = Release { name: "0.6.0", format_level: 5, common_level: 4 };
        assert_eq!(
            release.announcement(Role::ConnectWorker, "a:1"),
            "headwater-connect;release=0.6.0;formats=5;address=a:1"
        );
        assert_eq!(Peer::announced(Role::ConnectWorker, "headwater-connect"), None);
    }

    #[test]
    fn an_unknown_peer_meets_only_the_weakest_need() {
        let (met, outdated, unknown) = (Ok(()), Err(false), Err(true));
        let cases = [
            (announced(6), [met, met, met]),
            (announced(5), [met, met, met]),
            (announced(4), [outdated, met, met]),
            (silent(Some("0.5.0")), [outdated, met, met]),
            (silent(Some("0.10.0-dev")), [outdated, met, met]),
            (silent(Some("0.4.11")), [outdated, outdated, outdated]),
            (silent(Some("next")), [outdated, unknown, met]),
            (silent(None), [outdated, unknown, met]),
            (Peer::unlisted(Role::SqlServer, "timeout"), [unknown, unknown, met]),
        ];
        for (peer, expected) in cases {
            let peers = [announced(5), peer];
            let outcomes = [Need::FormatLevel(5), Need::Supported, Need::NoneTooOld]
                .map(|need| need.check(&peers).map_err(|refusal| refusal.is_temporary()));
            assert_eq!(outcomes, expected, "{peers:?}");
        }
    }

    #[test]
    fn a_refusal_names_every_peer_that_causes_it() {
        let peers =
            [announced(4), announced(5), silent(None), Peer::unlisted(Role::SqlServer, "No.")];
        let message = |need: Need| need.check(&peers).expect_err("a refusal").to_string();
        assert_eq!(
            message(Need::FormatLevel(5)),
            "This needs the stored format of level 5, which is written only once all SQL servers \
             and Connect workers read it. Upgrade or stop the SQL server [::1]:8088 (release \
             0.6.0), the Connect worker b:8083. The SQL servers cannot be listed: No."
        );
        assert_eq!(
            message(Need::Supported),
            "All SQL servers and Connect workers must be of release 0.5.0 or later. The Connect \
             worker b:8083 has not given its release. The SQL servers cannot be listed: No. Try \
             again."
        );
    }
}
