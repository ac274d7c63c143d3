//! The marks of a topic with key versions: records that its leader writes about keys.
//!
//! | mark | header | meaning |
//! |---|---|---|
//! | erasure | [`ERASED_HEADER`]: a hash | The key's earlier records are erased. The mark has its next version. |
//! | versions | [`VERSIONS_HEADER`]: `HASH=VERSION,…` | The last records of these keys are about to be deleted. `VERSION!` is that of an erasure whose mark is. |
//!
//! Invariants
//! - A mark names a key only by its hash, because a key can be personal data itself.
//! - A mark is an ordinary record without a value, so replicas, backups and mirrors carry it. It has
//!   a key only in a compacted topic, where every record needs one.
//! - A key's last erasure is kept for ever, even if the key has begun again, because a backup can
//!   have the earlier records.
//!
//! [`requests`] has what brokers and clients agree on for an erasure. This crate knows nothing of
//! logs or connections.

pub mod requests;

use std::fmt;

use headwater_base::key_versions::{HEADER, parse_version};
use headwater_records::{BatchBuilder, BatchOptions, Header, Record};
use siphasher::sip128::SipHasher24;

/// The header of an erasure's mark.
pub const ERASED_HEADER: &str = "headwater-erased";
/// The header of a mark with the versions of keys.
pub const VERSIONS_HEADER: &str = "headwater-versions";
/// The most bytes that a key adds to a mark with versions.
pub const KEPT_VERSION_BYTES: usize = 54;

/// Follows the version of an erasure.
const ERASED_SUFFIX: char = '!';

/// Stands for a key: its SipHash-2-4 under the all-zero secret. With 128 bits, two keys of a
/// partition do not collide in practice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyHash(pub [u64; 2]);

impl KeyHash {
    #[must_use]
    pub fn of(key: &[u8]) -> Self {
        let hash = SipHasher24::new().hash(key);
        Self([hash.h1, hash.h2])
    }

    /// The inverse of the hash's text, which has 32 hexadecimal digits.
    fn parse(text: &str) -> Option<Self> {
        let is_hash = text.len() == 32 && text.bytes().all(|it| it.is_ascii_hexdigit());
        let number = u128::from_str_radix(text, 16).ok().filter(|_| is_hash)?;
        Some(Self([(number >> 64) as u64, number as u64]))
    }
}

impl fmt::Display for KeyHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}{:016x}", self.0[0], self.0[1])
    }
}

/// What remains of a key whose records are deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeptVersion {
    pub key: KeyHash,
    /// The version of a deleted record; 0 if it had none, or was aborted.
    pub version: u64,
    /// Whether that record was an erasure's mark. The key may have records with later versions.
    pub is_erased: bool,
}

impl KeptVersion {
    fn parse(text: &str) -> Option<Self> {
        let (key, rest) = text.split_once('=')?;
        let erased = rest.strip_suffix(ERASED_SUFFIX);
        let digits = erased.unwrap_or(rest).as_bytes();
        let version = if rest == "0" { 0 } else { parse_version(digits)? };
        Some(Self { key: KeyHash::parse(key)?, version, is_erased: erased.is_some() })
    }

    fn text(&self) -> String {
        let mut text = format!("{}={}", self.key, self.version);
        text.extend(self.is_erased.then_some(ERASED_SUFFIX));
        text
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mark {
    Erasure(KeyHash),
    /// The versions of at least one key, each of which occurs once.
    Versions(Vec<KeptVersion>),
}

impl Mark {
    /// The mark that a record is. A record with a value or a key of its own is none, even if it has
    /// been given a mark's header.
    #[must_use]
    pub fn of(record: &Record<'_>) -> Option<Self> {
        Self::of_parts(record.key, record.value, record.headers().map(|it| (it.key, it.value)))
    }

    /// As [`Mark::of`], for a record in another form.
    #[must_use]
    pub fn of_parts<'a>(
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        mut headers: impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)>,
    ) -> Option<Self> {
        if value.is_some() {
            return None;
        }
        let mark = headers.find_map(|(name, value)| {
            let text = || str::from_utf8(value?).ok();
            match str::from_utf8(name).ok()? {
                ERASED_HEADER => KeyHash::parse(text()?).map(Self::Erasure),
                VERSIONS_HEADER => {
                    let versions = text()?.split(',').map(KeptVersion::parse);
                    versions.collect::<Option<_>>().map(Self::Versions)
                }
                _ => None,
            }
        })?;
        key.is_none_or(|key| key == mark.key().as_bytes()).then_some(mark)
    }

