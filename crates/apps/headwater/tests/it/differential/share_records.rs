//! Compares Headwater with Kafka on ShareFetch and ShareAcknowledge: share sessions, acquired
//! offset ranges, and valid and invalid acknowledgements.

use headwater_base::Uuid;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::alter_share_group_offsets_response::AlterShareGroupOffsetsResponse;
use headwater_protocol::messages::share_acknowledge_request::{
    AcknowledgePartition, AcknowledgeTopic, AcknowledgementBatch, ShareAcknowledgeRequest,
};
use headwater_protocol::messages::share_fetch_request::{
    self as fetch, FetchPartition, FetchTopic, ShareFetchRequest,
};

use super::share_groups::{alter_request, ask, create, describe_offsets, wait_until_initialized};
use super::state::{append, batch};
use super::target::Target;

const TOPIC: &str = "queue";
/// The maximum wait of a fetch that expects records. It returns as soon as it has them.
const LONG_WAIT_MS: i32 = 20_000;
const ACCEPT: i8 = 1;
const RELEASE: i8 = 2;
const REJECT: i8 = 3;
const RENEW: i8 = 4;

pub fn chapter(target: &mut Target) {
    create(target, TOPIC, 1);
    for _ in 0..3 {
        append(target, TOPIC, 0, batch(1_700_000_000_000, &["a", "b", "c", "d"]));
    }
    for version in 1..=2 {
        let group = format!("queue-v{version}");
        let _: AlterShareGroupOffsetsResponse = target.call(
            ApiKey::AlterShareGroupOffsets,
            0,
            &alter_request(&group, &[(TOPIC, 0, 0)]),
        );
        wait_until_initialized(target, &group);
        let mut member = Member { group, topic_id: target.topic_id(TOPIC), version, next_epoch: 0 };
        member.without_session(target);
        member.deliveries(target);
        member.wrong_acknowledgements(target);
        member.close(target);
    }
}

struct Member {
    group: String,
    topic_id: Uuid,
    version: i16,
    next_epoch: i32,
}

impl Member {
    fn epoch(&mut self) -> i32 {
        self.next_epoch += 1;
        self.next_epoch - 1
    }

    fn fetch_request(&self, share_session_epoch: i32, max_records: i32) -> ShareFetchRequest {
        ShareFetchRequest {
            group_id: Some(self.group.clone()),
            member_id: Some("m".to_owned()),
            share_session_epoch,
            max_wait_ms: LONG_WAIT_MS,
            min_bytes: 1,
            max_records,
            batch_size: 500,
            topics: vec![FetchTopic {
                topic_id: self.topic_id,
                partitions: vec![FetchPartition::default()],
            }],
            ..ShareFetchRequest::default()
        }
    }

    fn fetch(
        &mut self,
        target: &mut Target,
        name: &str,
        max_records: i32,
        change: impl FnOnce(&mut ShareFetchRequest),
    ) {
        let epoch = self.epoch();
        let mut request = self.fetch_request(epoch, max_records);
        change(&mut request);
        ask(target, name, self.version, &request);
    }

    fn acknowledge_request(
        &self,
        share_session_epoch: i32,
        batches: &[(i64, i64, &[i8])],
    ) -> ShareAcknowledgeRequest {
        let batch = |&(first_offset, last_offset, types): &(i64, i64, &[i8])| {
            AcknowledgementBatch { first_offset, last_offset, acknowledge_types: types.to_vec() }
        };
        let partitions = vec![AcknowledgePartition {
            partition_index: 0,
            acknowledgement_batches: batches.iter().map(batch).collect(),
        }];
        ShareAcknowledgeRequest {
            group_id: Some(self.group.clone()),
            member_id: Some("m".to_owned()),
            share_session_epoch,
            is_renew_ack: self.version >= 2
                && batches.iter().any(|(.., types)| types.contains(&RENEW)),
            topics: vec![AcknowledgeTopic { topic_id: self.topic_id, partitions }],
        }
    }

    fn acknowledge(&mut self, target: &mut Target, name: &str, batches: &[(i64, i64, &[i8])]) {
        let epoch = self.epoch();
        ask(target, name, self.version, &self.acknowledge_request(epoch, batches));
    }

