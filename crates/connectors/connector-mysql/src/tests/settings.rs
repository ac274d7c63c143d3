use headwater_connect_data::Support;
use headwater_connector_api::{Connector as _, Context, FileAccess};

use super::database::properties;
use crate::BinlogConnector;

fn problems(class: BinlogConnector, settings: &[(&str, &str)]) -> Vec<String> {
    let properties = properties("shop", settings);
    let context = Context::new("test", 0, FileAccess::within("/allowed"));
    let defined = class.config_def().validate(&properties).into_iter().map(|problem| problem.name);
    defined
        .chain(class.validate(&properties, &context).into_iter().map(|problem| problem.setting))
        .collect()
}

/// The settings for which Debezium's default would disclose or change data, or prolong an outage.
const OWN_DEFAULTS: [&str; 5] = [
    "connect.keep.alive.interval.ms",
    "enable.time.adjuster",
    "event.converting.failure.handling.mode",
    "schema.history.internal.store.only.captured.databases.ddl",
    "schema.history.internal.store.only.captured.tables.ddl",
];

#[test]
fn every_setting_of_debezium_is_obeyed_ignored_or_refused() {
    for (class, settings) in [
        (BinlogConnector::MySql, include_str!("../../testdata/debezium-mysql-settings.txt")),
        (BinlogConnector::MariaDb, include_str!("../../testdata/debezium-mariadb-settings.txt")),
    ] {
        let def = class.config_def();
        for line in settings.lines() {
            let (name, default) = line.split_once('=').unzip();
            let name = name.unwrap_or(line);
            let setting =
                def.setting(name).filter(|setting| setting.name != "database.*").expect(name);
            if let Some(default) = default.filter(|_| setting.support != Support::Ignored) {
                let is_same = setting.default.as_deref() == Some(default);
                assert_eq!(is_same, !OWN_DEFAULTS.contains(&name), "{name}");
            }
        }
    }
}

#[test]
fn what_would_change_the_data_is_refused_by_name() {
    assert_eq!(
        problems(BinlogConnector::MySql, &[("schema.history.internal.kafka.topic", "history")]),
        [""; 0]
    );
    for (name, value) in [
        ("converters", "boolean"),
        ("snapshot.mode", "never"),
        ("signal.enabled.channels", "jmx"),
        ("gtid.source.includes", "a.*"),
        ("binlog.buffer.size", "1000"),
        ("database.server.id", "0"),
        ("database.exclude.list", "other"),
        ("database.tinyInt1isBit", "false"),
        ("database.ssl.truststore", "/not-allowed/ca.pem"),
        ("database.ssl.keystore", "/not-allowed/client.jks"),
    ] {
        assert_eq!(problems(BinlogConnector::MySql, &[(name, value)]), [name]);
    }
}
