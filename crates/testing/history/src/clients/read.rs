//! `read_committed` consumers.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::admin::OffsetSpec;
use headwater_client::consumer::RebalanceListener;
use headwater_client::{Admin, Consumer, Error, ErrorKind, Result, TopicPartition};
use headwater_history::format::{EventKind, Placed, Step};

use super::Cluster;
use crate::recorder::Recorder;

/// The number of end offset checks after which an open transaction is considered hanging.
const MAX_TRIES: usize = 600;

impl Cluster {
    fn consumer(&self, isolation_level: &str) -> Result<Consumer> {
        let given = self.with(&[
            ("auto.offset.reset", "earliest"),
            ("isolation.level", isolation_level),
            ("enable.auto.commit", "false"),
        ]);
        let consumer = Consumer::from_properties(&self.runtime, &given)?;
        if given.contains_key("group.id") {
            consumer.subscribe(&[&self.topic])?;
        } else {
            consumer.assign(self.places());
        }
        Ok(consumer)
    }

    /// The end offsets of all partitions at the consumer's isolation level.
    async fn ends(&self, consumer: &Consumer) -> Result<BTreeMap<TopicPartition, i64>> {
        let asked = self.places().into_iter().map(|place| (place, OffsetSpec::Latest)).collect();
        let mut ends = BTreeMap::new();
        for (place, listed) in consumer.list_offsets(asked).await {
            ends.insert(place, listed?.offset);
        }
        Ok(ends)
    }
}

/// Polls once and groups the records by partition.
async fn poll(consumer: &Consumer, timeout: Duration) -> Result<BTreeMap<String, Vec<Placed>>> {
    let batch = consumer.poll(timeout).await?;
    let mut polled: BTreeMap<String, Vec<Placed>> = BTreeMap::new();
    for record in batch.records() {
        // A non-numeric value is recorded as 0, which no producer sends.
        let text = std::str::from_utf8(record.value().unwrap_or_default()).unwrap_or_default();
        let placed = Placed { offset: record.offset(), value: text.parse().unwrap_or(0) };
        polled.entry(format!("{}-{}", record.topic, record.partition)).or_default().push(placed);
    }
    Ok(polled)
}

/// A rebalance listener that records a seek in the test history for each assigned partition,
/// because the member resumes from the committed offset instead of its previous position.
#[derive(Clone, Default)]
struct Seeks(Rc<RefCell<Vec<Step>>>);

impl RebalanceListener for Seeks {
    fn assigned(&mut self, partitions: &[TopicPartition]) {
        self.0
            .borrow_mut()
            .extend(partitions.iter().map(|place| Step::Seek { partition: place.to_string() }));
    }
}

/// Consumes until the process is killed: all partitions, or as a group member if `group.id` is set.
pub async fn read(cluster: &Cluster, mut recorder: Recorder) -> Result<()> {
    let consumer = cluster.consumer("read_committed")?;
    let seeks = Seeks::default();
    consumer.set_listener(seeks.clone());
    loop {
        recorder.begin(false, Vec::new());
        match poll(&consumer, Duration::from_millis(500)).await {
            Ok(polled) => {
                let step = |(partition, records)| Step::Poll { partition, records };
                let mut steps = seeks.0.take();
                steps.extend(polled.into_iter().map(step));
                recorder.write(EventKind::Done, steps);
            }
            Err(_) => recorder.write(EventKind::Failed, Vec::new()),
        }
    }
}

/// Waits until no transaction is open, then records the final logs, end offsets and committed
/// offsets.
pub async fn finish(cluster: &Cluster, mut recorder: Recorder, ids: &[String]) -> Result<()> {
    let committed = cluster.consumer("read_committed")?;
    let all = cluster.consumer("read_uncommitted")?;

    let mut ends = cluster.ends(&all).await?;
    for tries in 0.. {
        let stable = cluster.ends(&committed).await?;
        ends = cluster.ends(&all).await?;
        if stable == ends {
            break;
        }
        if tries == MAX_TRIES {
            let why = format!("a transaction hangs: stable up to {stable:?} of {ends:?}");
            return Err(Error::new(ErrorKind::IllegalState, why));
        }
        cluster.runtime.sleep(Duration::from_millis(100)).await;
    }

    recorder.begin(false, Vec::new());
    let places = cluster.places().into_iter();
    let mut logs: BTreeMap<String, Vec<Placed>> =
        places.map(|place| (place.to_string(), Vec::new())).collect();
    loop {
        for (partition, records) in poll(&committed, Duration::from_millis(200)).await? {
            logs.entry(partition).or_default().extend(records);
        }
        let positions = committed.positions();
        // Compare the consumer's positions, not record offsets, with the end offsets, because a log
        // may end with transaction markers.
        if ends.iter().all(|(place, end)| positions.get(place).is_some_and(|at| at.offset >= *end))
        {
            break;
        }
    }

    let mut steps: Vec<Step> =
        logs.into_iter().map(|(partition, records)| Step::Log { partition, records }).collect();
    steps.extend(
        ends.into_iter().map(|(place, offset)| Step::End { partition: place.to_string(), offset }),
    );
    let admin = Admin::from_properties(&cluster.runtime, &cluster.with(&[]))?;
    for id in ids {
        steps.extend(cluster.fetch_offset(&admin, id).await?);
    }

    recorder.write(EventKind::Done, steps);
    Ok(())
}