    fn without_session(&self, target: &mut Target) {
        for epoch in [1, -1] {
            ask(
                target,
                &format!("no session, epoch {epoch}"),
                self.version,
                &self.fetch_request(epoch, 1),
            );
        }
        for epoch in [0, 1, -1] {
            ask(
                target,
                &format!("no session, epoch {epoch}"),
                self.version,
                &self.acknowledge_request(epoch, &[]),
            );
        }

        ask(
            target,
            "no group",
            self.version,
            &ShareFetchRequest { group_id: None, ..self.fetch_request(0, 1) },
        );
        ask(
            target,
            "no member",
            self.version,
            &ShareFetchRequest { member_id: None, ..self.fetch_request(0, 1) },
        );

        let mut request = self.fetch_request(0, 1);
        request.topics[0].partitions[0]
            .acknowledgement_batches
            .push(fetch::AcknowledgementBatch::default());
        ask(target, "acknowledgements in the first request", self.version, &request);

        let mut request = self.fetch_request(0, 1);
        request.topics[0].partitions[0].partition_index = 9;
        request
            .topics
            .push(FetchTopic { topic_id: Uuid(77), partitions: vec![FetchPartition::default()] });
        ask(target, "unknown partitions", self.version, &request);
    }

    fn deliveries(&mut self, target: &mut Target) {
        self.fetch(target, "rounded up to a batch", 2, |_| {});
        self.acknowledge(target, "one of each", &[(0, 3, &[ACCEPT, RELEASE, REJECT, ACCEPT])]);
        describe_offsets(
            target,
            &format!("{}, one record released", self.group),
            &self.group,
            None,
        );

        self.fetch(target, "the released record", 1, |_| {});
        self.acknowledge(target, "a renewal", &[(1, 1, &[RENEW])]);

        let mode = i8::from(self.version >= 2);
        self.fetch(
            target,
            "with an acknowledgement, and exactly three in version 2",
            3,
            |request| {
                let batch = fetch::AcknowledgementBatch {
                    first_offset: 1,
                    last_offset: 1,
                    acknowledge_types: vec![ACCEPT],
                };
                request.topics[0].partitions[0].acknowledgement_batches.push(batch);
                request.share_acquire_mode = mode;
            },
        );

        self.fetch(target, "the rest", 500, |request| request.topics.clear());
        self.fetch(target, "nothing left", 500, |request| request.max_wait_ms = 10);
        self.fetch(target, "no records wanted", 0, |_| {});

        ask(target, "a wrong epoch", self.version, &self.fetch_request(99, 1));
        ask(target, "a wrong epoch", self.version, &self.acknowledge_request(99, &[]));
        if self.version >= 2 {
            ask(
                target,
                "a renewal that fetches",
                2,
                &ShareFetchRequest { is_renew_ack: true, ..self.fetch_request(99, 1) },
            );
        }
    }

    fn wrong_acknowledgements(&mut self, target: &mut Target) {
        self.acknowledge(target, "a range that ends before it begins", &[(5, 4, &[ACCEPT])]);
        self.acknowledge(target, "ranges out of order", &[(6, 6, &[ACCEPT]), (4, 4, &[ACCEPT])]);
        self.acknowledge(target, "no type", &[(4, 4, &[])]);
        self.acknowledge(target, "too few types", &[(4, 6, &[ACCEPT, ACCEPT])]);
        self.acknowledge(target, "an unknown type", &[(4, 4, &[9])]);
        self.acknowledge(target, "past the end", &[(40, 41, &[ACCEPT])]);
        self.acknowledge(target, "below the start", &[(0, 1, &[ACCEPT])]);
        self.acknowledge(target, "accepted", &[(5, 5, &[ACCEPT])]);
        self.acknowledge(target, "accepted again", &[(5, 5, &[ACCEPT])]);
    }

    fn close(&mut self, target: &mut Target) {
        ask(
            target,
            "the final epoch",
            self.version,
            &self.acknowledge_request(-1, &[(4, 4, &[ACCEPT])]),
        );
        self.fetch(target, "after the final epoch", 1, |_| {});
    }
}
