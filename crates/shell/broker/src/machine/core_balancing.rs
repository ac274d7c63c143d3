//! The rules for spreading connections over cores: one core while it can handle the load, otherwise
//! as many as needed.
//!
//! A core that sleeps between requests starts each with cold caches, and waking a second core costs
//! more than building a response. So one core handles light load. An overloaded core moves every
//! other active connection to the least loaded core, until the load is balanced.

/// CPU load, in thousandths of one core's time.
pub type Busy = u32;

/// The total load below which one core serves all connections.
const LITTLE: Busy = 250;
/// The load above which a core is overloaded.
const MUCH: Busy = 600;
/// The minimum load difference between two cores at which connections are moved to the less busy
/// one.
const WORTH_IT: Busy = 300;

/// Which of a core's active connections move to another core, and the target core.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Migration {
    /// All active connections migrate to the core with this index.
    All(usize),
    /// Every second active connection migrates to the core with this index. The first one stays,
    /// because moving a core's only connection would only move its load.
    EveryOther(usize),
}

/// Decides from each CPU core's recent load whether core `me` should move connections to another
/// core.
#[must_use]
pub fn migration(me: usize, busy: &[Busy]) -> Option<Migration> {
    if busy.iter().sum::<Busy>() < LITTLE {
        return (me != 0).then_some(Migration::All(0));
    }
    let (to, least) = least_busy(busy);
    (busy[me] > MUCH && busy[me] - least > WORTH_IT).then_some(Migration::EveryOther(to))
}

/// Chooses the CPU core for a new connection: core 0, or the least busy core if core 0 is
/// overloaded.
#[must_use]
pub fn first_core(busy: &[Busy]) -> usize {
    if busy[0] > MUCH { least_busy(busy).0 } else { 0 }
}

fn least_busy(busy: &[Busy]) -> (usize, Busy) {
    busy.iter().copied().enumerate().min_by_key(|(_, busy)| *busy).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn little_work_is_done_by_one_core() {
        assert_eq!(migration(1, &[100, 100]), Some(Migration::All(0)));
        assert_eq!(migration(0, &[100, 100]), None, "it is there already");
        assert_eq!(migration(1, &[200, 100]), None, "not so little");
    }

    #[test]
    fn an_overloaded_core_sheds_to_the_least_loaded_one() {
        assert_eq!(migration(0, &[900, 400, 100]), Some(Migration::EveryOther(2)));
        assert_eq!(migration(0, &[500, 0, 0]), None, "it bears that");
        assert_eq!(migration(0, &[900, 700, 800]), None, "no core has much less load");
        assert_eq!(migration(0, &[1_000]), None);
    }

    #[test]
    fn spread_work_does_not_come_back_before_there_is_little() {
        // Load that overloaded one core must stay above the threshold `LITTLE` after it is spread,
        // or the connections would move back.
        const { assert!(MUCH > 2 * LITTLE) };
        assert_eq!(migration(1, &[MUCH / 2, MUCH / 2]), None);
    }

    #[test]
    fn new_connections_avoid_an_overloaded_core() {
        assert_eq!(first_core(&[0, 0]), 0);
        assert_eq!(first_core(&[700, 300, 200]), 2);
    }
}
