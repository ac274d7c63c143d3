//! Tests what a consumer's Fetch response has in place of the empty batches of an exact copy.

use headwater_base::Offset;
use headwater_client::admin::TopicOrigins;
use headwater_client::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_client::{Admin, Result, Target, Uuid};
use headwater_operations::exact::{self, PartitionLog};
use headwater_protocol::Records;
use headwater_records::copy::CopyBuffer;
use headwater_records::{BatchBuilder, BatchOptions, BatchView, batches};
use headwater_testkit::{Random, seeds};

use super::{Node, partition};
use crate::membership::User;

/// Fetches as kafkajs does, which continues after the last record or marker of a response. Returns
/// the offsets of the records, and those of the markers.
async fn read(
    admin: &Admin,
    (topic, topic_id): (&str, Uuid),
    end: i64,
    max_bytes: i32,
) -> Result<[Vec<i64>; 2]> {
    let mut found = [Vec::new(), Vec::new()];
    let mut fetch_offset = 0;
    while fetch_offset < end {
        let wanted = FetchPartition {
            fetch_offset,
            partition_max_bytes: max_bytes,
            ..FetchPartition::default()
        };
        let topics =
            vec![FetchTopic { topic: topic.to_owned(), topic_id, partitions: vec![wanted] }];
        let request = FetchRequest { max_bytes, topics, ..FetchRequest::default() };
        let mut response = admin.call(&Target::Leader(topic.to_owned(), 0), &request).await?;
        let Records::Bytes(bytes) = response.responses.remove(0).partitions.remove(0).records
        else {
            panic!("{topic} has no records at offset {fetch_offset}");
        };

        assert!(!bytes.is_empty(), "{topic} stops at offset {fetch_offset}");
        for batch in batches(&bytes).map(std::result::Result::unwrap) {
            batch.verify_crc().unwrap();
            assert_eq!(batch.record_count, 1, "{topic} at offset {}", batch.base_offset);
            found[usize::from(batch.is_control())].push(batch.base_offset.0);
            fetch_offset = batch.next_offset().0;
        }
    }
    Ok(found)
}

#[test]
fn a_consumer_gets_no_empty_batch_and_a_marker_only_at_the_end() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    for seed in seeds(3) {
        let mut random = Random::new(seed);
        let topic = &format!("seed-{seed}");
        node.create(topic, &["internal.segment.bytes=100000"]);
        let topic_id = node.topic_id(topic);

        node.client(async |runtime, admin| {
            let log = PartitionLog { runtime, admin: &admin, name: &partition(topic), topic_id };
            exact::mark(runtime, &admin, &[(topic.clone(), Uuid(7))]).await.unwrap();
            let mut buffer = CopyBuffer::starting_at(0);
            let mut offsets = Vec::new();
            for _ in 0..20 {
                offsets.push(buffer.next_offset());
                let base_offset = Offset(buffer.next_offset());
                let mut batch =
                    BatchBuilder::new(BatchOptions { base_offset, ..Default::default() });
                let value = vec![0; *random.pick(&[1, 100, 40_000])];
                batch.append(runtime.wall_clock_ms(), None, Some(&value), &[]);
                buffer.push(&BatchView::parse(&batch.build()).unwrap(), i64::MAX).unwrap();

                for _ in 0..random.below(4) {
                    buffer.skip_to(buffer.next_offset() + 1 + random.below(3) as i64);
                    log.append_copied(&mut buffer).await.unwrap();
                }
            }
            let end = buffer.next_offset() + 5;
            buffer.skip_to(end);
            log.append_copied(&mut buffer).await.unwrap();

            let expected = [offsets, vec![end - 1]];
            for max_bytes in [1, 200, 1_000_000] {
                assert_eq!(read(&admin, (topic, topic_id), end, max_bytes).await?, expected);
            }
            let origins = TopicOrigins::default().of_copy(Uuid(7), &[end]);
            exact::promote(runtime, &admin, &[(topic.clone(), origins)]).await.unwrap();
            assert_eq!(read(&admin, (topic, topic_id), end, 50_000).await?, expected);
            Ok(())
        });
    }
}
