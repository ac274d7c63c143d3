//! Compares the enforcement of `max.decompressed.message.bytes` with Apache Kafka, for each
//! compression codec.

use headwater_protocol::ApiKey;
use headwater_protocol::messages::create_topics_request::CreateTopicsRequest;
use headwater_protocol::messages::create_topics_response::CreateTopicsResponse;
use headwater_records::Codec;

use super::state::{T0, compressed, creatable, produce_batch};
use super::target::Target;

const TOPIC: &str = "limited-records";

pub fn chapter(target: &mut Target) {
    let topics = vec![creatable(TOPIC, 1, &[("max.decompressed.message.bytes", "100000")])];
    let request = CreateTopicsRequest { topics, timeout_ms: 30_000, validate_only: false };
    let _: CreateTopicsResponse = target.call(ApiKey::CreateTopics, 7, &request);
    target.learn_topics(&[TOPIC]);
    for codec in [Codec::None, Codec::Gzip, Codec::Snappy, Codec::Lz4, Codec::Zstd] {
        // Test record sizes of 100,000 and 100,001 bytes; the fields other than the value take 16
        // bytes.
        for size in [99_984, 99_985] {
            let batch = compressed(codec, T0, &[&"x".repeat(90_000), &"y".repeat(size)]);
            let request = produce_batch(target, 9, TOPIC, batch);
            target.ask_raw(
                &format!("a value of {size} bytes, {codec:?}"),
                ApiKey::Produce,
                9,
                &request,
            );
        }
    }
}
