//! Rate-limits the logging of rejected connections: once per address and cause, then every
//! [`REPEAT_MS`] with a count. So a client that keeps retrying does not hide the others.

use std::collections::BTreeMap;
use std::net::IpAddr;

/// The most address and cause pairs kept. The least recently logged one is evicted.
const MAX_REMEMBERED: usize = 1_000;
/// Rejection reasons are truncated to this many characters before they are compared, because peers
/// control part of the text.
const MAX_CAUSE_LETTERS: usize = 200;
/// The minimum time between two log lines for the same address and rejection cause.
const REPEAT_MS: u64 = 10 * 60_000;

#[derive(Debug)]
struct LastWarning {
    at_ms: u64,
    /// The rejections since the last log line.
    count: u64,
}

#[derive(Debug, Default)]
pub struct RefusedPeers(BTreeMap<(IpAddr, String), LastWarning>);

impl RefusedPeers {
    /// Counts a rejected connection and decides whether to log a warning. If one is due, calls the
    /// rate limiter `admit`, passing true if it is the first for this address. Returns the number
    /// of rejections to report and the result of `admit`, or `None` to log nothing. A warning that
    /// `admit` suppresses stays due.
    pub fn note<T>(
        &mut self,
        now_ms: u64,
        address: IpAddr,
        cause: &str,
        admit: impl FnOnce(bool) -> Option<T>,
    ) -> Option<(u64, T)> {
        let key = (address, cause.chars().take(MAX_CAUSE_LETTERS).collect());
        if let Some(logged) = self.0.get_mut(&key) {
            logged.count += 1;
            if (logged.at_ms..logged.at_ms + REPEAT_MS).contains(&now_ms) {
                return None;
            }
        }
        let next = self.0.range((address, String::new())..).next();
        let admitted = admit(next.is_none_or(|((known, _), _)| *known != address))?;
        let before = self.0.insert(key, LastWarning { at_ms: now_ms, count: 0 });
        if self.0.len() > MAX_REMEMBERED {
            let oldest =
                self.0.iter().min_by_key(|(_, logged)| logged.at_ms).map(|(key, _)| key.clone());
            oldest.map(|key| self.0.remove(&key));
        }
        Some((before.map_or(1, |logged| logged.count), admitted))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(number: u32) -> IpAddr {
        IpAddr::V4(number.into())
    }

    #[test]
    fn each_address_and_cause_is_logged_once_and_then_counted() {
        let mut peers = RefusedPeers::default();
        assert_eq!(peers.note(0, address(2), "a", Some), Some((1, true)));
        assert!((1..1_000).all(|now_ms| peers.note(now_ms, address(2), "a", Some).is_none()));
        assert_eq!(peers.note(1_000, address(1), "a", Some), Some((1, true)));
        assert_eq!(peers.note(1_000, address(2), "b", Some), Some((1, false)));
        assert_eq!(peers.note(REPEAT_MS, address(2), "a", Some), Some((1_000, false)));
    }

    #[test]
    fn a_line_without_room_stays_due_and_the_oldest_are_forgotten() {
        let mut peers = RefusedPeers::default();
        assert_eq!(peers.note(0, address(0), "a", |_| None::<bool>), None);
        for number in 0..2_000 {
            assert_eq!(peers.note(number.into(), address(number), "a", Some), Some((1, true)));
        }
        assert_eq!(peers.0.len(), MAX_REMEMBERED);
        assert_eq!(peers.note(2_000, address(1_999), "a", Some), None);
    }
}
