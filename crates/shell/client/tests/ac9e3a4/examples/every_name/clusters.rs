//! What is known of a cluster, and the machine of producers.

use std::fmt::Debug;
use std::rc::Rc;

use headwater_client::machine::metadata::{Broker, Metadata, Partition, Topic};
use headwater_client::machine::producer::{
    Appended, Identity, Limits, Outcome, ProducerMachine, Ready, Sent, Settled, Verdict, size_of,
};
use headwater_client::messages::metadata_response::MetadataResponse;
use headwater_client::{Error, ErrorKind, Uuid};
use headwater_records::{Compression, Header};

pub fn check() {
    metadata();
    producer();
}

fn metadata() {
    has! {
        Broker: Clone, Debug, Eq;
        Partition: Clone, Debug, Eq;
        Topic: Clone, Debug, Eq;
        Metadata: Clone, Debug, Default;
    }
    are! {
        fn(&Topic, i32) -> Option<&Partition> = Topic::partition;
        fn(&Metadata, i32) -> Option<&Broker> = Metadata::broker;
        for<'a> fn(&'a Metadata, &str) -> Option<&'a Topic> = Metadata::topic;
        fn(&Metadata, Uuid) -> Option<&Topic> = Metadata::topic_by_id;
        fn(&mut Metadata, &MetadataResponse, bool, u64) = Metadata::apply;
        fn(&mut Metadata, &str, i32, i32, i32) -> bool = Metadata::leader_hint;
        fn(&mut Metadata, &str, i32) = Metadata::forget_leader;
        fn(&mut Metadata, &str) = Metadata::forget_topic;
        fn(&mut Metadata, Broker) = Metadata::add_broker;
    }
    let mut known = Metadata::default();
    known.add_broker(Broker { id: 1, host: "h".to_owned(), port: 9, rack: None });
    known.apply(&MetadataResponse::default(), true, 7);
    let brokers: Vec<&Broker> = Metadata::brokers(&known).collect();
    let topics: Vec<&Topic> = Metadata::topics(&known).collect();
    let names: Vec<&str> = Metadata::topic_names(&known).collect();
    assert_eq!((brokers.len(), topics.len(), names.len()), (1, 0, 0));
    let public: (&Option<String>, Option<i32>, u64, Option<u64>) =
        (&known.cluster_id, known.controller, known.generation, known.updated_at_ms);
    assert_eq!(public, (&None, None, 1, Some(7)));
    let partition = Partition {
        index: 0,
        leader: Some(1),
        leader_epoch: 0,
        replicas: vec![1],
        isr: vec![1],
        offline: Vec::new(),
    };
    let topic =
        Topic { name: "t".to_owned(), id: Uuid(1), internal: false, partitions: vec![partition] };
    assert_eq!(topic.partition(0).and_then(|it| it.leader), Some(1));
}

type Machine = ProducerMachine<u8>;

fn producer() {
    has! {
        Identity: Clone, Copy, Debug, Eq;
        Appended: Clone, Copy, Debug, Eq;
        Ready: Clone, Debug, Eq;
        Sent: Clone, Debug;
        Outcome: Clone, Debug;
        Verdict: Clone, Debug;
        Settled<u8>: Debug;
        Machine: Debug;
    }
    are! {
        fn(Option<&[u8]>, Option<&[u8]>, &[Header<'_>]) -> usize = size_of;
        fn(Limits) -> Machine = Machine::new;
        fn(&Machine) -> bool = Machine::wants_identity;
        fn(&mut Machine, Identity) = Machine::set_identity;
        fn(&Machine) -> usize = Machine::incomplete;
        fn(&Machine, (&str, i32), u64) -> u32 = Machine::attempts;
        fn(&Machine, &str, i32) -> bool = Machine::is_open;
        fn(&mut Machine) -> u64 = Machine::flush;
        fn(&Machine, u64) -> bool = Machine::is_flushed;
        fn(&mut Machine, u64) -> Vec<Settled<u8>> = Machine::expire;
        fn(&mut Machine, &Error) -> Vec<Settled<u8>> = Machine::fail_all;
        fn(&Machine) -> Option<u64> = Machine::next_due_ms;
        fn(&mut Machine, u64, bool) -> Vec<Ready> = Machine::ready;
        fn(&mut Machine, u64, bool, &[Ready]) -> Vec<Sent> = Machine::drain;
    }
    let limits = Limits {
        batch_size: 100,
        linger_ms: 0,
        max_in_flight: 1,
        retries: 1,
        delivery_timeout_ms: 100,
        max_request_size: 1_000,
        idempotent: true,
        compression: Compression::default(),
    };
    let mut machine = Machine::new(limits);
    let appended: Appended = machine.append(0, ("t", 0), 5, None, Some(b"v"), &[], 3);
    let Appended { notable, full, bytes, open } = appended;
    assert!(notable && !full && bytes > 0 && open && machine.wants_identity());
    machine.set_identity(Identity { id: 1, epoch: 0 });
    let ready = machine.ready(1, false);
    assert_eq!(ready, [Ready { topic: "t".to_owned(), partition: 0 }]);
    assert_eq!(Machine::waiting(&machine, "t").collect::<Vec<(i32, usize)>>(), [(0, 1)]);
    let sent = machine.drain(1, false, &ready).pop().expect("a batch");
    let Sent { topic, partition, id, bytes }: Sent = sent;
    let _: Rc<Vec<u8>> = bytes;
    let lost = Outcome::Lost(Error::new(ErrorKind::Disconnected, "gone"));
    for outcome in
        [lost, Outcome::Refused { error: Error::new(ErrorKind::Closed, "no"), records: Vec::new() }]
    {
        assert!(matches!(outcome, Outcome::Lost(_) | Outcome::Refused { .. }));
    }
    let written = Outcome::Written { base_offset: 9, log_append_time: -1 };
    let settled: Option<Settled<u8>> = machine.answered((&topic, partition), id, written, 0);
    let Settled { topic: _, partition: _, tickets, verdict } = settled.expect("settled");
    match verdict {
        Verdict::Written { base_offset, log_append_time } => {
            assert_eq!((tickets, base_offset, log_append_time), (vec![3], 9, -1));
        }
        Verdict::Failed { error, records } => panic!("{error} {records:?}"),
    }
}
