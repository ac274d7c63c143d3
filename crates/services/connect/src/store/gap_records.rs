//! The records that store gaps among the source offsets.
//!
//! To Java workers they are the offsets of a connector with an empty name, which cannot exist. A
//! gap has two records, so that a task and an operator never overwrite each other's change:
//!
//! | Key | Value | Writer |
//! | --- | --- | --- |
//! | `["",{"type":"gap","connector":NAME,"id":ID}]` | the latest occurrence | the task |
//! | `["",{"type":"gap-state","connector":NAME,"id":ID}]` | what was done about one revision | any worker |

use std::collections::BTreeMap;
use std::ops::Not;

use headwater_client::shared::LogEntry;
use headwater_connector_api::Fields;
use headwater_connector_api::gaps::{Gap, GapState, GapSubject, Repair, StoredGap};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::json_entry;

/// The connector name in the keys of the worker's own records.
pub(super) const NO_CONNECTOR: &str = "";
const OCCURRENCE: &str = "gap";
const RESOLUTION: &str = "gap-state";

/// The latest occurrence of a gap. Its values are scalars, as Kafka requires of an offset.
#[derive(Serialize, Deserialize)]
struct Occurrence {
    revision: i64,
    subject_type: String,
    subject: String,
    kind: String,
    cause: String,
    position: String,
    remedy: String,
    repair: String,
    /// A JSON object as text.
    details: String,
    occurrences: u64,
    first_position: String,
    opened_ms: i64,
    task: u32,
}

/// What was done about one revision of a gap. It does not apply to any other revision.
#[derive(Serialize, Deserialize)]
struct Resolution {
    revision: i64,
    state: String,
    repair: String,
    repair_error: Option<String>,
    #[serde(flatten)]
    details: RepairDetails,
}

/// What the worker stores about a gap's repair, beside what its task sees.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RepairDetails {
    /// Whether the repair was requested with `force`.
    pub is_forced: bool,
    /// Whether the task's snapshot follows if the worker cannot repair the gap.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub may_snapshot: bool,
    /// Whether any occurrence was acknowledged since the last successful repair. This field alone
    /// also applies to later revisions.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub was_acknowledged: bool,
    /// When the worker's last pass began. The sinks had then passed the old records of moved keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began_ms: Option<i64>,
    /// What the repair has written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub summary: Option<String>,
}

#[derive(Default)]
struct Records {
    occurrence: Option<Occurrence>,
    resolution: Option<Resolution>,
}

/// The gaps of all connectors.
#[derive(Default)]
pub(crate) struct GapRecords {
    by_connector: BTreeMap<String, BTreeMap<String, Records>>,
    /// Grows with each applied record.
    pub(super) version: u64,
}

impl GapRecords {
    /// Applies a record whose key has [`NO_CONNECTOR`]. Returns `None` if it is malformed.
    pub(super) fn apply(&mut self, key: &Fields, value: Option<&[u8]>) -> Option<()> {
        let (connector, id) = (key.text("connector")?, key.text("id")?);
        let gaps = self.by_connector.entry(connector.to_owned()).or_default();
        let records = gaps.entry(id.to_owned()).or_default();
        match key.text("type")? {
            OCCURRENCE => {
                records.occurrence = value.map(serde_json::from_slice).transpose().ok()?
            }
            RESOLUTION => {
                records.resolution = value.map(serde_json::from_slice).transpose().ok()?
            }
            // A later release may store other types.
            _ => {}
        }

        if records.occurrence.is_none() && records.resolution.is_none() {
            gaps.remove(id);
        }
        self.version += 1;
        Some(())
    }

    /// A connector's gaps in every state, oldest first.
    pub(super) fn of(&self, connector: &str) -> Vec<StoredGap> {
        let records = self.by_connector.get(connector).into_iter().flatten();
        let mut gaps = Vec::from_iter(records.filter_map(|(id, records)| records.gap(id)));
        gaps.sort_by_key(|gap| gap.opened_ms);
        gaps
    }

    pub(super) fn details(&self, connector: &str, id: &str) -> RepairDetails {
        let records = self.by_connector.get(connector).and_then(|gaps| gaps.get(id));
        records.map(Records::details).unwrap_or_default()
    }
}

