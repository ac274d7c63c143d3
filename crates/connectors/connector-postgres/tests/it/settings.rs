use headwater_connect_data::Support;
use headwater_connector_api::{Connector as _, Context, FileAccess};
use headwater_connector_postgres::PostgresConnector;

use crate::database::properties;

fn problems(settings: &[(&str, &str)]) -> Vec<String> {
    let properties = properties(settings);
    let context = Context::new("test", 0, FileAccess::within("/allowed"));
    let defined = PostgresConnector
        .config_def()
        .validate(&properties)
        .into_iter()
        .map(|problem| problem.name);
    defined
        .chain(
            PostgresConnector
                .validate(&properties, &context)
                .into_iter()
                .map(|problem| problem.setting),
        )
        .collect()
}

/// The settings for which Debezium's default would change data or block the application's updates.
const OWN_DEFAULTS: [&str; 2] =
    ["event.converting.failure.handling.mode", "publication.autocreate.mode"];

#[test]
fn every_setting_of_debezium_is_obeyed_ignored_or_refused() {
    let def = PostgresConnector.config_def();
    for line in include_str!("../../testdata/debezium-settings.txt").lines().skip(1) {
        let (name, default) = line.split_once('=').unzip();
        let name = name.unwrap_or(line);
        let setting = def.setting(name).filter(|setting| setting.name != "database.*").expect(name);
        // Skip `plugin.name`, because Debezium's default decoding plugin is an unsupported
        // extension.
        let Some(default) = default.filter(|_| name != "plugin.name") else { continue };
        assert_eq!(problems(&[(name, default)]), [""; 0], "{line}");
        if setting.support != Support::Ignored && !OWN_DEFAULTS.contains(&name) {
            assert_eq!(setting.default.as_deref(), Some(default), "{name}");
        }
    }
}

#[test]
fn what_would_change_the_data_is_refused_by_name() {
    for (name, value) in [
        ("plugin.name", "decoderbufs"),
        ("converters", "isbn"),
        ("time.precision.mode", "structured"),
        ("snapshot.mode", "custom"),
        ("signal.enabled.channels", "source,jmx"),
        ("driver.options", "-c role=x"),
        ("slot.name", "a\"b"),
        ("table.include.list", "public.(a"),
        ("table.exclude.list", "public.b"),
        ("message.key.columns", "id"),
        ("replica.identity.autoset.values", "public.a:FULL; DROP TABLE a"),
        ("column.mask.hash.CRC32.with.salt.s", ".*"),
        ("snapshot.select.statement.overrides", "public.a"),
        ("database.sslkey", "/not-allowed/client.key"),
    ] {
        assert_eq!(problems(&[("table.include.list", "public.a"), (name, value)]), [name]);
    }
}
