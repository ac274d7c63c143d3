//! A share group without settings loses no job.

use headwater_base::ErrorCode;
use headwater_metadata::{ConfigResource, ResourceType};
use headwater_protocol::messages::create_topics_request::CreatableTopicConfig;
use headwater_protocol::messages::delete_topics_request::DeleteTopicsRequest;
use headwater_records::{Header, Record};
use headwater_share::AcknowledgeType::{Accept, Reject, Release};

use super::queue::{Queue, TOPIC};
use crate::api::tests::creation;
use crate::api::tests::node::{config_with, with_node, with_node_of};

const LETTERS: &str = "headwater-dlq.jobs";

#[test]
fn a_new_group_gets_the_jobs_from_before_its_first_worker() {
    let kafka = [("headwater.share.auto.offset.reset", "latest")];
    for (settings, expected) in [(&[][..], vec![(0, 1), (1, 1)]), (&kafka, vec![])] {
        with_node_of(config_with(settings), move |broker| async move {
            let queue = Queue::new(broker, &[]).await;
            queue.reset(-1).await;
            queue.produce(&["a", "b"], b"v", &[]).await;
            assert_eq!(queue.consumer("first").fetch(1_000).await, expected);
        });
    }
}

#[test]
fn a_job_of_an_aborted_transaction_is_not_delivered() {
    let one =
        [("transaction.state.log.replication.factor", "1"), ("transaction.state.log.min.isr", "1")];
    with_node_of(config_with(&one), |broker| async move {
        let queue = Queue::new(broker, &[]).await;
        queue.transact("aborting", false).await;
        queue.transact("committing", true).await;
        assert_eq!(queue.consumer("only").fetch(1_000).await, [(1, 1), (2, 1), (3, 1)]);
    });
}

#[test]
fn a_job_that_has_used_up_its_deliveries_is_kept_with_its_content() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        // With the letter's headers, this job exceeds the limit of its own topic.
        let value = vec![7; 1_048_400];
        queue.produce(&["a"], &value, &[Header { key: b"trace", value: Some(b"1") }]).await;
        let mut consumer = queue.consumer("first");
        for _ in 0..5 {
            let request = consumer.fetch_request(1_000);
            consumer.client.answer(2, &request).await;
            assert_eq!(consumer.acknowledge(0, 0, Release).await, ErrorCode::None);
        }
        queue.sleep(2_000).await;

        let is_copy = |it: Record<'_>| {
            let header = it.headers().next().map(|it| (it.key, it.value));
            (it.key, it.value) == (Some(b"a"), Some(&value))
                && header == Some((b"trace", Some(b"1")))
        };
        assert_eq!(queue.log(LETTERS, is_copy), [true]);
        assert_eq!(queue.progress().await.1, 0, "no lag");

        let letters = ConfigResource::topic(LETTERS);
        assert_eq!(queue.broker.image().configs.value(&letters, "retention.ms"), Some("-1"));
    });
}

#[test]
fn a_letter_that_cannot_be_written_blocks_no_other_job() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        let mut too_small = creation(LETTERS);
        let (name, value) = ("max.message.bytes".to_owned(), Some("1".to_owned()));
        too_small.topics[0].configs.push(CreatableTopicConfig { name, value });
        queue.admin.ask(7, &too_small).await;
        // The topic keeps its letters, also if a client has created it.
        let letters = ConfigResource::topic(LETTERS);
        assert_eq!(queue.broker.image().configs.value(&letters, "retention.ms"), Some("-1"));

        queue.produce(&["failing"], b"v", &[]).await;
        let mut consumer = queue.consumer("first");
        consumer.fetch(1_000).await;
        assert_eq!(consumer.acknowledge(0, 0, Reject).await, ErrorCode::None);
        // This is beyond the 2,000 offsets of `share.partition.max.record.locks`.
        for first in (1..3_000).step_by(500) {
            queue.produce(&["k"; 500], b"v", &[]).await;
            assert_eq!(consumer.fetch(1_000).await.len(), 500, "from {first}");
            assert_eq!(consumer.acknowledge(first, first + 499, Accept).await, ErrorCode::None);
        }

        queue.configure(ResourceType::TOPIC, LETTERS, &[("max.message.bytes", "10000")]).await;
        queue.sleep(2_000).await;
        assert_eq!(queue.log(LETTERS, |it| it.key == Some(b"failing")), [true]);
        assert_eq!(queue.progress().await.1, 0, "no lag");
    });
}

