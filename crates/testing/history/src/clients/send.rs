//! A test client that writes records with an idempotent, non-transactional producer, and records
//! each send in the test history.

use headwater_client::{Producer, Record, Result};
use headwater_history::format::{EventKind, Step};

use super::{Cluster, NUMBERS};
use crate::recorder::Recorder;

/// Writes a record to each partition, round after round, until it is killed or a record fails.
pub async fn send(cluster: &Cluster, mut recorder: Recorder) -> Result<()> {
    let producer =
        Producer::from_properties(&cluster.runtime, &cluster.with(&[("linger.ms", "0")]))?;
    let mut value = u64::from(recorder.client()) * NUMBERS;
    loop {
        recorder.begin(false, Vec::new());
        let mut sent = Vec::new();
        for place in cluster.places() {
            value += 1;
            let partition = place.to_string();
            let step = Step::Send { partition: partition.clone(), value, offset: None };
            recorder.write(EventKind::Add, vec![step]);
            let record =
                Record::new(&place.topic, value.to_string()).with_partition(place.partition.0);
            sent.push((partition, value, producer.enqueue(record).await?));
        }
        let mut steps = Vec::new();
        for (partition, value, delivery) in sent {
            let offset = Some(delivery.await?.offset).filter(|offset| *offset >= 0);
            steps.push(Step::Send { partition, value, offset });
        }
        recorder.write(EventKind::Done, steps);
        cluster.runtime.sleep(cluster.pause).await;
    }
}
