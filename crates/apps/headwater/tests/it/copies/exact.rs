//! Tests that a restore preserves offsets, so that consumer positions from the source cluster stay
//! valid.

use std::time::Duration;

use headwater_client::admin::{IsolationLevel, OffsetSpec, TopicOrigins};
use headwater_client::consumer::{DiscontinuityKind, LogPosition, PositionCheck};
use headwater_client::{Consumer, Record, Uuid};
use headwater_operations::exact::PartitionLog;
use headwater_records::copy::CopyBuffer;
use headwater_records::{Codec, batches};
use headwater_testkit::{Random, seeds};

use super::{AUTHORIZER, Node, numbers, partition};
use crate::membership::{User, says};

impl Node<'_> {
    pub(super) fn extent(self, topic: &str) -> [i64; 2] {
        [OffsetSpec::Earliest, OffsetSpec::Latest].map(|spec| {
            self.client(async |_, admin| {
                admin
                    .list_offsets(vec![(partition(topic), spec)], IsolationLevel::ReadUncommitted)
                    .await
                    .remove(0)
                    .1
            })
            .offset
        })
    }

    /// Fills the topic `orders` so that its offsets have gaps: gzip-compressed records at offsets 3
    /// to 9, an aborted transaction, and a committed record at offset 12. Each visible record's
    /// value is its offset.
    pub(super) fn fill_with_gaps(self) {
        self.send("gzip", numbers(0..10).into_iter().map(|value| Record::new("orders", value)));
        self.delete_before("orders", 3);
        self.transact(async |runtime, _| {
            let mut producer = self.transactional(runtime, "writer").await?;
            for value in ["aborted", "12"] {
                let transaction = producer.begin().await?;
                transaction.send(Record::new("orders", value).with_partition(0)).await?;
                if value == "aborted" {
                    transaction.abort().await?
                } else {
                    transaction.commit().await?
                }
            }
            Ok(())
        });
        headwater_testkit::eventually(|| self.extent("orders"), [3, 14]);
    }

    /// The codecs in the first segment, without repetitions.
    fn codecs(self, topic: &str) -> Vec<Codec> {
        let path = self.user.folder.path().join(format!("{}/{topic}-0/{:020}.log", self.port, 0));
        let segment = std::fs::read(path).unwrap();
        let mut codecs = Vec::from_iter(
            batches(&segment)
                .flatten()
                .filter(|it| it.record_count > 0)
                .filter_map(|it| it.codec()),
        );
        codecs.dedup();
        codecs
    }

    pub(super) fn assert_has_gaps(self) {
        assert_eq!(self.extent("orders"), [3, 14]);
        assert_eq!(self.values("orders"), [numbers(3..10), numbers(12..13)].concat());
        assert_eq!(self.values_from("orders", 9), ["9", "12"]);
        assert_eq!(self.values_from("orders", 12), ["12"]);
    }
}

#[test]
fn a_restore_keeps_offsets_and_codecs_and_the_origins_positions_are_valid() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.fill_with_gaps();
    source.ok("backup saved");
    target.ok("restore saved --execute");
    target.assert_has_gaps();
    assert_eq!(target.codecs("orders"), [Codec::Gzip, Codec::None]);

    // Back up and restore the restored topic, and check that it still records the original topic as
    // its origin.
    target.fill("orders", 14..20);
    target.ok("backup again");
    target.ok("topics delete orders");
    target.ok("restore again --execute");
    let origin = source.topic_id("orders");
    target.client(async |runtime, _| {
        let name = partition("orders");
        let consumer = Consumer::from_properties(runtime, &target.properties(&[]))?;
        let at = |topic_id, offset| LogPosition { topic_id, offset, leader_epoch: 9 };
        for (position, expected) in [
            (at(origin, 14), None),
            (at(origin, 15), Some((DiscontinuityKind::Truncated, 14))),
            (at(origin, 2), Some((DiscontinuityKind::RecordsDeleted, 3))),
            (at(Uuid(5), 14), Some((DiscontinuityKind::TopicRecreated, 3))),
        ] {
            let found =
                match consumer.check_positions(vec![(name.clone(), position)]).await.remove(0).1? {
                    PositionCheck::Valid(_) => None,
                    PositionCheck::Invalid(it) => Some((it.kind, it.resume_at.offset)),
                };
            assert_eq!(found, expected, "{position:?}");
        }
        consumer.report_discontinuities();
        consumer.assign(vec![name.clone()]);
        consumer.seek_to_position(&name, at(origin, 10))?;
        assert_eq!(
            consumer.poll(Duration::from_secs(60)).await?.records().next().map(|it| it.offset()),
            Some(12)
        );
        Ok(())
    });
}