impl Records {
    fn details(&self) -> RepairDetails {
        let was_acknowledged =
            self.resolution.as_ref().is_some_and(|it| match parse(&STATES, &it.state) {
                GapState::Acknowledged => true,
                GapState::Repaired => false,
                _ => it.details.was_acknowledged,
            });
        let current = self.current_resolution().map(|it| it.details.clone());
        RepairDetails { was_acknowledged, ..current.unwrap_or_default() }
    }

    fn current_resolution(&self) -> Option<&Resolution> {
        let revision = self.occurrence.as_ref()?.revision;
        self.resolution.as_ref().filter(|it| it.revision == revision)
    }

    fn gap(&self, id: &str) -> Option<StoredGap> {
        let it = self.occurrence.as_ref()?;
        let subject = match it.subject_type.as_str() {
            "table" => GapSubject::Table(it.subject.clone()),
            "topic" => GapSubject::Topic(it.subject.clone()),
            "connector" => GapSubject::Connector,
            _ => GapSubject::Resource(it.subject.clone()),
        };
        let details = serde_json::from_str(&it.details).ok();
        let gap = Gap::new(subject, &it.kind, &it.cause)
            .at(&it.position)
            .with_remedy(&it.remedy)
            .repaired_by(parse(&REPAIRS, &it.repair))
            .with_details(details.as_ref().and_then(Fields::from_json).unwrap_or_default());

        let mut stored = StoredGap::new(gap, it.task, it.opened_ms);
        stored.id = id.to_owned();
        stored.revision = it.revision;
        stored.occurrences = it.occurrences;
        stored.first_position.clone_from(&it.first_position);

        if let Some(resolution) = self.current_resolution() {
            stored.state = parse(&STATES, &resolution.state);
            stored.gap.repair = parse(&REPAIRS, &resolution.repair);
            stored.repair_error.clone_from(&resolution.repair_error);
        }
        Some(stored)
    }
}

// The first row of each table also stands for the names that a later release may add.
const STATES: [(GapState, &str); 4] = [
    (GapState::Open, "open"),
    (GapState::Repairing, "repairing"),
    (GapState::Acknowledged, "acknowledged"),
    (GapState::Repaired, "repaired"),
];
const REPAIRS: [(Repair, &str); 3] =
    [(Repair::Manual, "manual"), (Repair::Task, "task"), (Repair::Verification, "verification")];

fn parse<T: Copy>(table: &[(T, &str)], name: &str) -> T {
    table.iter().find(|row| row.1 == name).unwrap_or(&table[0]).0
}

fn name<T: PartialEq>(table: &[(T, &str)], value: &T) -> String {
    table.iter().find(|row| row.0 == *value).unwrap_or(&table[0]).1.to_owned()
}

pub(super) fn key(kind: &str, connector: &str, id: &str) -> String {
    let fields = Fields::new().with("type", kind).with("connector", connector).with("id", id);
    format!("[{},{fields}]", Value::from(NO_CONNECTOR))
}

pub(super) fn occurrence_entry(connector: &str, stored: &StoredGap) -> LogEntry {
    let gap = &stored.gap;
    let occurrence = Occurrence {
        revision: stored.revision,
        subject_type: gap.subject.type_name().to_owned(),
        subject: gap.subject.name().to_owned(),
        kind: gap.kind.clone(),
        cause: gap.cause.clone(),
        position: gap.position.clone(),
        remedy: gap.remedy.clone(),
        repair: name(&REPAIRS, &gap.repair),
        details: gap.details.to_string(),
        occurrences: stored.occurrences,
        first_position: stored.first_position.clone(),
        opened_ms: stored.opened_ms,
        task: stored.task,
    };
    json_entry(key(OCCURRENCE, connector, &stored.id), &json!(occurrence))
}

pub(super) fn resolution_entry(
    connector: &str,
    stored: &StoredGap,
    details: RepairDetails,
) -> LogEntry {
    let resolution = Resolution {
        revision: stored.revision,
        state: name(&STATES, &stored.state),
        repair: name(&REPAIRS, &stored.gap.repair),
        repair_error: stored.repair_error.clone(),
        details,
    };
    json_entry(key(RESOLUTION, connector, &stored.id), &json!(resolution))
}

