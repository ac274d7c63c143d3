use headwater_client::admin::{
    AccessControlEntry, AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType,
    ResourcePattern,
};

use super::brokers::{Broker, ShareGroup};
use super::*;
use crate::doctor::Facts;
use crate::doctor::facts::Access;

fn written(settings: &str) -> Written {
    let pairs = settings.split_whitespace().map(|pair| pair.split_once('=').expect("a value"));
    Written(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
}

/// The evidence of the findings whose advice names `setting`.
fn affected(findings: &[Finding], setting: &str) -> String {
    assert!(findings.iter().all(Finding::is_advisory));
    let named = findings.iter().filter(|it| it.advice.contains(setting));
    named.map(|it| it.evidence.trim_start_matches("This can affect the ")).collect()
}

#[test]
fn a_connector_is_listed_until_it_names_the_setting_that_keeps_its_behaviour() {
    let connectors = [
        ("full", "connector.class=io.confluent.connect.jdbc.JdbcSinkConnector"),
        ("short", "connector.class=JdbcSink delete.enabled=false"),
        ("upserts", "connector.class=JdbcSinkConnector insert.mode=upsert"),
        ("archive", "connector.class=S3SinkConnector topics=orders"),
        ("keyless", "connector.class=S3SinkConnector store.kafka.keys=false"),
        ("other", "connector.class=com.example.JdbcSinkConnector"),
    ];
    let connectors = connectors.map(|(name, settings)| (name.to_owned(), written(settings)));
    let findings =
        EarlierServices { connectors: connectors.into(), ..Default::default() }.changes();

    assert_eq!(affected(&findings, "insert.mode=insert"), "connectors full, short.");
    assert_eq!(affected(&findings, "delete.enabled=false"), "connectors full, upserts.");
    assert_eq!(affected(&findings, "store.kafka.keys=false"), "connector archive.");
    assert_eq!(affected(&findings, "override.isolation.level"), "connector archive.");
    assert_eq!(affected(&findings, "gaps.auto.repair"), "");
}

#[test]
fn brokers_and_share_groups_are_listed_for_the_settings_that_they_lack() {
    let jwks = "listener.name.a.sasl.oauthbearer.jwks.endpoint.url=x";
    let brokers = [
        jwks.to_owned(),
        format!("{jwks} sasl.oauthbearer.expected.issuer=x offsets.retention.minutes=60"),
        format!("{jwks} listener.name.b.sasl.oauthbearer.expected.issuer=x min.insync.replicas=1"),
    ];
    let brokers = brokers
        .iter()
        .zip(1..)
        .map(|(settings, id)| (format!("{id}"), Broker { settings: written(settings), peers: 3 }));
    let groups =
        [("jobs", ""), ("mail", "share.auto.offset.reset=latest")].map(|(name, settings)| {
            (name.to_owned(), ShareGroup { settings: written(settings), broker: written("") })
        });
    let earlier = EarlierBrokers { brokers: brokers.collect(), share_groups: groups.into() };
    let findings = of_brokers(&Facts { earlier, ..Facts::default() });

    assert_eq!(affected(&findings, "expected.issuer"), "brokers 1, 3.");
    assert_eq!(affected(&findings, "offsets.retention.minutes"), "brokers 1, 3.");
    assert_eq!(affected(&findings, "min.insync.replicas=1"), "brokers 1, 2.");
    assert_eq!(affected(&findings, "share.auto.offset.reset"), "share group jobs.");
    assert_eq!(of_brokers(&Facts::default()), []);
}

#[test]
fn only_a_database_that_may_be_public_is_listed_for_tls() {
    let connectors = [
        ("a", "database.hostname=db.example.com"),
        ("b", "database.hostname=db.example.com database.sslmode=require"),
        ("c", "database.hostname=10.0.0.7"),
        ("d", "connection.url=jdbc:postgresql://localhost:5432/shop"),
        ("e", "connection.url=jdbc:postgresql://db.example.com/shop?sslmode=disable"),
        ("f", "connection.uri=mongodb://app:secret@[::1]:27017,203.0.113.9/shop"),
        ("g", "connection.uri=mongodb://app:secret@[::1]:27017/shop"),
        ("h", "connection.url=jdbc:sqlite:shop.db"),
    ];
    let connectors = connectors.map(|(name, settings)| (name.to_owned(), written(settings)));
    let findings =
        EarlierServices { connectors: connectors.into(), ..Default::default() }.changes();
    assert_eq!(affected(&findings, "sslmode=prefer"), "connectors a, f.");
}

#[test]
fn a_query_is_listed_for_its_skipped_records_and_its_windows() {
    let queries = serde_json::json!([
        {"id": "A", "statement": "… window tumbling (size 1 day) …", "skippedRecords": 2},
        {"id": "B", "statement": "… WINDOW SESSION (1 HOUR, GRACE PERIOD 1 HOUR) …", "skippedRecords": 0},
        {"id": "C", "statement": "… WINDOW w AS (ORDER BY id)", "view": "c"},
    ]);
    let queries: Vec<Query> = serde_json::from_value(queries).expect("a listing");
    let queries = queries.into_iter().map(|query| (query.id.clone(), query)).collect();
    let findings = EarlierServices { queries, ..Default::default() }.changes();

    assert_eq!(affected(&findings, "Correct their producer"), "query A.");
    assert_eq!(affected(&findings, "GRACE PERIOD"), "query A.");
    assert_eq!(affected(&findings, "NULLIF"), "query C.");
}

/// Each row has a part of a finding's step, a connector as release 0.5.0 accepted it, and the
/// setting with which that finding ends.
#[test]
fn each_stop_is_listed_for_a_connector_of_the_previous_release_until_it_has_chosen() {
    const POSTGRESQL: &str = "connector.class=io.debezium.connector.postgresql.PostgresConnector \
        database.hostname=localhost topic.prefix=shop";
    const MYSQL: &str = "connector.class=io.debezium.connector.mysql.MySqlConnector";
    const MONGODB: &str = "connector.class=io.debezium.connector.mongodb.MongoDbConnector";
    const JDBC_SINK: &str = "connector.class=io.debezium.connector.jdbc.JdbcSinkConnector topics=a";
    const JDBC_SOURCE: &str = "connector.class=JdbcSourceConnector mode=timestamp";
    const MIRROR: &str = "connector.class=MirrorSourceConnector source.cluster.alias=east";
    const ACCEPTS: &str = "headwater.accept.changed.values=true";
    const WARNS: &str = "event.converting.failure.handling.mode=warn";
    const CHILDREN: &str = "headwater.accept.uncaptured.children=true";
    const EXPIRES: &str = "topic.creation.default.cleanup.policy=delete";
    const WRITES: &str = "headwater.write.unavailable.values=true";

    let fine = format!("{JDBC_SOURCE} timestamp.granularity=micros_long");
    let truncating = format!("{MYSQL} gaps.auto.repair=true skipped.operations=none");
    for (step, connector, choice) in [
        ("errors.tolerance=none", POSTGRESQL, "errors.tolerance=none"),
        ("errors.tolerance=none", MYSQL, "errors.tolerance=all"),
        ("column.exclude.list", POSTGRESQL, WARNS),
        ("money.fraction.digits=3", POSTGRESQL, "money.fraction.digits=2"),
        (CHILDREN, POSTGRESQL, CHILDREN),
        ("add t to skipped.operations", &truncating, "skipped.operations=t"),
        (EXPIRES, MONGODB, EXPIRES),
        ("keep such values", JDBC_SINK, ACCEPTS),
        ("keep such values", &format!("{JDBC_SINK} headwater.owner=a"), ACCEPTS),
        ("keep sending them", MYSQL, WARNS),
        ("cutting it to milliseconds", &fine, ACCEPTS),
        ("headwater.wait.for.writers", JDBC_SOURCE, "headwater.wait.for.writers=true"),
        ("headwater.wait.for.writers", JDBC_SOURCE, "mode=bulk"),
        ("http.key.changes.enable", "connector.class=HttpSource", "http.key.changes.enable=false"),
        ("headwater.allow.expired", "connector.class=S3Source", "headwater.allow.expired=true"),
        (WRITES, "connector.class=RedisSink redis.type=JSON", WRITES),
        (
            "merging",
            "connector.class=RedisSink redis.type=HASH",
            "headwater.hash.other.fields=keep",
        ),
        ("store.kafka.headers", "connector.class=S3Sink", "store.kafka.headers=true"),
        ("rounding it in the sink", JDBC_SINK, "headwater.round.numbers=true"),
        ("replacing them in the sink", JDBC_SINK, "headwater.replace.invalid.bytes=true"),
        ("headwater.round.times", JDBC_SINK, "value.converter=a key.converter=StringConverter"),
        ("undeclared", JDBC_SINK, "headwater.drop.undeclared.properties=true"),
        ("replication.factor=2", MIRROR, "replication.factor=2"),
        ("use.defaults.from", MIRROR, "use.defaults.from=target"),
    ] {
        let chosen = format!("{connector} {choice}");
        let connectors = [("old", connector), ("chosen", &chosen), ("other", "connector.class=A")];
        let connectors = connectors.map(|(name, settings)| (name.to_owned(), written(settings)));
        let findings =
            EarlierServices { connectors: connectors.into(), ..Default::default() }.changes();
        assert_eq!(affected(&findings, step), "connector old.", "{step} of {connector}");
    }
}

#[test]
fn a_share_group_with_its_own_dead_letter_topic_is_listed_until_it_chooses_the_content() {
    const TOPIC: &str = "errors.deadletterqueue.topic.name=dlq.jobs";
    let groups = [
        ("default", String::new(), ""),
        ("named", TOPIC.to_owned(), ""),
        ("offsets", format!("{TOPIC} errors.deadletterqueue.copy.record.enable=false"), ""),
        ("off", TOPIC.to_owned(), "errors.deadletterqueue.auto.create.topics.enable=false"),
    ];
    let groups = groups.map(|(name, settings, broker)| {
        (name.to_owned(), ShareGroup { settings: written(&settings), broker: written(broker) })
    });
    let brokers = [("1".to_owned(), Broker::default())];
    let earlier = EarlierBrokers { brokers: brokers.into(), share_groups: groups.into() };
    let findings = of_brokers(&Facts { earlier, ..Facts::default() });

    assert_eq!(affected(&findings, "copy.record.enable"), "share group named.");
    assert_eq!(affected(&findings, "auto.create.topics.enable"), "share group default.");
}

/// Each row has a part of a finding's step, and the connectors that it must name.
#[test]
fn connectors_of_sql_and_plain_ones_are_listed_only_for_their_own_changes() {
    const LAKE: &str = "connector.class=IcebergSink topics=a";
    const TEXT: &str = "org.apache.kafka.connect.storage.StringConverter";
    let of_sql = |settings: &str| format!("{settings} headwater.owner=a");
    let connectors = [
        ("avro", of_sql(&format!("{LAKE} key.converter=Avro value.converter=Avro"))),
        ("json", of_sql(&format!("{LAKE} key.converter=Avro value.converter={TEXT}"))),
        ("keys", of_sql(&format!("topics=a key.converter={TEXT} value.converter=Avro"))),
        (
            "lenient",
            of_sql(&format!("topics=a key.converter={TEXT} headwater.replace.invalid.bytes=true")),
        ),
        ("listed", of_sql("connector.class=MySql headwater.captured.columns=[]")),
        ("plain", format!("{LAKE} value.converter={TEXT} iceberg.catalog.rest.auth.type=basic")),
        (
            "rounds",
            format!(
                "{LAKE} key.converter=Avro value.converter=Avro headwater.round.numbers=true \
                 iceberg.buffer-bytes=1 iceberg.tables.auto-create-props.format-version=1"
            ),
        ),
        ("secret", "connector.class=Postgres database.password=${secrets:db:password}".to_owned()),
        ("shop", of_sql("connector.class=Postgres a=${file:/etc/db:password} b=${topic}")),
    ];
    let connectors = connectors.map(|(name, settings)| (name.to_owned(), written(&settings)));
    let findings =
        EarlierServices { connectors: connectors.into(), ..Default::default() }.changes();

    for (step, expected) in [
        ("replacing them in the sink", "connectors json, keys, plain."),
        ("Rename one of the fields", "connectors plain, rounds."),
        ("rounding it in the table", "connector plain."),
        ("as BIGINT", "connector json."),
        ("To get a decimal", "connectors avro, json, plain, rounds."),
        ("format-version", "connector rounds."),
        ("auth.type", "connector plain."),
        ("buffer-bytes", "connectors avro, json, plain."),
        ("name REFRESH", "connectors listed, shop."),
        ("ADD TABLES", "connector listed."),
        ("lag_ms", "connectors listed, secret, shop."),
        ("beginning of the name", "connectors secret, shop."),
        ("force=true", "connectors avro, json, keys, lenient, listed, shop."),
        ("${file:PATH:KEY}", "connector secret."),
    ] {
        assert_eq!(affected(&findings, step), expected, "{step}");
    }
}

#[test]
fn a_server_is_listed_for_the_services_that_it_runs() {
    let processes = [("node", &["connect", "registry", "sql"][..]), ("script", &["registry"])];
    let processes = processes
        .map(|(url, names)| (url.to_owned(), names.iter().map(|it| (*it).to_owned()).collect()));
    let findings = EarlierServices { processes: processes.into(), ..Default::default() }.changes();

    assert_eq!(affected(&findings, "listeners="), "server script.");
    assert_eq!(affected(&findings, "copies.max.bytes"), "server node.");
    assert_eq!(affected(&findings, "max.poll.records"), "");
}

#[test]
fn a_principal_is_listed_if_its_acls_name_each_group_of_sql() {
    let acls = [
        ("User:each", "_headwater-sql-default-query_A", PatternType::Literal),
        ("User:prefix", "_headwater-sql-", PatternType::Prefixed),
        ("User:ready", "_headwater-sql-default-query_A", PatternType::Literal),
        ("User:ready", "_headwater-sql-default-servers", PatternType::Literal),
        ("User:other", "billing", PatternType::Literal),
    ];
    let acls = acls.map(|(principal, name, pattern_type)| AclBinding {
        pattern: ResourcePattern {
            resource_type: AclResourceType::Group,
            name: name.to_owned(),
            pattern_type,
        },
        entry: AccessControlEntry {
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission_type: AclPermissionType::Allow,
        },
    });
    let access = Some(Access { group_acls: acls.into(), ..Access::default() });
    let mut facts = Facts { access, ..Facts::default() };
    assert_eq!(of_brokers(&facts), []);

    facts.earlier.brokers.insert("1".to_owned(), Broker::default());
    assert_eq!(affected(&of_brokers(&facts), "-servers"), "principal User:each.");
}
