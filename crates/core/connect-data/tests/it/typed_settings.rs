//! Tests of the `settings!` macro, and of reading settings by name.

use std::panic::catch_unwind;
use std::time::Duration;

use headwater_connect_data::{
    ConfigDef, ConfigProblem, ErrorTolerance, Named, Properties, Secret, Setting, Verbatim,
    choices, settings,
};

choices! {
    enum Mode {
        Fast = "fast",
        Safe = "safe" | "slow",
    }
}

settings! {
    #[derive(Debug)]
    struct Server {
        password: Named<Option<Secret>> = password("password");
        tolerance: ErrorTolerance = ErrorTolerance::declaration();
    }
}

settings! {
    #[derive(Debug)]
    struct Sample(default_mode: Mode) {
        .group("Main");
        /// The first line
        /// and the second.
        mode: Mode = string("mode").default(default_mode);
        timeout: Duration = long("timeout.ms").default(5);
        separator: Verbatim = string("separator").default(",");
        server: Server = Server::declaration().prefixed("server.").prefixed("first.");
        .only("charset", "UTF-8", "no other is implemented");
    }
}

fn parse(pairs: &[(&str, &str)]) -> Result<Sample, ConfigProblem> {
    let properties = pairs.iter().map(|(name, value)| (name.to_string(), value.to_string()));
    Sample::declaration(Mode::Fast).parse(&properties.collect())
}

#[test]
fn a_declaration_yields_the_definitions() {
    let definition = Sample::declaration(Mode::Safe).config_def();
    let names = Vec::from_iter(definition.settings().iter().map(|it| it.name.as_str()));
    assert_eq!(names, ["mode", "timeout.ms", "separator", "first.server.password", "charset"]);
    let mode = &definition.settings()[0];
    assert_eq!(mode.documentation, "The first line and the second.");
    assert_eq!(mode.recommended_values(), ["fast", "safe", "slow"]);
    assert_eq!((mode.default.as_deref(), mode.group.as_deref()), (Some("safe"), Some("Main")));
}

#[test]
fn values_are_typed_and_secrets_are_hidden() {
    let given = [
        ("mode", " SLOW"),
        ("separator", "\n"),
        ("first.server.password", " marlin"),
        ("errors.tolerance", "all"),
    ];
    let sample = parse(&given).unwrap();
    assert_eq!(
        (sample.mode, sample.timeout.as_millis(), &*sample.separator.0),
        (Mode::Safe, 5, "\n")
    );
    assert_eq!(sample.server.password.required_by("TLS").unwrap().expose(), "marlin");
    assert_eq!(sample.server.tolerance, ErrorTolerance::All);
    assert!(!format!("{sample:?}").contains("marlin"));
}

#[test]
fn a_problem_names_its_setting() {
    for (name, value) in [("mode", "quick"), ("timeout.ms", "-1"), ("charset", "ASCII")] {
        assert_eq!(parse(&[(name, value)]).unwrap_err().name, name);
    }
    let missing = parse(&[]).unwrap().server.password.required_by("TLS").unwrap_err();
    assert_eq!(missing.message, "TLS needs first.server.password.");
}

#[test]
fn a_wildcard_collects_its_settings_under_the_prefix() {
    settings! {
        struct Queries {
            by_table: Properties = string("query.*");
        }
    }
    let given = [("db.query.shop.orders", "a"), ("query.other", "b"), ("db.query", "c")];
    let given = Properties::from(given.map(|(name, value)| (name.into(), value.into())));
    let queries = Queries::declaration().prefixed("db.").parse(&given).unwrap();
    assert_eq!(queries.by_table, [("shop.orders".into(), "a".into())].into());
}

#[test]
fn a_mistyped_name_does_not_read_as_false() {
    let definition =
        ConfigDef::new().define(Setting::boolean("db.tls")).define(Setting::boolean("table.*"));
    let config = definition.ignore(&["db.*"]).parse(&Properties::new()).unwrap();
    assert!(!config.boolean("db.tls") && !config.boolean("table.orders"));
    assert!(catch_unwind(|| config.boolean("db.tsl")).is_err());
    assert!(catch_unwind(|| config.is_set("tls")).is_err());
}

#[test]
#[cfg(debug_assertions)]
fn a_field_whose_type_does_not_fit_is_refused() {
    use headwater_connect_data::declare::{FieldSource, boolean, password};

    assert!(
        catch_unwind(|| FieldSource::<bool>::add_to(
            boolean("no.default"),
            &mut ConfigDef::new(),
            ""
        ))
        .is_err()
    );
    assert!(
        catch_unwind(|| FieldSource::<String>::add_to(
            password("shown"),
            &mut ConfigDef::new(),
            ""
        ))
        .is_err()
    );
}
