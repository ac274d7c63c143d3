//! Which suite starts next: the first in the list whose prerequisites have ended and for which the
//! machine has capacity.
//!
//! Most suites wait more than they compute, by an amount that depends on the machine. So capacity
//! is measured and not declared.

use super::suites::{Load, Suite};

/// Another suite starts only below this CPU utilization, in percent. The rest is headroom for
/// suites with timeouts.
const MAX_UTILIZATION: u64 = 65;
/// Bounds the overload when suites that were waiting all start to compute.
const MAX_SUITES_PER_CORE: usize = 2;

/// The machine's present state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Machine {
    pub cores: usize,
    /// In percent, without background suites. `None` until it has been measured since the last
    /// start of a suite.
    pub utilization: Option<u64>,
}

/// The index in `waiting` of a suite that may start beside the running ones.
pub fn next(waiting: &[&Suite], running: &[&Suite], machine: Machine) -> Option<usize> {
    let count = |load| running.iter().filter(|suite| suite.load == load).count();
    if count(Load::Alone) > 0 {
        return None;
    }
    let is_pending = |name: &&str| running.iter().chain(waiting).any(|other| other.name == *name);
    let max_heavy = (machine.cores / 2).max(1);
    let has_capacity = count(Load::Shared) + max_heavy < machine.cores * MAX_SUITES_PER_CORE
        && machine.utilization.is_some_and(|percent| percent < MAX_UTILIZATION);
    waiting.iter().position(|suite| {
        let fits = match suite.load {
            Load::Shared => has_capacity || count(Load::Shared) == 0,
            Load::Heavy => count(Load::Heavy) < max_heavy,
            Load::Background => count(Load::Background) == 0,
            Load::Alone => running.is_empty(),
        };
        fits && !suite.after.iter().any(is_pending)
    })
}

#[cfg(test)]
mod tests {
    use super::super::suites::DEFAULTS;
    use super::*;

    const BUILD: &Suite = &Suite { name: "build", load: Load::Background, after: &[], ..DEFAULTS };
    const LINT: &Suite = &Suite { name: "lint", ..*BUILD };
    const CLIENTS: &Suite = &Suite { name: "clients", after: &["build"], ..DEFAULTS };
    const CROWD: &Suite = &Suite { name: "crowd", load: Load::Alone, ..DEFAULTS };
    const IDLE: Machine = Machine { cores: 2, utilization: Some(10) };
    const BUSY: Machine = Machine { cores: 2, utilization: Some(90) };

    #[test]
    fn a_suite_waits_for_its_prerequisites() {
        assert_eq!(next(&[CLIENTS, BUILD], &[], IDLE), Some(1));
        assert_eq!(next(&[CLIENTS], &[BUILD], IDLE), None);
        assert_eq!(next(&[CLIENTS], &[], IDLE), Some(0));
    }

    #[test]
    fn a_further_suite_needs_cpus_that_were_measured_idle() {
        assert_eq!(next(&[CLIENTS], &[CLIENTS], IDLE), Some(0));
        assert_eq!(next(&[CLIENTS], &[CLIENTS], BUSY), None);
        assert_eq!(next(&[CLIENTS], &[CLIENTS], Machine { utilization: None, ..IDLE }), None);
        assert_eq!(next(&[CLIENTS], &[CLIENTS; 3], IDLE), None);
    }

    #[test]
    fn each_heavy_suite_needs_two_cores() {
        let groups = &Suite { name: "groups", load: Load::Heavy, ..DEFAULTS };
        assert_eq!(next(&[groups], &[CLIENTS], BUSY), Some(0));
        assert_eq!(next(&[groups], &[groups], IDLE), None);
        assert_eq!(next(&[groups], &[groups], Machine { cores: 4, ..IDLE }), Some(0));
    }

    #[test]
    fn a_busy_machine_still_runs_one_suite_and_one_background_suite() {
        assert_eq!(next(&[CLIENTS], &[LINT], BUSY), Some(0));
        assert_eq!(next(&[LINT], &[CLIENTS], BUSY), Some(0));
        assert_eq!(next(&[LINT], &[BUILD], IDLE), None);
    }

    #[test]
    fn nothing_runs_beside_a_suite_that_measures_latencies() {
        assert_eq!(next(&[CROWD], &[LINT], IDLE), None);
        assert_eq!(next(&[CROWD], &[], BUSY), Some(0));
        assert_eq!(next(&[LINT, CLIENTS], &[CROWD], IDLE), None);
    }
}
