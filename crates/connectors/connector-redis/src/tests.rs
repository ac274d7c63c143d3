//! Tests of the Redis sink's commands and settings. The ignored tests need a Redis server:
//! `conformance/services/connectors/run redis-suite` starts one and runs them.

use headwater_connect_data::{Header, Properties, Record, SchemaAndValue, Value, json};
use headwater_connector_api::suite::{SinkFixture, check_sink};
use headwater_connector_api::{
    Context, FileAccess, Partition, PutContext, SinkConnector as _, SinkRecord,
};
use redis::{Arg, Cmd, cmd};

use crate::RedisSink;
use crate::settings::{Settings, TTL};

fn properties(pairs: &[(&str, &str)]) -> Properties {
    pairs.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect()
}

fn settings(pairs: &[(&str, &str)]) -> Result<Settings, String> {
    let context = Context::new("test", 0, FileAccess::within("/allowed"));
    Settings::parse(&properties(pairs), &context).map_err(|problem| problem.message)
}

fn record(topic: &str, key: impl Into<Value>, value: &str) -> Record {
    let value = json::read(value, None, json::Options::default()).expect("JSON");
    Record::new(topic, SchemaAndValue::schemaless(key), SchemaAndValue::schemaless(value))
}

fn commands(pairs: &[(&str, &str)], record: &Record) -> Option<String> {
    let text = |command: &Cmd| {
        let word = |argument| {
            if let Arg::Simple(bytes) = argument {
                String::from_utf8_lossy(bytes)
            } else {
                "".into()
            }
        };
        command.args_iter().map(word).collect::<Vec<_>>().join(" ")
    };
    let commands = settings(pairs).expect("valid settings").mapping.commands(record).ok()?;
    Some(commands.iter().map(text).collect::<Vec<_>>().join("; "))
}

