//! Tests of setting definitions, and of building a transform chain from a connector's settings.

use headwater_connect_data::transforms::TransformChain;
use headwater_connect_data::{
    ConfigDef, ConfigProblem, ConnectError, Setting, Validator, converters,
};

use crate::recorded::{record, settings};

fn definition() -> ConfigDef {
    ConfigDef::new()
        .define(Setting::string("host").required())
        .define(Setting::int("port").default(5432).validator(Validator::Between(1, 65535)))
        .define(Setting::string("mode").default("initial").one_of(&["initial", "never"]))
        .define(
            Setting::password("password")
                .validator(Validator::Custom(|_| Err(ConnectError::config("too short")))),
        )
        .define(Setting::boolean("column.keep").default(false))
        .ignore(&["pool.*"])
        .refuse(&["column.*", "mask.*.with.*.chars"], "columns are not changed")
}

fn messages(problems: Vec<ConfigProblem>) -> Vec<String> {
    problems.into_iter().map(|problem| problem.message).collect()
}

#[test]
fn values_are_trimmed_and_get_their_defaults() {
    let config = definition()
        .parse(&settings(
            "host= db ; mode=NEVER; pool.size=x; column.keep=True; column.x=; other=1",
        ))
        .unwrap();
    assert_eq!(
        (config.string("host"), config.int("port"), config.string("mode")),
        ("db", 5432, "never")
    );
    assert!(config.boolean("column.keep"));
}

#[test]
fn every_problem_is_named_and_no_password_is() {
    let properties = settings(
        "port=0; mode=always; password=secret; column.x=1; mask.a.with.3.chars=1; mask.a=1",
    );
    assert_eq!(
        messages(definition().validate(&properties)),
        [
            "Missing required configuration \"host\" which has no default value.",
            "Invalid value 0 for configuration port: Value must be at least 1",
            "Invalid value always for configuration mode: String must be one of (case \
             insensitive): initial, never",
            "Invalid value [hidden] for configuration password: too short",
            "The setting column.x is not supported: columns are not changed",
            "The setting mask.a.with.3.chars is not supported: columns are not changed",
        ]
    );
}

#[test]
fn converters_have_kafkas_aliases() {
    for name in ["org.apache.kafka.connect.json.JsonConverter", "JsonConverter", " Json "] {
        assert!(
            converters::find(name).is_some_and(|plugin| plugin.class.ends_with(".JsonConverter")),
            "{name}"
        );
    }
    assert!(converters::find("SimpleHeaderConverter").is_none());
}

#[test]
fn a_chain_runs_in_order_where_its_predicates_hold() {
    let mut chain = TransformChain::new(&settings(
        "transforms=drop, route,cast; transforms.drop.type=Filter; transforms.drop.predicate=null; \
         transforms.route.type=RegexRouter; transforms.route.regex=.*; \
         transforms.route.replacement=x$0; transforms.cast.type=Cast$Value; \
         transforms.cast.spec=int8; transforms.cast.predicate=raw; transforms.cast.negate=true; \
         predicates=null,raw; predicates.null.type=RecordIsTombstone; \
         predicates.raw.type=TopicNameMatches; predicates.raw.pattern=xraw",
    ))
    .unwrap();
    assert_eq!(chain.apply(record("key=1")), Ok(None));
    assert_eq!(
        chain.apply(record("topic=raw; value=[]")),
        Ok(Some(record("topic=xraw; value=[]")))
    );
    assert_eq!(
        chain.apply(record("value=[]")).unwrap_err().0,
        "org.apache.kafka.connect.transforms.Cast$Value"
    );
}

#[test]
fn transforms_and_predicates_have_look_around_and_backreferences() {
    let mut chain = TransformChain::new(&settings(
        "transforms=a; transforms.a.type=RegexRouter; transforms.a.regex=(?!tmp)(?<name>.+)-\\d; \
         transforms.a.replacement=${name}.$1x\\$; transforms.a.predicate=p; \
         transforms.a.negate=true; predicates=p; predicates.p.type=TopicNameMatches; \
         predicates.p.pattern=(a|aa)+\\1-1",
    ))
    .unwrap();
    let mut route =
        |topic: &str| chain.apply(record(&format!("topic={topic}"))).map(|it| it.unwrap().topic);
    for (topic, expected) in [("a-1", "a.ax$"), ("tmp-1", "tmp-1"), ("aa-1", "aa-1")] {
        assert_eq!(&*route(topic).unwrap(), expected);
    }
    let (_, error) = route(&"a".repeat(60)).unwrap_err();
    assert_eq!(
        error.message(),
        "The regular expression needs more than 100000 backtracking steps."
    );
}

#[test]
fn other_settings_refuse_look_around() {
    let error = headwater_connect_data::java::full_match_regex("(?!x)").unwrap_err();
    assert!(error.to_string().contains("look-around"), "{error}");
}

#[test]
fn the_problems_of_a_chain_name_their_settings() {
    for (text, name, message) in [
        ("", "type", "Missing required configuration"),
        ("transforms.a.type=Cast", "type", "Did you mean Cast$Key or Cast$Value?"),
        ("transforms.a.type=com.example.Own", "type", "Class com.example.Own could not be found."),
        ("transforms.a.type=Cast$Key; transforms.a.spec=x", "spec", "Cannot cast to \"x\""),
        (
            "transforms.a.type=Filter; transforms.a.predicate=p",
            "type",
            "The predicate p is not listed",
        ),
        (
            "transforms.a.type=RegexRouter; transforms.a.regex=(?!x; transforms.a.replacement=",
            "regex",
            "Invalid regex",
        ),
        (
            "transforms.a.type=RegexRouter; transforms.a.regex=x; transforms.a.replacement=$1",
            "type",
            "not followed by a group",
        ),
    ] {
        let properties = settings(&format!("transforms=a; {text}"));

        let problems = TransformChain::validate(&properties);
        assert!(
            matches!(
                &problems[..],
                [only] if only.name == format!("transforms.a.{name}") && only.message.contains(message)
            ),
            "{problems:?}"
        );
        assert!(TransformChain::new(&properties).is_err());
    }
}
