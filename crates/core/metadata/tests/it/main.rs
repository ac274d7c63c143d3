//! Tests of the image against a log that Apache Kafka wrote, and property tests with random
//! records.

mod apache;
mod laws;
mod seeded;
mod speed;
