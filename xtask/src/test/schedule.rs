//! Which ring begins next: the first in the list whose predecessors are over and for which the machine has room.
//!
//! A ring that is ready and waits for room reserves it: later rings begin only in what is left. Otherwise small rings would keep the
//! builds waiting, and with them every ring that depends on a build.

use super::rings::{Load, Ring};

/// What all cores together can do, in hundredths of a core.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Capacity(pub u32);

impl Capacity {
    fn needed(self, ring: &Ring) -> u32 {
        match ring.load {
            Load::Alone => self.0,
            // A ring that wants more than there is gets all there is.
            Load::Cores(load) => load.min(self.0),
        }
    }
}

/// The place in `waiting` of a ring that may begin beside those that run.
pub fn next(waiting: &[&Ring], running: &[&Ring], capacity: Capacity) -> Option<usize> {
    let taken: u32 = running.iter().map(|ring| capacity.needed(ring)).sum();
    let free = capacity.0.saturating_sub(taken);
    let mut reserved = 0;
    waiting.iter().position(|ring| {
        let is_open = |name: &&str| running.iter().chain(waiting).any(|other| other.name == *name);
        if ring.after.iter().any(is_open) {
            return false;
        }
        if ring.load == Load::Alone {
            return running.is_empty();
        }
        let needed = capacity.needed(ring);
        // Rings that run beside the reserving one must still fit when it begins.
        let smaller: u32 =
            running.iter().map(|ring| capacity.needed(ring)).filter(|load| *load < reserved).sum();
        let fits = needed <= free && reserved + smaller + needed <= capacity.0;
        if reserved == 0 && needed > free {
            reserved = needed;
        }
        fits
    })
}

#[cfg(test)]
mod tests {
    use super::super::rings::RING;
    use super::*;

    fn ring(name: &'static str, load: Load, after: &'static [&'static str]) -> Ring {
        Ring { name, load, after, ..RING }
    }

    /// The names in the order in which they begin, when each ends before the next is looked for, unless `keep` holds it.
    fn order(rings: &[Ring], keep: &str) -> Vec<&'static str> {
        let mut waiting: Vec<&Ring> = rings.iter().collect();
        let (mut running, mut begun) = (Vec::new(), Vec::new());
        while let Some(at) = next(&waiting, &running, Capacity(200)) {
            let ring = waiting.remove(at);
            begun.push(ring.name);
            if ring.name == keep {
                running.push(ring);
            }
        }
        begun
    }

    #[test]
    fn a_ring_waits_for_those_before_it() {
        let rings = [ring("clients", Load::Cores(50), &["build"]), ring("build", Load::Cores(200), &[])];
        assert_eq!(order(&rings, ""), ["build", "clients"]);
        assert_eq!(order(&rings, "build"), ["build"]);
    }

    #[test]
    fn a_predecessor_that_does_not_run_holds_nothing_up() {
        assert_eq!(order(&[ring("clients", Load::Cores(50), &["build"])], ""), ["clients"]);
    }

    #[test]
    fn small_rings_run_beside_a_large_one_and_none_beside_one_that_is_alone() {
        let rings = [
            ring("groups", Load::Cores(150), &[]),
            ring("unit", Load::Cores(100), &[]),
            ring("connect", Load::Cores(50), &[]),
            ring("crowd", Load::Alone, &[]),
        ];
        assert_eq!(order(&rings, "groups"), ["groups", "connect"]);
        assert_eq!(order(&rings, "crowd"), ["groups", "unit", "connect", "crowd"]);
        assert_eq!(order(&rings[3..], "crowd"), ["crowd"]);
    }

    #[test]
    fn small_rings_do_not_keep_a_large_one_waiting() {
        let [unit, one, other] = [("unit", 150), ("one", 50), ("other", 50)]
            .map(|(name, load)| ring(name, Load::Cores(load), &[]));
        assert_eq!(next(&[&unit, &other], &[&one, &one], Capacity(200)), None);
        assert_eq!(next(&[&unit, &other], &[&one], Capacity(200)), Some(0));
        assert_eq!(next(&[&unit, &other], &[&unit], Capacity(200)), Some(1));
    }

    #[test]
    fn more_than_the_machine_has_is_all_of_it() {
        assert_eq!(order(&[ring("build", Load::Cores(900), &[])], ""), ["build"]);
    }
}
