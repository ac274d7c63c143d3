//! Tests the producer client against an in-memory mock broker.

use std::error::Error as _;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_client::config::properties;
use headwater_client::producer::ProducerConfig;
use headwater_client::{Producer, Record};
use headwater_protocol::ApiKey;

use crate::mock::{World, play};

fn producer(world: &World, more: &[(&str, &str)]) -> Producer {
    let mut given = properties([("bootstrap.servers", world.bootstrap.as_str())]);
    given.extend(properties(more.iter().copied()));
    Producer::from_properties(&world.runtime, &given).expect("a configuration")
}

#[test]
fn a_producer_that_keeps_meeting_new_topics_learns_of_new_partitions() {
    play(async |world| {
        world.broker.borrow_mut().create("grows", 1);
        let producer = producer(&world, &[("metadata.max.age.ms", "10000")]);
        producer.send(Record::new("grows", "v").with_key("k")).await.expect("written");
        world.broker.borrow_mut().grow("grows", 4);
        for number in 0..12 {
            let name = format!("new-{number}");
            world.broker.borrow_mut().create(&name, 1);
            producer.send(Record::new(&name, "v")).await.expect("written");
            world.runtime.sleep(Duration::from_secs(1)).await;
        }
        let known = producer.partitions_for("grows").await.expect("known");
        assert_eq!(known.partitions.len(), 4);
    });
}

#[test]
fn an_expired_record_reports_why_it_was_not_sent() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        let soon =
            [("delivery.timeout.ms", "3000"), ("request.timeout.ms", "1000"), ("linger.ms", "0")];
        // Fail every InitProducerId request; the record's expiry error must then have that failure
        // as its cause.
        for _ in 0..100 {
            world
                .broker
                .borrow_mut()
                .refuse(ApiKey::InitProducerId, ErrorCode::CoordinatorLoadInProgress);
        }
        let error = producer(&world, &soon).send(Record::new("t", "v")).await.expect_err("expired");
        assert!(error.message().starts_with("Expiring 1 record(s) for t-0"), "{error}");
        let cause = error.source().expect("a cause").to_string();
        assert_eq!(cause, ErrorCode::CoordinatorLoadInProgress.message());
        // Fail every Produce request, so that the batch expires while it is being retried.
        world.broker.borrow_mut().refusals.clear();
        for _ in 0..100 {
            world.broker.borrow_mut().refuse(ApiKey::Produce, ErrorCode::NotEnoughReplicas);
        }
        let error = producer(&world, &soon).send(Record::new("t", "v")).await.expect_err("expired");
        let cause = error.source().expect("a cause").to_string();
        assert_eq!(cause, ErrorCode::NotEnoughReplicas.message());
        assert!(format!("{error:#}").contains(cause.trim_end_matches('.')));
    });
}

#[test]
fn a_producer_does_not_spin_while_it_waits_for_its_id() {
    let events = play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        for _ in 0..1_000 {
            world
                .broker
                .borrow_mut()
                .refuse(ApiKey::InitProducerId, ErrorCode::CoordinatorLoadInProgress);
        }
        let producer =
            producer(&world, &[("delivery.timeout.ms", "60000"), ("request.timeout.ms", "1000")]);
        producer.send(Record::new("t", "v")).await.expect_err("expired");
    });
    // The producer must retry only about once a second; a busy loop would cause far more simulation
    // events.
    assert!(events < 5_000, "{events} events in a minute");
}

#[test]
fn too_many_requests_in_flight_for_idempotence_cause_a_warning_or_an_error() {
    let message = "To use the idempotent producer, max.in.flight.requests.per.connection must be \
                   set to at most 5. Current value is 6.";
    let many = ("max.in.flight.requests.per.connection", "6");
    let with = |more: &[(&str, &str)]| {
        let mut given = properties([("bootstrap.servers", "a:1"), many]);
        given.extend(properties(more.iter().copied()));
        given
    };
    let (config, warnings) = ProducerConfig::from_properties(&with(&[])).expect("as it was");
    assert_eq!(
        (config.limits.idempotent, warnings),
        (false, vec![format!("{message} Idempotence is off.")])
    );
    for refused in [with(&[]), with(&[("acks", "1")]), with(&[("enable.idempotence", "true")])] {
        assert_eq!(ProducerConfig::strict(&refused).expect_err("refused").to_string(), message);
    }
    let without = with(&[("enable.idempotence", "false")]);
    let (config, warnings) = ProducerConfig::strict(&without).expect("as it was asked for");
    assert_eq!((config.limits.max_in_flight, warnings), (6, Vec::new()));
}