#[test]
fn each_type_has_its_commands() {
    let fields = r#"{"a": 1.5, "b": null, "c": {"d": [true]}}"#;
    for (kind, value, expected) in [
        ("STRING", r#""text""#, Some("SET t:7 text")),
        ("STRING", fields, Some(r#"SET t:7 {"a":1.5,"b":null,"c":{"d":[true]}}"#)),
        ("STRING", "null", Some("DEL t:7")),
        ("HASH", fields, Some(r#"HSET t:7 a 1.5 c {"d":[true]}; HDEL t:7 b"#)),
        ("HASH", "null", Some("DEL t:7")),
        ("HASH", "1", None),
        ("JSON", fields, Some(r#"JSON.SET t:7 $ {"a":1.5,"b":null,"c":{"d":[true]}}"#)),
        ("JSON", r#""[1]""#, Some("JSON.SET t:7 $ [1]")),
        ("JSON", r#""text""#, None),
        ("JSON", "null", Some("DEL t:7")),
        ("STREAM", fields, Some(r#"XADD t * a 1.5 c {"d":[true]}"#)),
        ("STREAM", "null", Some("")),
        ("STREAM", "{}", None),
    ] {
        assert_eq!(
            commands(&[("redis.type", kind)], &record("t", 7, value)).as_deref(),
            expected,
            "{kind} {value}"
        );
    }
    assert_eq!(commands(&[("redis.type", "STRING")], &record("t", Value::Null, "1")), None);
}

#[test]
fn a_hash_keeps_the_field_of_an_unavailable_value() {
    let update = record("t", 7, r#"{"a": 1, "b": "__debezium_unavailable_value"}"#);
    assert_eq!(commands(&[("redis.type", "HASH")], &update).as_deref(), Some("HSET t:7 a 1"));

    let own = [("redis.type", "HASH"), ("unavailable.value.placeholder", "?")];
    assert_eq!(commands(&own, &record("t", 7, r#"{"b": "?"}"#)).as_deref(), Some(""));

    for (kind, overwrites) in [("HASH", false), ("JSON", true), ("STRING", true)] {
        let stops = |more: &[(&str, &str)]| {
            let settings =
                settings(&[&[("redis.type", kind)], more].concat()).expect("valid settings");
            crate::task::required_choice(&update, &settings).is_some()
        };
        assert_eq!(stops(&[]), overwrites, "{kind}");
        assert!(!stops(&[("headwater.write.unavailable.values", "true")]), "{kind}");
    }
}

#[test]
fn a_null_is_kept_even_if_its_field_has_a_default() {
    let schema = r#"{"type": "struct", "fields": [
        {"field": "tier", "type": "int32", "optional": true, "default": 3}
    ]}"#;
    let mut converter = headwater_connect_data::converters::find("JsonConverter")
        .and_then(|it| it.create(&properties(&[("replace.null.with.default", "false")])).ok())
        .expect("a converter");
    let text = format!(r#"{{"schema": {schema}, "payload": {{"tier": null}}}}"#);
    let value = converter.deserialize(Some(text.as_bytes())).expect("a value");

    let update = Record::new("t", SchemaAndValue::schemaless(7), value);
    assert_eq!(commands(&[("redis.type", "HASH")], &update).as_deref(), Some("HDEL t:7 tier"));
    for (kind, command) in [("STRING", "SET t:7"), ("JSON", "JSON.SET t:7 $")] {
        let expected = format!(r#"{command} {{"tier":null}}"#);
        assert_eq!(commands(&[("redis.type", kind)], &update), Some(expected));
    }
}

#[test]
fn keys_and_expiry_follow_the_settings_of_both_versions() {
    let mut record = record("t", "k", r#"{"a": 1}"#);
    let old = [
        ("redis.command", "HSET"),
        ("redis.key", "x-${topic}"),
        ("redis.separator", "/"),
        (TTL, "9"),
    ];
    assert_eq!(commands(&old, &record).as_deref(), Some("HSET x-t/k a 1; EXPIRE x-t/k 9"));
    record.headers.push(Header::new(TTL, SchemaAndValue::string("5")));
    let new = [("redis.type", "string"), ("redis.keyspace", ""), (TTL, "9")];
    assert_eq!(commands(&new, &record).as_deref(), Some(r#"SET k {"a":1} EX 5"#));
}

#[test]
fn refusals_name_the_cause_and_no_password() {
    for (name, value, cause) in [
        ("redis.cluster", "true", "not supported"),
        ("redis.type", "TIMESERIES", "must be one of"),
        ("redis.cacert", "/other/ca.pem", "is not allowed"),
        ("redis.uri", "unix:///other/socket", "is not allowed"),
        ("redis.uri", "redis://ann:sword/fish@h", "Expected redis://"),
    ] {
        let message = settings(&[("redis.tls", "true"), (name, value)]).err().unwrap_or_default();
        assert!(
            message.contains(name) && message.contains(cause) && !message.contains("sword"),
            "{message}"
        );
    }
}

/// A test fixture for records that are stored as Redis hashes under the keys `NAME:ID`.
struct Hashes {
    name: &'static str,
    uri: String,
    connection: redis::Connection,
}

impl SinkFixture for Hashes {
    fn properties(&self) -> Properties {
        let is_transactional = (self.name == "transactional").to_string();
        properties(&[
            ("redis.uri", &self.uri),
            ("redis.type", "HASH"),
            ("redis.multiexec", &is_transactional),
        ])
    }

    fn record(&self, id: u64) -> Record {
        record(self.name, id as i64, r#"{"a": 1, "b": null}"#)
    }

    fn bad_record(&self) -> Option<Record> {
        Some(record(self.name, "string", r#"{"a": 1}"#))
    }

    fn is_idempotent(&self) -> bool {
        true
    }

    async fn stored(&mut self) -> Vec<u64> {
        let keys: Vec<String> =
            cmd("KEYS").arg(format!("{}:*", self.name)).query(&mut self.connection).expect("keys");
        keys.iter().filter_map(|key| key.split_once(':')?.1.parse().ok()).collect()
    }
}

#[tokio::test]
#[ignore = "needs Redis"]
async fn the_sink_passes_the_shared_suite() {
    let uri = std::env::var("REDIS_URI").expect("REDIS_URI is set");
    for name in ["pipelined", "transactional"] {
        let mut connection = redis::Client::open(uri.as_str())
            .and_then(|it| it.get_connection())
            .expect("a connection");
        cmd("SET")
            .arg(format!("{name}:string"))
            .arg(1)
            .exec(&mut connection)
            .expect("a string is stored");
        check_sink(&RedisSink, &mut Hashes { name, uri: uri.clone(), connection }).await;
    }
}

#[tokio::test]
#[ignore = "needs Redis"]
async fn a_hash_with_a_field_that_its_last_record_lacks_needs_a_choice() {
    let uri = std::env::var("REDIS_URI").expect("REDIS_URI is set");
    let mut connection =
        redis::Client::open(&*uri).and_then(|it| it.get_connection()).expect("Redis");

    for (choice, expected) in
        [(None, None), (Some("delete"), Some("n t|")), (Some("keep"), Some("n t x|n"))]
    {
        let topic = format!("other-{}", choice.unwrap_or_default());
        let mut settings = properties(&[("redis.uri", &uri), ("redis.type", "HASH")]);
        settings.extend(choice.map(|it| (crate::extra_fields::SETTING.to_owned(), it.to_owned())));
        let context = Context::new("test", 0, FileAccess::Unrestricted);
        let mut task = RedisSink.start(&settings, context).await.expect("a task");

        let mut put = async |records: &[(&str, &str)]| {
            let records = records.iter().zip(0..).map(|((key, value), offset)| SinkRecord {
                record: record(&topic, *key, value),
                partition: Partition { topic: topic.as_str().into(), index: 0 },
                offset,
            });
            task.put(&Vec::from_iter(records), &mut PutContext::new(false)).await
        };
        put(&[("a", r#"{"n":1}"#), ("a", r#"{"n":2,"t":1,"x":1}"#), ("b", r#"{"n":1}"#)])
            .await
            .expect("no other field");
        let outcome =
            put(&[("a", r#"{"n":3,"t":"__debezium_unavailable_value"}"#), ("b", "{}")]).await;

        let names = ["a", "b"].map(|key| {
            let names =
                cmd("HKEYS").arg(format!("{topic}:{key}")).query::<Vec<String>>(&mut connection);
            Vec::from_iter(std::collections::BTreeSet::from_iter(names.expect("the names")))
                .join(" ")
        });
        assert_eq!(outcome.ok().map(|_| names.join("|")).as_deref(), expected, "{choice:?}");
    }
}

#[tokio::test]
async fn a_public_address_has_tls_unless_the_setting_is_given() {
    let context = Context::new("test", 0, FileAccess::Unrestricted);
    for (given, expected) in [
        (&[("redis.host", "10.0.0.1")][..], false),
        (&[("redis.host", "203.0.113.1")], true),
        (&[("redis.uri", "redis://203.0.113.1")], true),
        (&[("redis.host", "203.0.113.1"), ("redis.tls", "false")], false),
    ] {
        let mut settings = Settings::parse(&properties(given), &context).expect("valid");
        crate::task::encrypt_if_public(&mut settings).await.expect("an IP address");

        let has_tls =
            matches!(settings.server.addr(), redis::ConnectionAddr::TcpTls { insecure: false, .. });
        assert_eq!(has_tls, expected, "{given:?}");
    }
}

#[test]
fn a_stream_skips_a_tombstone_only_if_a_setting_says_so() {
    let tombstone = Record::new("t", SchemaAndValue::schemaless(7), SchemaAndValue::NULL);
    for (given, record, stops) in [
        (&[][..], &tombstone, true),
        (&[], &record("t", 7, r#"{"a": 1}"#), false),
        (&[("behavior.on.null.values", "ignore")], &tombstone, false),
        (&[("redis.type", "HASH")], &tombstone, false),
    ] {
        let settings = settings(given).expect("valid settings");
        assert_eq!(crate::task::required_choice(record, &settings).is_some(), stops, "{given:?}");
    }
}
