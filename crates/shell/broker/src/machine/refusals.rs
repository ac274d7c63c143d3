//! Authorization denials, deduplicated and counted.
//!
//! Clients retry, so a denial is logged the first time and then once per [`REPEAT_MS`].

use std::collections::BTreeMap;

/// The most distinct denials kept. The least recent one is evicted.
pub const MAX_REFUSALS: usize = 1_000;
/// The minimum time between log lines for the same denial.
pub const REPEAT_MS: i64 = 10 * 60_000;

/// A denied access.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeniedAccess {
    /// The principal, such as `User:alice`.
    pub principal: String,
    /// The client's address.
    pub host: String,
    /// The operation, such as `READ`.
    pub operation: &'static str,
    /// The resource, such as `TOPIC orders`.
    pub resource: String,
}

/// How often the same request was denied, with the latest time, the reason and a remedy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Refusal {
    pub count: u64,
    /// The time of the last denial, in milliseconds since 1970.
    pub last_ms: i64,
    /// The rule that last caused the denial.
    pub because: String,
    /// The command line that an administrator can run to grant the denied permission.
    pub remedy: String,
    logged_ms: i64,
    logged_count: u64,
}

impl Refusal {
    /// Describes how often the access was denied, and how long ago.
    #[must_use]
    pub fn frequency(&self, now_ms: i64) -> String {
        let seconds = now_ms.saturating_sub(self.last_ms).max(0) / 1_000;
        let times =
            if self.count == 1 { "once".to_owned() } else { format!("{} times", self.count) };
        format!("{times}, the last time {seconds} s ago")
    }
}

#[derive(Debug, Default)]
pub struct Refusals(BTreeMap<DeniedAccess, Refusal>);

impl Refusals {
    /// Records a denial. If a log line is due, returns the count since the previous line, including
    /// this denial.
    pub fn note(
        &mut self,
        now_ms: i64,
        denied_access: DeniedAccess,
        why: impl FnOnce() -> (String, String),
    ) -> Option<(u64, &Refusal)> {
        if !self.0.contains_key(&denied_access) && self.0.len() == MAX_REFUSALS {
            let oldest = self.0.iter().min_by_key(|(_, refusal)| refusal.last_ms);
            let oldest = oldest.map(|(denied_access, _)| denied_access.clone());
            oldest.map(|denied_access| self.0.remove(&denied_access));
        }
        let refusal = self.0.entry(denied_access).or_default();
        (refusal.last_ms, refusal.count) = (now_ms, refusal.count + 1);
        let quiet = refusal.logged_ms..refusal.logged_ms.saturating_add(REPEAT_MS);
        if refusal.count > 1 && quiet.contains(&now_ms) {
            return None;
        }
        (refusal.because, refusal.remedy) = why();
        let since = refusal.count - std::mem::replace(&mut refusal.logged_count, refusal.count);
        refusal.logged_ms = now_ms;
        Some((since, refusal))
    }

    /// All recorded denials, newest first.
    #[must_use]
    pub fn latest(&self) -> Vec<(&DeniedAccess, &Refusal)> {
        let mut all: Vec<_> = self.0.iter().collect();
        all.sort_by_key(|(_, refusal)| std::cmp::Reverse(refusal.last_ms));
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn denied_access(resource: usize) -> DeniedAccess {
        DeniedAccess {
            principal: "User:alice".to_owned(),
            host: "10.0.0.1".to_owned(),
            operation: "READ",
            resource: format!("TOPIC t{resource}"),
        }
    }

    #[test]
    fn a_repeated_refusal_is_counted_and_logged_now_and_then() {
        let mut refusals = Refusals::default();
        let mut note = |now_ms| {
            refusals.note(now_ms, denied_access(1), Default::default).map(|(count, _)| count)
        };
        assert_eq!(note(5), Some(1));
        assert!((6..1_000).all(|now_ms| note(now_ms).is_none()));
        assert_eq!(note(5 + REPEAT_MS), Some(995));
        assert_eq!(note(6 + REPEAT_MS), None);
        // A denial is logged again if the clock was set back.
        assert_eq!(note(0), Some(2));
        let counts: Vec<u64> = refusals.latest().iter().map(|(_, refusal)| refusal.count).collect();
        assert_eq!(counts, [998]);
    }

    #[test]
    fn the_oldest_are_forgotten() {
        let mut refusals = Refusals::default();
        for resource in 0..MAX_REFUSALS + 10 {
            refusals.note(resource as i64, denied_access(resource), Default::default);
            // Repeat the denial for resource 0, so that it stays recent and is not evicted.
            refusals.note(resource as i64, denied_access(0), Default::default);
        }
        let latest = refusals.latest();
        assert_eq!(latest.len(), MAX_REFUSALS);
        let latest: Vec<&str> =
            latest.iter().map(|(denied_access, _)| &*denied_access.resource).take(2).collect();
        assert!(latest.contains(&"TOPIC t0") && latest.contains(&"TOPIC t1009"), "{latest:?}");
    }
}
