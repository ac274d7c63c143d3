//! Global transaction ids. MySQL numbers the transactions of each server, and MariaDB those of each
//! replication domain.

use std::collections::BTreeMap;
use std::fmt;

use headwater_change_events::values::hyphenated;
use headwater_connect_data::{ConnectError, Result};
use mysql_async::Sid;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gtid {
    /// A MySQL GTID. `source` is the originating server's `UUID` or `UUID:TAG`.
    MySql {
        source: String,
        number: u64,
    },
    MariaDb {
        domain: u32,
        server: u32,
        sequence: u64,
    },
}

impl Gtid {
    pub fn mysql(uuid: [u8; 16], tag: Option<&str>, number: u64) -> Self {
        let mut source = hyphenated(&uuid);
        source.extend(tag.filter(|tag| !tag.is_empty()).into_iter().flat_map(|tag| [":", tag]));
        Self::MySql { source, number }
    }
}

impl fmt::Display for Gtid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MySql { source, number } => write!(f, "{source}:{number}"),
            Self::MariaDb { domain, server, sequence } => write!(f, "{domain}-{server}-{sequence}"),
        }
    }
}

/// A GTID set: the transactions executed before a binlog position. Its text has only letters,
/// digits and `_:,-`, so it needs no escaping in SQL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GtidSet {
    MySql(Intervals),
    /// The server and sequence number of each domain's last transaction.
    MariaDb(BTreeMap<u32, (u32, u64)>),
}

/// For each originating server, the sorted, non-adjacent, inclusive ranges of GTID transaction
/// numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Intervals(BTreeMap<String, Vec<(u64, u64)>>);

impl GtidSet {
    /// Parses a GTID set in MySQL's or MariaDB's notation.
    pub fn parse(text: &str) -> Option<Self> {
        let mut items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
        if text.contains(':') || text.trim().is_empty() {
            let mut set = Intervals::default();
            return items
                .try_for_each(|item| set.add_text(&item.to_ascii_lowercase()))
                .and(Some(Self::MySql(set)));
        }
        let last = |item: &str| {
            let (domain, (server, sequence)) = item
                .split_once('-')
                .and_then(|(domain, rest)| Some((domain, rest.split_once('-')?)))?;
            Some((domain.parse().ok()?, (server.parse().ok()?, sequence.parse().ok()?)))
        };
        items.map(last).collect::<Option<_>>().map(Self::MariaDb)
    }

    pub fn is_empty(&self) -> bool {
        match self {
            Self::MySql(set) => set.0.is_empty(),
            Self::MariaDb(domains) => domains.is_empty(),
        }
    }

    pub fn add(&mut self, gtid: Gtid) {
        match (&mut *self, gtid) {
            (Self::MySql(set), Gtid::MySql { source, number }) => set.add(source, number, number),
            (Self::MariaDb(domains), Gtid::MariaDb { domain, server, sequence }) => {
                domains.insert(domain, (server, sequence));
            }
            // Adopt the flavor of the added GTID, because a set parsed from an empty string could
            // be MySQL's or MariaDB's.
            (_, Gtid::MySql { source, number }) => {
                *self = Self::MySql(Intervals([(source, vec![(number, number)])].into()))
            }
            (_, Gtid::MariaDb { domain, server, sequence }) => {
                *self = Self::MariaDb([(domain, (server, sequence))].into())
            }
        }
    }
}

impl Intervals {
    /// Adds the GTIDs of an item such as `UUID:1-5:7:TAG:1-3`.
    fn add_text(&mut self, item: &str) -> Option<()> {
        let is_plain =
            item.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_:-".contains(&byte));
        let (uuid, parts) =
            item.split_once(':').filter(|(uuid, _)| is_plain && uuid.len() == 36)?;
        let mut source = uuid.to_owned();
        for part in parts.split(':') {
            if part.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_') {
                source = format!("{uuid}:{part}");
                continue;
            }
            let (first, last) = part.split_once('-').unwrap_or((part, part));
            let first = first.parse::<i64>().ok()?;
            let last = last.parse::<i64>().ok()?;
            (1..=last)
                .contains(&first)
                .then(|| self.add(source.clone(), first.cast_unsigned(), last.cast_unsigned()))?;
        }
        Some(())
    }

    fn add(&mut self, source: String, first: u64, last: u64) {
        let ranges = self.0.entry(source).or_default();
        let start = ranges.partition_point(|range| range.1.saturating_add(1) < first);
        let end = ranges.partition_point(|range| range.0 <= last.saturating_add(1));
        let merged = ranges
            .drain(start..end)
            .fold((first, last), |all, range| (all.0.min(range.0), all.1.max(range.1)));
        ranges.insert(start, merged);
    }

    fn items(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|(source, ranges)| {
            ranges
                .iter()
                .fold(source.clone(), |text, (first, last)| format!("{text}:{first}-{last}"))
        })
    }

    /// The GTID set in the form that the driver's binlog request takes.
    pub fn sids(&self) -> Result<Vec<Sid<'static>>> {
        let sid = |item: String| {
            item.parse().map_err(|_| ConnectError::fatal(format!("{item} is not a set of GTIDs.")))
        };
        self.items().map(sid).collect()
    }
}

impl fmt::Display for GtidSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let items: Vec<String> = match self {
            Self::MySql(set) => set.items().collect(),
            Self::MariaDb(domains) => domains
                .iter()
                .map(|(domain, (server, sequence))| format!("{domain}-{server}-{sequence}"))
                .collect(),
        };
        f.write_str(&items.join(","))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use headwater_testkit::{Random, seeds};

    use super::*;

    const UUID: &str = "01010101-0101-0101-0101-010101010101";

    #[test]
    fn both_forms_are_read_and_nothing_else() {
        let text = |text: &str| GtidSet::parse(text).map(|set| set.to_string());
        assert_eq!(text(" 1-2-9,\n0-1-7"), Some("0-1-7,1-2-9".to_owned()));
        assert_eq!(
            text(&format!("{UUID}:7:1-5:6:Tag:2")),
            Some(format!("{UUID}:1-7,{UUID}:tag:2-2"))
        );
        for invalid in [
            "0-1",
            "0-1-7'",
            "a:1",
            &format!("{UUID}:5-1"),
            &format!("{UUID}:0"),
            &format!("{UUID}:t':1"),
        ] {
            assert_eq!(text(invalid), None, "{invalid}");
        }
    }

    #[test]
    fn a_set_has_exactly_the_numbers_that_were_added_in_any_order() {
        for seed in seeds(100) {
            let mut random = Random::new(seed);
            let mut set = GtidSet::MySql(Intervals::default());
            let mut numbers = BTreeSet::new();
            for _ in 0..30 {
                let number = 1 + random.below(40) as u64;
                set.add(Gtid::mysql([1; 16], None, number));
                numbers.insert(number);
            }
            let numbers = Vec::from_iter(numbers);
            let runs = numbers
                .chunk_by(|left, right| left + 1 == *right)
                .map(|run| format!(":{}-{}", run[0], run[run.len() - 1]));
            assert_eq!(
                set.to_string(),
                format!("{UUID}{}", runs.collect::<String>()),
                "seed {seed}"
            );
            assert_eq!(GtidSet::parse(&set.to_string()), Some(set), "seed {seed}");
        }
    }
}