pub(super) fn deletions(connector: &str, id: &str) -> [LogEntry; 2] {
    [OCCURRENCE, RESOLUTION].map(|kind| LogEntry::delete(key(kind, connector, id)))
}

#[cfg(test)]
mod tests {
    use headwater_connector_api::tables::DEFERRED_SNAPSHOT;

    use super::*;

    /// One key and its value on each line, separated by a tab.
    const FIXTURE: &str = include_str!("../../testdata/gaps.tsv");

    fn apply(records: &mut GapRecords, entry: &LogEntry) {
        let (_, key): (String, Value) = serde_json::from_slice(&entry.key).expect("a key");
        let key = Fields::from_json(&key).expect("an object");
        records.apply(&key, entry.value.as_deref()).expect("a valid record");
    }

    fn fixture() -> (Vec<LogEntry>, GapRecords) {
        let pairs = FIXTURE.lines().filter_map(|line| line.split_once('\t'));
        let entries = Vec::from_iter(pairs.map(|(key, value)| LogEntry::put(key, value)));
        let mut records = GapRecords::default();
        entries.iter().for_each(|entry| apply(&mut records, entry));
        (entries, records)
    }

    #[test]
    fn the_stored_format_is_read_and_written() {
        let (entries, records) = fixture();
        let [stored] = &records.of("shop")[..] else { panic!("one gap") };
        assert_eq!(stored.gap.subject, GapSubject::Table("orders".into()));
        assert_eq!((stored.state, stored.gap.repair), (GapState::Repairing, Repair::Task));
        assert_eq!((stored.gap.details.integer("oid"), &stored.id), (Some(7), &stored.gap.id()));
        let details = records.details("shop", &stored.id);
        assert_eq!(details, RepairDetails { is_forced: true, ..RepairDetails::default() });

        let value = |entry: &LogEntry| {
            serde_json::from_slice::<Value>(entry.value.as_deref().expect("a value")).ok()
        };
        let written = [occurrence_entry("shop", stored), resolution_entry("shop", stored, details)];
        for (written, expected) in written.iter().zip(&entries) {
            assert_eq!((&written.key, value(written)), (&expected.key, value(expected)));
        }
    }

    #[test]
    fn the_details_of_a_repair_are_read() {
        let (_, mut records) = fixture();
        let line = include_str!("../../testdata/gap-repair-details.tsv");
        let (key, value) = line.split_once('\t').expect("a key and a value");
        apply(&mut records, &LogEntry::put(key, value));

        let expected = RepairDetails {
            is_forced: false,
            may_snapshot: true,
            was_acknowledged: true,
            began_ms: Some(1_798_000_070_000),
            summary: Some("The repair wrote no event.".to_owned()),
        };
        assert_eq!(records.details("shop", "7ab994552831"), expected);
    }

    #[test]
    fn a_deferred_snapshot_is_read() {
        let mut records = GapRecords::default();
        let line = include_str!("../../testdata/gap-deferred-snapshot.tsv");
        let (key, value) = line.split_once('\t').expect("a key and a value");
        apply(&mut records, &LogEntry::put(key, value));

        let [stored] = &records.of("shop")[..] else { panic!("one gap") };
        assert_eq!(stored.gap.details, Fields::new().with(DEFERRED_SNAPSHOT, true));
    }

    #[test]
    fn a_late_acknowledgement_does_not_end_a_newer_occurrence() {
        let (_, mut records) = fixture();
        let mut earlier = records.of("shop").remove(0);
        let mut newer = earlier.clone();
        newer.revision += 1;
        earlier.state = GapState::Acknowledged;

        apply(&mut records, &occurrence_entry("shop", &newer));
        apply(&mut records, &resolution_entry("shop", &earlier, RepairDetails::default()));
        assert_eq!(records.of("shop")[0].state, GapState::Open);
        assert!(records.details("shop", &newer.id).was_acknowledged);

        deletions("shop", &newer.id).iter().for_each(|entry| apply(&mut records, entry));
        assert!(records.of("shop").is_empty());
    }
}
