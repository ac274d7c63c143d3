//! The `open` row of `headwater status`: reports open transactions, and those that block
//! `read_committed` consumers.

use super::{Row, line, things};
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, float, integer_label, list, null, object, value};
use crate::commands::status::metrics::Metrics;
use crate::commands::status::paint::Paint;
use crate::commands::status::text::duration;

pub const ROW: Row = Row { read, lines, fields, findings };

/// The maximum number of partitions blocked by open transactions that the text output lists. The
/// JSON output lists all.
const SHOWN: usize = 3;

#[derive(Debug)]
pub struct Transactions {
    /// Open transactions, counted once for each partition that they have written to.
    pub open: u64,
    /// Partitions with a transaction that is older than the maximum transaction timeout.
    pub late: u64,
    /// The partitions in which an open transaction blocks `read_committed` consumers, the
    /// longest-blocked first.
    pub held_back: Vec<HeldBack>,
}

/// A partition whose `read_committed` consumers wait for a transaction.
#[derive(Debug)]
pub struct HeldBack {
    pub topic: String,
    pub partition: String,
    pub producer_id: String,
    /// The transactional id; empty if no coordinator knows the producer.
    pub transactional_id: String,
    pub seconds: f64,
}

fn read(health: &mut Health, metrics: &Metrics<'_>) {
    let samples = metrics.second;
    let held_back =
        samples.of("headwater_partition_held_back_seconds").iter().map(|(labels, seconds)| {
            let label = |name: &str| labels.get(name).cloned().unwrap_or_default();
            HeldBack {
                topic: label("topic"),
                partition: label("partition"),
                producer_id: label("producer_id"),
                transactional_id: label("transactional_id"),
                seconds: *seconds,
            }
        });
    health.transactions = samples.plain("headwater_open_transactions").map(|open| Transactions {
        open: open as u64,
        late: metrics.count("kafka_server_replicamanager_partitionswithlatetransactionscount"),
        held_back: held_back.collect(),
    });
}

impl HeldBack {
    fn text(&self) -> String {
        let who = match &*self.transactional_id {
            "" => format!("producer {}, which has no transactional id", self.producer_id),
            id => format!("{id} (producer {})", self.producer_id),
        };
        format!("{}-{} waits {} for {who}", self.topic, self.partition, duration(self.seconds))
    }
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let Some(known) = health.transactions.as_ref().filter(|known| known.open > 0) else {
        return Vec::new();
    };
    let how = if known.open > 1 { ", each counted once per partition" } else { "" };
    let mut lines =
        vec![line(paint, "open", &format!("{}{how}", things(known.open, "transaction")))];
    lines.extend(known.held_back.iter().take(SHOWN).map(|it| line(paint, "", &it.text())));
    lines
}

fn fields(health: &Health, out: &mut Object) {
    let transactions = health.transactions.as_ref().map_or_else(null, |known| {
        let held_back = known.held_back.iter().map(|it| {
            let id = Some(&it.transactional_id).filter(|id| !id.is_empty());
            object([
                ("topic", value(&it.topic)),
                ("partition", integer_label(&it.partition)),
                ("producer_id", integer_label(&it.producer_id)),
                ("transactional_id", value(id)),
                ("seconds", float(it.seconds)),
            ])
        });
        object([
            ("open", value(known.open)),
            ("late_partitions", value(known.late)),
            ("held_back", list(held_back)),
        ])
    });
    out.insert("transactions", transactions);
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let late = health.transactions.as_ref().map_or(0, |known| known.late);
    if late == 0 {
        return Vec::new();
    }
    let text = format!(
        "hanging transactions hold back {}; see kafka-transactions",
        things(late, "partition")
    );
    vec![(Severity::Warning, text)]
}
