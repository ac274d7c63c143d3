//! A node's claim on an object store, which shows whether the node may delete objects there.
//!
//! Each node keeps a rising generation in its data directory, and the same text as a *marker* in
//! the store. It writes the directory first, so the marker is never ahead of the directory that
//! wrote it. A directory that is behind the marker is an older copy. Its metadata lists objects
//! that the current directory may still need.

use headwater_base::{NodeId, Uuid};
use headwater_records::crc32c;

/// The generations that a node skips when it takes a marker over, so that a delayed write of the
/// former owner cannot be as high.
const TAKEOVER_STEP: u64 = 1_000;

/// The key of a node's marker. Several clusters may share a store.
#[must_use]
pub fn marker_key(cluster_id: &str, node: NodeId) -> String {
    let cluster_id = cluster_id.replace(|it: char| !it.is_ascii_alphanumeric() && it != '-', "_");
    format!(".headwater-{cluster_id}-{}", node.0)
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Claim {
    pub generation: u64,
    /// A random number that tells apart two copies that have reached the same generation.
    pub nonce: u64,
    /// Whether an operator has given the store to the next node that reads this marker.
    pub is_released: bool,
    /// The id and the path of the data directory.
    pub directory: Uuid,
    pub path: String,
}

impl Claim {
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let Self { generation, nonce, is_released, directory, path } = self;
        let text = format!(
            "version=0\ngeneration={generation}\nnonce={nonce}\nreleased={is_released}\n\
             directory.id={directory}\npath={path}\n"
        );
        format!("{text}crc={}\n", crc32c(text.as_bytes())).into_bytes()
    }

    /// Parses a claim; `None` if it is damaged.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (text, crc) = str::from_utf8(bytes).ok()?.strip_suffix('\n')?.rsplit_once("crc=")?;
        if crc.parse() != Ok(crc32c(text.as_bytes())) {
            return None;
        }

        let mut lines = text.strip_prefix("version=0\n")?.strip_suffix('\n')?.splitn(5, '\n');
        let mut field = |name: &str| lines.next()?.strip_prefix(name);
        Some(Self {
            generation: field("generation=")?.parse().ok()?,
            nonce: field("nonce=")?.parse().ok()?,
            is_released: field("released=")?.parse().ok()?,
            directory: field("directory.id=")?.parse().ok()?,
            path: field("path=")?.to_owned(),
        })
    }
}

/// The generation of the next claim of the data directory with the id `directory`; `None` if it is
/// an older copy. `local` is the directory's last claim, and `marker` the one in the store.
#[must_use]
pub fn next_generation(
    directory: Uuid,
    local: Option<&Claim>,
    marker: Option<&Claim>,
) -> Option<u64> {
    let own = local.map_or(0, |local| local.generation);
    let Some(marker) = marker else { return Some(own.saturating_add(1)) };

    // A directory without a claim is a new disk, unless it is a copy from before the first claim.
    let takes_over = local.map_or(marker.directory != directory, |local| local.is_released);
    if takes_over || marker.is_released {
        Some(own.max(marker.generation).saturating_add(TAKEOVER_STEP))
    } else {
        (marker.generation < own || Some(marker) == local).then(|| own.saturating_add(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: Uuid = Uuid(7);

    fn claim(generation: u64) -> Claim {
        Claim { generation, nonce: 3, is_released: false, directory: OWN, path: "/data".to_owned() }
    }

    #[test]
    fn the_format_is_stable_and_damage_is_detected() {
        const VERSION_0: &[u8] = b"version=0\ngeneration=12\nnonce=3\nreleased=false\n\
                                   directory.id=AAAAAAAAAAAAAAAAAAAABw\npath=/data\ncrc=4062202516\n";
        assert_eq!(claim(12).encode(), VERSION_0);
        assert_eq!(Claim::decode(VERSION_0), Some(claim(12)));
        for bit in 0..8 * VERSION_0.len() {
            let mut bytes = VERSION_0.to_vec();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(Claim::decode(&bytes), None, "bit {bit}");
        }
        assert_eq!(marker_key("a/b-c", NodeId(2)), ".headwater-a_b-c-2");
    }

    #[test]
    fn only_an_older_copy_gets_no_generation() {
        let released = |generation| Claim { is_released: true, ..claim(generation) };
        for (case, local, marker, next) in [
            ("a first claim", None, None, Some(1)),
            ("a restart", Some(claim(5)), Some(claim(5)), Some(6)),
            ("a crash before the marker's write", Some(claim(6)), Some(claim(5)), Some(7)),
            ("a lost marker", Some(claim(5)), None, Some(6)),
            ("a rollback", Some(claim(4)), Some(claim(5)), None),
            ("a copy from before the first claim", None, Some(claim(5)), None),
            ("a lost race", Some(claim(5)), Some(Claim { nonce: 4, ..claim(5) }), None),
            ("a new disk", None, Some(Claim { directory: Uuid(8), ..claim(5) }), Some(1005)),
            ("an adoption", Some(claim(2)), Some(released(5)), Some(1005)),
            ("a rollback of one broker", Some(released(0)), Some(claim(5)), Some(1005)),
        ] {
            assert_eq!(next_generation(OWN, local.as_ref(), marker.as_ref()), next, "{case}");
        }
    }
}
