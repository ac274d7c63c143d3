//! The properties in which the stored plans of persistent queries differ.

use serde::{Deserialize, Serialize};

/// The format that a plan got when its query was first created. The formats have different stores
/// and repartition topics, and a query's input may have expired. So a plan is never converted, and
/// OR REPLACE keeps its format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredFormat", into = "StoredFormat")]
pub struct PlanFormat(Level);

/// Plan formats 1 to 3. Each has the properties of those before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    Basic,
    Watermarks,
    #[default]
    SourceOrder,
}

impl PlanFormat {
    /// The format of a push query, which runs in one task and has no internal topics.
    pub(crate) const LOCAL: PlanFormat = PlanFormat(Level::Watermarks);

    /// Whether watermarks close its windows.
    pub(crate) fn uses_watermarks(self) -> bool {
        self.0 >= Level::Watermarks
    }

    /// Whether the planner has checked the partitioning of the sources that it joins or groups by
    /// their keys.
    pub fn checks_partitioning(self) -> bool {
        self.0 >= Level::Watermarks
    }

    /// Whether its internal topics have limits of their own for the sizes and times of records.
    pub fn configures_internal_topics(self) -> bool {
        self.0 >= Level::Watermarks
    }

    /// Whether a SELECT can scan its store instead of its topic. A store of windows then keeps them
    /// as long as the topic does.
    pub fn stores_all_rows(self) -> bool {
        self.0 >= Level::Watermarks
    }

    /// Whether LATEST_BY_OFFSET and EARLIEST_BY_OFFSET can store the source position of a value.
    pub(crate) fn stores_positions(self) -> bool {
        self.0 >= Level::Watermarks
    }

    /// Whether it has the stores that restore the order of its sources after a repartition.
    pub(crate) fn restores_order(self) -> bool {
        self.0 >= Level::SourceOrder
    }

    /// Whether joined tables keep their earlier rows, and collected values their positions, for the
    /// records that an outer join of streams delays.
    pub(crate) fn expects_delays(self) -> bool {
        self.0 >= Level::SourceOrder
    }

    /// Whether the planner has checked the partitioning of every table, and the bytes of its keys.
    pub(crate) fn checks_all_keys(self) -> bool {
        self.0 >= Level::SourceOrder
    }

    /// Whether it removes expired windows from its changelogs itself.
    pub(crate) fn purges_changelogs(self) -> bool {
        self.0 >= Level::SourceOrder
    }

    /// Whether the sums of a table's doubles are stored without rounding.
    pub(crate) fn keeps_exact_sums(self) -> bool {
        self.0 >= Level::SourceOrder
    }

    /// Whether it stores the results of a table's steps that read the clock or a random number.
    pub(crate) fn stores_volatile_results(self) -> bool {
        self.0 >= Level::SourceOrder
    }

    /// Whether a join of tables has always removed the results of a deleted row.
    pub(crate) fn joins_all_deletions(self) -> bool {
        self.0 >= Level::SourceOrder
    }
}

/// The members of a plan's stored options that give its format.
#[derive(Serialize, Deserialize)]
struct StoredFormat {
    watermarks: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    source_order: bool,
}

impl From<StoredFormat> for PlanFormat {
    fn from(stored: StoredFormat) -> PlanFormat {
        PlanFormat(match stored {
            StoredFormat { source_order: true, .. } => Level::SourceOrder,
            StoredFormat { watermarks: true, .. } => Level::Watermarks,
            StoredFormat { .. } => Level::Basic,
        })
    }
}

impl From<PlanFormat> for StoredFormat {
    fn from(PlanFormat(level): PlanFormat) -> StoredFormat {
        StoredFormat {
            watermarks: level >= Level::Watermarks,
            source_order: level >= Level::SourceOrder,
        }
    }
}
