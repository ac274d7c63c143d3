//! The third-party clients that the suites run.

use super::Client;

/// Third-party clients, slowest first.
pub(super) const CLIENTS: &[Client] = &[
    Client("crossing", EXCHANGING),
    Client("java", &[]),
    Client("confluent-kafka", &[]),
    Client("tools", &["java"]),
    Client("kcat", &[]),
    Client("franz-go", &[]),
    Client("sarama", &[]),
    Client("kafka-go", &[]),
    Client("kafka-python", &[]),
    Client("aiokafka", &[]),
    Client("kafkajs", &[]),
    Client("platformatic", &[]),
];

/// The clients that consume each other's records.
pub(super) const EXCHANGING: &[&str] = &[
    "aiokafka",
    "confluent-kafka",
    "franz-go",
    "java",
    "kafka-go",
    "kafka-python",
    "kafkajs",
    "kcat",
    "platformatic",
    "sarama",
];

/// The clients that run as consumer group members.
pub(super) const MEMBERS: &[Client] = &[
    Client("aiokafka", &[]),
    Client("confluent-kafka", &[]),
    Client("franz-go", &[]),
    Client("java", &[]),
    Client("kafka-go", &[]),
    Client("kafka-python", &[]),
    Client("kafkajs", &[]),
    Client("platformatic", &[]),
    Client("sarama", &[]),
];
