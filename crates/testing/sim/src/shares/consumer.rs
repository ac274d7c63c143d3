//! A member of the share group. It accepts most records, releases or rejects some, and at times
//! stalls past its locks or drops its connection.

use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_protocol::Records;
use headwater_protocol::messages::share_acknowledge_request::{
    AcknowledgePartition, AcknowledgeTopic, AcknowledgementBatch, ShareAcknowledgeRequest,
};
use headwater_protocol::messages::share_acknowledge_response::ShareAcknowledgeResponse;
use headwater_protocol::messages::share_fetch_request::{
    FetchPartition, FetchTopic, ShareFetchRequest,
};
use headwater_protocol::messages::share_fetch_response::{PartitionData, ShareFetchResponse};
use headwater_protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use headwater_protocol::messages::share_group_heartbeat_response::ShareGroupHeartbeatResponse;
use headwater_records::{Record, Scratch, batches};
use headwater_runtime::Random;
use headwater_share::{AcknowledgeType, parse_deliver_at};

use super::history::{Acknowledgement, Delivery};
use super::{GROUP, LOCK, TOPIC, Workload};
use crate::client::{Connection, Lost};
use crate::routes::Destination;
use crate::workload::Stage;

/// Errors of a partition that clients of a cluster with faults must expect.
const EXPECTED: [ErrorCode; 6] = [
    ErrorCode::NotLeaderOrFollower,
    ErrorCode::KafkaStorageError,
    ErrorCode::UnknownTopicId,
    ErrorCode::UnknownTopicOrPartition,
    ErrorCode::CorruptMessage,
    ErrorCode::UnknownServerError,
];

pub(super) async fn consume(workload: Rc<Workload>, number: u64) {
    let client = &workload.client;
    let mut random = Random::new(workload.client.runtime.random_u64());
    let mut member_epoch = 0;
    let mut assigned = Vec::new();

    for session in 0.. {
        if workload.switch.stage() == Stage::Over {
            return;
        }
        if let Ok(response) = heartbeat(&workload, format!("member-{number}"), member_epoch).await {
            member_epoch = if response.error_code == 0 { response.member_epoch } else { 0 };
            if let Some(assignment) = response.assignment {
                assigned = assignment
                    .topic_partitions
                    .into_iter()
                    .flat_map(|topic| topic.partitions)
                    .collect();
            }
        }

        if !assigned.is_empty() {
            // Use a new member id for each share session, so that the session does not inherit the
            // previous one's record locks.
            let member = format!("member-{number}-{session}");
            let partition = random.pick(&assigned);
            if let Err(lost) = Session::run(&workload, member, partition, &mut random).await {
                client.tell(format_args!("share consumer {number}, partition {partition}: {lost}"));
            }
        }

        client.pause(Duration::from_millis(20)).await;
    }
}

async fn heartbeat(
    workload: &Workload,
    member_id: String,
    member_epoch: i32,
) -> Result<ShareGroupHeartbeatResponse, Lost> {
    let mut connection = workload.client.connect().await?;
    connection.turn_to(Destination::Group(GROUP)).await?;
    let group_id = GROUP.to_owned();
    let subscribed_topic_names = Some(vec![TOPIC.to_owned()]);
    let request = ShareGroupHeartbeatRequest {
        group_id,
        member_id,
        member_epoch,
        rack_id: None,
        subscribed_topic_names,
    };
    connection.ask(1, &request).await
}

/// Visits each record of some batches.
pub(super) fn each_record(
    records: &Records,
    mut visit: impl FnMut(Record<'_>),
) -> Result<(), Lost> {
    let Records::Bytes(bytes) = records else { return Ok(()) };
    let mut scratch = Scratch::default();
    let mut space = Vec::new();
    for batch in batches(bytes) {
        let batch = batch
            .and_then(|batch| batch.verify_crc().map(|()| batch))
            .map_err(|it| Lost(it.to_string()))?;
        let records = batch
            .records(&mut scratch, &mut space, usize::MAX)
            .expect("a batch with a valid checksum");
        records.for_each(|record| visit(record.expect("a batch with a valid checksum")));
    }
    Ok(())
}

struct Session<'a> {
    workload: &'a Workload,
    connection: Connection,
    broker: std::net::SocketAddr,
    member: String,
    partition: i32,
    next_epoch: i32,
}

impl<'a> Session<'a> {
    async fn run(
        workload: &'a Workload,
        member: String,
        partition: i32,
        random: &mut Random,
    ) -> Result<(), Lost> {
        let mut connection = workload.client.connect().await?;
        let leader = workload
            .client
            .leader(workload.place(partition))
            .ok_or_else(|| Lost("no leader".to_owned()))?;
        connection.turn_to(Destination::Partition(TOPIC, workload.topic_id, partition)).await?;
        let mut session =
            Self { workload, connection, broker: leader.address, member, partition, next_epoch: 0 };

        for _ in 0..random.between(2, 15) {
            let delivered = session.fetch(random).await?;
            if delivered.is_empty() {
                continue;
            }
            if random.chance(25) {
                return Ok(());
            }

            let work = if random.chance(40) {
                LOCK + LOCK / 4
            } else {
                Duration::from_millis(random.below(60))
            };
            workload.client.runtime.sleep(work).await;
            session.acknowledge(delivered, random).await?;
        }

        Ok(())
    }

    fn next_epoch(&mut self) -> i32 {
        self.next_epoch += 1;
        self.next_epoch - 1
    }

    fn true_epoch(&self) -> Option<i32> {
        self.workload.true_epoch(self.broker, self.partition)
    }