#[test]
fn the_letters_are_deleted_with_their_topic_unless_they_are_protected() {
    const PROTECTION: &str = "headwater.delete.protection";
    for names in [&[TOPIC][..], &[TOPIC, LETTERS]] {
        with_node(move |broker| async move {
            let queue = Queue::new(broker, &[]).await;
            queue.produce(&["a"], b"v", &[]).await;
            let mut consumer = queue.consumer("first");
            consumer.fetch(1_000).await;
            assert_eq!(consumer.acknowledge(0, 0, Reject).await, ErrorCode::None);
            queue.sleep(2_000).await;

            let topic_names = Vec::from_iter(names.iter().map(|it| (*it).to_owned()));
            let request =
                DeleteTopicsRequest { topic_names, timeout_ms: 1_000, ..Default::default() };
            for (protects, code) in [(true, ErrorCode::PolicyViolation), (false, ErrorCode::None)] {
                let setting = [(PROTECTION, if protects { "true" } else { "false" })];
                queue.configure(ResourceType::TOPIC, LETTERS, &setting).await;
                let responses = queue.admin.ask(5, &request).await.responses;
                assert!(responses.iter().all(|it| it.error_code == code.code()), "{responses:?}");

                queue.sleep(2_000).await;
                let exists = |name| queue.broker.image().topics.id_of(name).is_some();
                assert_eq!([TOPIC, LETTERS].map(exists), [protects; 2]);
            }
        });
    }
}

#[test]
fn kafkas_written_values_mean_no_dead_letters() {
    let of_node = [("errors.deadletterqueue.auto.create.topics.enable", "false")];
    let of_group = [("errors.deadletterqueue.topic.name", "")];
    for (node, group) in [(of_node.to_vec(), vec![]), (vec![], of_group.to_vec())] {
        with_node_of(config_with(&node), move |broker| async move {
            let queue = Queue::new(broker, &group).await;
            queue.produce(&["a"], b"v", &[]).await;
            let mut consumer = queue.consumer("first");
            consumer.fetch(1_000).await;
            assert_eq!(consumer.acknowledge(0, 0, Reject).await, ErrorCode::None);

            assert_eq!(queue.progress().await.1, 0, "no lag");
            let image = queue.broker.image();
            assert!(image.topics.id_of(TOPIC).is_some() && image.topics.id_of(LETTERS).is_none());
        });
    }
}

#[test]
fn a_group_that_names_its_topic_also_keeps_the_content_unless_it_has_chosen() {
    const NAMED: &str = "dlq.named";
    for (copies, expected) in [(None, &[true][..]), (Some("false"), &[])] {
        with_node(move |broker| async move {
            let copies = copies.map(|it| ("errors.deadletterqueue.copy.record.enable", it));
            let group = [("errors.deadletterqueue.topic.name", NAMED)].into_iter().chain(copies);
            let queue = Queue::new(broker, &Vec::from_iter(group)).await;
            queue.produce(&["a"], b"v", &[]).await;
            let mut consumer = queue.consumer("first");
            consumer.fetch(1_000).await;
            assert_eq!(consumer.acknowledge(0, 0, Reject).await, ErrorCode::None);

            // The attempts that fail for lack of the named topic copy the content only once.
            queue.sleep(5_000).await;
            queue.admin.ask(7, &creation(NAMED)).await;
            let consent = [("errors.deadletterqueue.group.enable", "true")];
            queue.configure(ResourceType::TOPIC, NAMED, &consent).await;
            queue.sleep(2_000).await;

            assert_eq!(queue.log(NAMED, |it| it.value.is_none()), [true]);
            let has_letters = queue.broker.image().topics.id_of(LETTERS).is_some();
            let kept = has_letters.then(|| queue.log(LETTERS, |it| it.value == Some(b"v")));
            assert_eq!(kept.unwrap_or_default(), expected);
            assert_eq!(queue.progress().await.1, 0, "no lag");
        });
    }
}