#[test]
fn a_user_without_alter_cannot_choose_offsets_and_gets_a_translated_restore() {
    let user = User::with_own_address();
    let (target, source) = Node::pair(&user, &[AUTHORIZER, "allow.everyone.if.no.acl.found=true"]);
    source.fill_with_gaps();
    source.commit("billing", "orders", 12);
    source.ok("backup saved");

    target.create("marked", &["headwater.copy=true"]);
    target.ok("kafka-acls --add --allow-principal User:* --topic orders --topic marked");
    target.ok(
        "kafka-acls --add --deny-principal User:* --operation Alter --topic orders --topic marked",
    );
    for topic in ["orders", "marked"] {
        user.until(
            &format!("kafka-acls --list --topic {topic} --bootstrap-server HOST:9092"),
            "DENY",
        );
    }

    let topic_id = target.topic_id("marked");
    let refusal = target.client(async |runtime, admin| {
        let mut buffer = CopyBuffer::starting_at(0);
        buffer.skip_to(5);
        let log = PartitionLog { runtime, admin: &admin, name: &partition("marked"), topic_id };
        Ok(log.append_copied(&mut buffer).await.unwrap_err().to_string())
    });
    says(&refusal, &["authorization failed"]);

    says(
        &target.ok("restore saved --execute"),
        &["because the user lacks ALTER on orders", "new offsets in orders"],
    );
    assert_eq!(target.values_from("orders", target.committed("billing", "orders").offset), ["12"]);
}

#[test]
fn origins_fit_into_a_setting_and_are_read_back() {
    for seed in seeds(10) {
        let mut random = Random::new(seed);
        let mut origins = TopicOrigins::default();
        for id in 1..4 {
            let ends = Vec::from_iter(
                (0..random.below(3_000)).map(|_| (random.next_u64() >> 2).cast_signed()),
            );
            origins = origins.of_copy(Uuid(id), &ends);
            let text = origins.to_string();
            assert!(text.len() <= 32_767 && TopicOrigins::parse(&text) == origins, "seed {seed}");
            assert_eq!(origins.end_offset(Uuid(id), 0), ends.first().copied());
            assert!(origins.end_offset(Uuid(1), 0) <= ends.first().copied());
            assert_eq!(TopicOrigins::parse(&format!("{text},-1")).nearest(), None);
        }
    }
}

#[test]
fn a_stored_backup_with_codecs_and_an_origin_is_restored() {
    let user = User::with_own_address();
    let fixture = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released/26a7d22/backup");
    std::os::unix::fs::symlink(fixture, user.folder.path().join("saved")).unwrap();
    let node = Node::start(&user, 9092, &[]);
    node.ok("restore saved --execute");
    assert_eq!(node.values("orders"), numbers(0..8));
    assert_eq!(node.codecs("orders"), [Codec::Gzip, Codec::None]);
    says(
        &node.ok("kafka-configs --describe --topic orders"),
        &["headwater.copy.origin=ZGPwp-E9ToqUXMCCpf82NQ:8;eRJxD6YaQxy1n5l2gFMllQ:5"],
    );
}

#[test]
fn the_restore_of_a_stored_backup_names_its_omissions() {
    let user = User::with_own_address();
    let fixture = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released/9e8cb10/backup");
    std::os::unix::fs::symlink(fixture, user.folder.path().join("saved")).unwrap();
    let node = Node::start(&user, 9092, &[]);

    says(
        &node.ok("restore saved --allow-expired"),
        &["1 topic: salaries", "The quotas were not copied"],
    );
}
