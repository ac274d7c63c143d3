//! Configurations, from Kafka's keys and written out.

use std::fmt::Debug;

use headwater_client::Error;
use headwater_client::admin::IsolationLevel;
use headwater_client::config::{
    ClientConfig, Loaded, Properties, RecoveryStrategy, Role, properties,
};
use headwater_client::consumer::{ConsumerConfig, GroupProtocol, ResetPolicy};
use headwater_client::machine::assignor::Assignor;
use headwater_client::machine::backoff::Backoff;
use headwater_client::machine::producer::Limits;
use headwater_client::producer::{Partitioner, ProducerConfig};

type Read<T> = fn(&Properties) -> Result<(T, Vec<String>), Error>;

pub fn check() -> Result<(), Error> {
    has! {
        Role: Clone, Copy, Debug, Eq;
        RecoveryStrategy: Clone, Copy, Debug, Eq;
        Loaded: Clone, Debug;
        ClientConfig: Clone, Debug, Send, Sync;
        ConsumerConfig: Clone, Debug, Send, Sync;
        ProducerConfig: Clone, Debug, Send, Sync;
        ResetPolicy: Clone, Copy, Debug, Eq;
        GroupProtocol: Clone, Copy, Debug, Eq;
        Partitioner: Clone, Copy, Debug, Eq;
        Limits: Clone, Copy, Debug;
    }
    are! {
        fn(Role, &Properties) -> Result<Loaded, Error> = Loaded::parse;
        fn(&Loaded, &str) -> i64 = Loaded::integer;
        fn(&Loaded, &str) -> u64 = Loaded::unsigned;
        for<'a> fn(&'a Loaded, &str) -> Option<&'a str> = Loaded::text;
        for<'a> fn(&'a Loaded, &str) -> &'a [String] = Loaded::list;
        fn(&Loaded, &str) -> bool = Loaded::boolean;
        fn(&Loaded) -> Result<ClientConfig, Error> = ClientConfig::from_loaded;
        Read<ClientConfig> = ClientConfig::from_properties;
        Read<ConsumerConfig> = ConsumerConfig::from_properties;
        Read<ProducerConfig> = ProducerConfig::from_properties;
    }
    let given: Properties = properties([("bootstrap.servers", "a:1"), ("client.id", "x")]);
    for role in [Role::Admin, Role::Producer, Role::Consumer] {
        let loaded = Loaded::parse(role, &given)?;
        let warnings: &Vec<String> = &loaded.warnings;
        assert!(warnings.is_empty() && loaded.text("client.id") == Some("x"));
        let expected = match role {
            Role::Admin | Role::Producer | Role::Consumer => 30_000,
        };
        assert_eq!(loaded.integer("request.timeout.ms"), expected);
    }
    let client = client_config(ClientConfig::from_properties(&given)?.0);
    consumer_config(client.clone(), ConsumerConfig::from_properties(&given)?.0);
    producer_config(client, ProducerConfig::from_properties(&given)?.0);
    // What was taken is still taken.
    let bold = [("bootstrap.servers", "a:1"), ("max.in.flight.requests.per.connection", "6")];
    assert!(!ProducerConfig::from_properties(&properties(bold))?.0.limits.idempotent);
    Ok(())
}

fn client_config(read: ClientConfig) -> ClientConfig {
    let recovery = match read.recovery {
        RecoveryStrategy::Rebootstrap => RecoveryStrategy::None,
        RecoveryStrategy::None => RecoveryStrategy::Rebootstrap,
    };
    ClientConfig {
        bootstrap: read.bootstrap,
        controllers: false,
        client_id: "x".to_owned(),
        request_timeout_ms: 1,
        api_timeout_ms: 1,
        retries: 1,
        retry_backoff: Backoff::new(1, 1),
        reconnect_backoff: Backoff::new(1, 1),
        setup_timeout: Backoff::new(1, 1),
        max_idle_ms: Some(1),
        metadata_max_age_ms: 1,
        recovery,
        max_response_bytes: 1,
    }
}

fn consumer_config(client: ClientConfig, read: ConsumerConfig) -> ConsumerConfig {
    let reset = match read.reset {
        ResetPolicy::Earliest | ResetPolicy::Latest | ResetPolicy::None => {
            ResetPolicy::ByDuration(1)
        }
        ResetPolicy::ByDuration(ms) => ResetPolicy::ByDuration(ms),
    };
    let protocol = match read.protocol {
        GroupProtocol::Classic => GroupProtocol::Consumer,
        GroupProtocol::Consumer => GroupProtocol::Classic,
    };
    ConsumerConfig {
        client,
        group: Some("g".to_owned()),
        reset,
        isolation: IsolationLevel::ReadCommitted,
        auto_commit_ms: None,
        create_topics: false,
        check_crcs: true,
        rack: String::new(),
        fetch_min_bytes: 1,
        fetch_max_bytes: 1,
        fetch_max_wait_ms: 1,
        partition_max_bytes: 1,
        max_poll_records: 1,
        assignors: vec![Assignor::Range],
        protocol,
        remote_assignor: None,
        instance_id: None,
        session_timeout_ms: 2,
        heartbeat_ms: 1,
        max_poll_interval_ms: 1,
        exclude_internal: true,
    }
}

fn producer_config(client: ClientConfig, read: ProducerConfig) -> ProducerConfig {
    let partitioner = match read.partitioner {
        Partitioner::Default => Partitioner::RoundRobin,
        Partitioner::RoundRobin => Partitioner::Default,
    };
    let limits = Limits {
        batch_size: 1,
        linger_ms: 1,
        max_in_flight: 1,
        retries: 1,
        delivery_timeout_ms: 1,
        max_request_size: 1,
        idempotent: false,
        compression: read.limits.compression,
    };
    ProducerConfig {
        client,
        acks: -1,
        limits,
        buffer_memory: 1,
        max_block_ms: 1,
        partitioner,
        ignore_keys: false,
        adaptive: true,
        availability_timeout_ms: 0,
    }
}