    /// The key of the mark's record in a compacted topic.
    #[must_use]
    pub fn key(&self) -> String {
        match self {
            Self::Erasure(key) => format!("{ERASED_HEADER}:{key}"),
            Self::Versions(versions) => format!("{VERSIONS_HEADER}:{}", versions[0].text()),
        }
    }

    /// The name and the value of the mark's header.
    #[must_use]
    pub fn header(&self) -> (&'static str, String) {
        match self {
            Self::Erasure(key) => (ERASED_HEADER, key.to_string()),
            Self::Versions(versions) => {
                (VERSIONS_HEADER, Vec::from_iter(versions.iter().map(KeptVersion::text)).join(","))
            }
        }
    }

    /// A batch with the mark as its only record, which names `version` if there is one.
    #[must_use]
    pub fn batch(&self, version: Option<u64>, is_compacted: bool, now_ms: i64) -> Vec<u8> {
        let texts = [Some(self.header()), version.map(|version| (HEADER, version.to_string()))];
        let headers = texts.iter().flatten();
        let headers = headers
            .map(|(name, text)| Header { key: name.as_bytes(), value: Some(text.as_bytes()) });

        let key = is_compacted.then(|| self.key().into_bytes());
        let mut builder = BatchBuilder::new(BatchOptions::default());
        builder.append(now_ms, key.as_deref(), None, &Vec::from_iter(headers));
        builder.build()
    }
}

#[cfg(test)]
mod tests {
    use headwater_records::{BatchView, Scratch};
    use headwater_testkit::{Random, seeds};

    use super::*;

    fn mark_in(bytes: &[u8]) -> Option<Mark> {
        let (batch, mut space) = (BatchView::parse(bytes).unwrap(), Vec::new());
        let mut records = batch.records(&mut Scratch::new(), &mut space, 0).unwrap();
        Mark::of(&records.next().unwrap().unwrap())
    }

    fn mark_with(
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        name: &str,
        text: &[u8],
    ) -> Option<Mark> {
        let mut builder = BatchBuilder::new(BatchOptions::default());
        builder.append(1, key, value, &[Header { key: name.as_bytes(), value: Some(text) }]);
        mark_in(&builder.build())
    }

    /// Logs store the hash.
    #[test]
    fn the_hash_of_a_key_does_not_change() {
        assert_eq!(KeyHash::of(b"ada").to_string(), "8839251e19f21bbf80715c9aa867f310");
    }

    #[test]
    fn a_mark_is_read_as_it_was_written_and_a_changed_one_causes_no_panic() {
        for seed in seeds(200) {
            let mut random = Random::new(seed);
            let versions = Vec::from_iter((0..=random.below(4)).map(|_| KeptVersion {
                key: KeyHash::of(&random.below(1_000).to_be_bytes()),
                version: (i64::MAX as u64) >> random.below(63),
                is_erased: random.one_in(2),
            }));
            let mut text = versions[0].text().into_bytes();
            assert!(text.len() < KEPT_VERSION_BYTES, "seed {seed}");

            for mark in [Mark::Erasure(versions[0].key), Mark::Versions(versions)] {
                let bytes = mark.batch(random.one_in(2).then_some(7), random.one_in(2), 1);
                assert_eq!(mark_in(&bytes), Some(mark), "seed {seed}");
            }

            let at = random.below(32);
            text[at] = b"+-=,!g \xff"[random.below(8)];
            assert_eq!(mark_with(None, None, VERSIONS_HEADER, &text), None, "seed {seed}");
        }
    }

    #[test]
    fn a_key_without_a_version_is_kept_and_an_erasure_has_one() {
        let key = KeyHash::of(b"ada");
        let mark = |text: String| mark_with(None, None, VERSIONS_HEADER, text.as_bytes());
        let kept = KeptVersion { key, version: 0, is_erased: false };
        assert_eq!(mark(format!("{key}=0")), Some(Mark::Versions(vec![kept])));
        assert_eq!(mark(format!("{key}=0!")), None);
    }

    #[test]
    fn a_forwarded_header_makes_no_mark() {
        let text = KeyHash::of(b"ada").to_string();
        let mark = |key, value| mark_with(key, value, ERASED_HEADER, text.as_bytes());
        assert!(mark(None, None).is_some());
        assert_eq!([mark(Some(b"ada"), None), mark(None, Some(b"value"))], [None, None]);
    }
}
