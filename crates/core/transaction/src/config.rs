//! The settings of the transaction coordinator.

use headwater_base::PlantedBug;

/// The coordinator's configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionConfig {
    /// The largest transaction timeout that a producer may request (`transaction.max.timeout.ms`).
    pub max_timeout_ms: i32,
    /// How long an inactive transactional id is kept (`transactional.id.expiration.ms`).
    pub id_expiration_ms: i64,
    /// How often expired transactional ids are removed
    /// (`transaction.remove.expired.transaction.cleanup.interval.ms`).
    pub id_expiration_interval_ms: i64,
    /// A deliberately injected bug, used to check that the simulation tests detect it.
    pub planted: PlantedBug,
}

impl Default for TransactionConfig {
    fn default() -> Self {
        Self {
            max_timeout_ms: 900_000,
            id_expiration_ms: 604_800_000,
            id_expiration_interval_ms: 3_600_000,
            planted: PlantedBug::Nothing,
        }
    }
}