    /// Checks a response's error code. Any error ends the share session; one that is in neither
    /// `EXPECTED` nor `also` is also recorded as unexpected.
    fn check(&self, api: &str, code: i16, also: &[ErrorCode]) -> Result<(), Lost> {
        let error = ErrorCode::from_code(code);
        if error == ErrorCode::None {
            return Ok(());
        }
        let what = format!("{api}: {}", error.name());
        if !EXPECTED.contains(&error) && !also.contains(&error) {
            self.workload.history.borrow_mut().unexpected.push(what.clone());
        }
        Err(Lost(what))
    }

    /// Fetches once and returns the indexes of the new deliveries in the history.
    async fn fetch(&mut self, random: &mut Random) -> Result<Range<usize>, Lost> {
        let partitions =
            vec![FetchPartition { partition_index: self.partition, ..FetchPartition::default() }];
        let request = ShareFetchRequest {
            group_id: Some(GROUP.to_owned()),
            member_id: Some(self.member.clone()),
            share_session_epoch: self.next_epoch(),
            max_wait_ms: 200,
            min_bytes: random.pick(&[0, 1, 1, 300]),
            max_bytes: random.pick(&[200, 1 << 20]),
            max_records: random.pick(&[1, 5, 50]),
            batch_size: random.pick(&[2, 50]),
            share_acquire_mode: random.pick(&[0, 1]),
            topics: vec![FetchTopic { topic_id: self.workload.topic_id, partitions }],
            ..ShareFetchRequest::default()
        };

        let requested = self.workload.now();
        let epoch = self.true_epoch();
        let response: ShareFetchResponse = self.connection.ask(2, &request).await?;
        self.check("ShareFetch", response.error_code, &[])?;

        let data = response
            .responses
            .into_iter()
            .flat_map(|topic| topic.partitions)
            .next()
            .unwrap_or_default();
        self.check("ShareFetch", data.error_code, &[])?;
        let mut deliveries =
            self.deliveries(&data, requested, epoch.filter(|_| epoch == self.true_epoch()))?;

        let mut history = self.workload.history.borrow_mut();
        let acquired: i64 =
            data.acquired_records.iter().map(|it| it.last_offset - it.first_offset + 1).sum();
        if acquired != deliveries.len() as i64 {
            history
                .unexpected
                .push(format!("{:?} acquired, {deliveries:?} sent", data.acquired_records));
        }

        let first = history.deliveries.len();
        history.deliveries.append(&mut deliveries);
        Ok(first..history.deliveries.len())
    }

    fn deliveries(
        &self,
        data: &PartitionData,
        requested: Duration,
        epoch: Option<i32>,
    ) -> Result<Vec<Delivery>, Lost> {
        let (received, wall_ms) =
            (self.workload.now(), self.workload.client.runtime.wall_clock_ms());
        let mut deliveries = Vec::new();

        each_record(&data.records, |record| {
            let mut ranges = data.acquired_records.iter();
            let range =
                ranges.find(|it| (it.first_offset..=it.last_offset).contains(&record.offset.0));
            deliveries.extend(range.map(|range| {
                Delivery {
                    record: (self.partition, record.offset.0),
                    key: record.key.unwrap_or_default().to_vec(),
                    due_in_ms: record
                        .headers()
                        .find_map(|it| parse_deliver_at(it.value?))
                        .map(|due| due - wall_ms),
                    count: range.delivery_count,
                    epoch,
                    requested,
                    received,
                    acknowledgement: None,
                }
            }));
        })?;

        Ok(deliveries)
    }

    async fn acknowledge(
        &mut self,
        delivered: Range<usize>,
        random: &mut Random,
    ) -> Result<(), Lost> {
        let sent = self.workload.now();
        let mut acknowledgement_batches = Vec::new();
        for delivery in &mut self.workload.history.borrow_mut().deliveries[delivered.clone()] {
            let kind = match random.below(10) {
                0 => AcknowledgeType::Reject,
                1 | 2 => AcknowledgeType::Release,
                _ => AcknowledgeType::Accept,
            };
            delivery.acknowledgement =
                Some(Acknowledgement { kind, sent, confirmed: None, lock_was_valid: false });
            let (first_offset, last_offset) = (delivery.record.1, delivery.record.1);
            acknowledgement_batches.push(AcknowledgementBatch {
                first_offset,
                last_offset,
                acknowledge_types: vec![kind as i8],
            });
        }

        let partitions =
            vec![AcknowledgePartition { partition_index: self.partition, acknowledgement_batches }];
        let request = ShareAcknowledgeRequest {
            group_id: Some(GROUP.to_owned()),
            member_id: Some(self.member.clone()),
            share_session_epoch: self.next_epoch(),
            is_renew_ack: false,
            topics: vec![AcknowledgeTopic { topic_id: self.workload.topic_id, partitions }],
        };

        let response: ShareAcknowledgeResponse = self.connection.ask(2, &request).await?;
        self.check("ShareAcknowledge", response.error_code, &[])?;
        let code = response.responses[0].partitions[0].error_code;

        let now = self.workload.now();
        let epoch = self.true_epoch();
        for delivery in &mut self.workload.history.borrow_mut().deliveries[delivered] {
            let is_same_epoch = epoch.is_some() && epoch == delivery.epoch;
            let acknowledgement = delivery.acknowledgement.as_mut().expect("it was just sent");
            acknowledgement.confirmed = (code == 0).then_some(now);
            acknowledgement.lock_was_valid =
                is_same_epoch && now < delivery.requested + LOCK - LOCK / 10;
        }

        let also = [
            ErrorCode::InvalidRecordState,
            ErrorCode::InvalidRequest,
            ErrorCode::CoordinatorNotAvailable,
        ];
        self.check("ShareAcknowledge", code, &also)
    }
}
