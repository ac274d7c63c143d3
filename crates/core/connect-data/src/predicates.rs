//! The predicates that Kafka ships.

use headwater_java_regex::Regex;

use crate::{ConfigDef, Plugin, Predicate, Record, Result, settings};

impl<F: Fn(&Record) -> Result<bool> + Send> Predicate for F {
    fn test(&self, record: &Record) -> Result<bool> {
        self(record)
    }
}

settings! {
    struct HeaderConfig {
        /// The name of the header.
        name: String = string("name").required().non_empty();
    }
}

settings! {
    struct TopicConfig {
        /// A regular expression that must match the whole topic name.
        pattern: Regex = string("pattern").required();
    }
}

pub const ALL: &[Plugin<dyn Predicate>] = &[
    Plugin {
        class: "org.apache.kafka.connect.transforms.predicates.HasHeaderKey",
        config_def: || HeaderConfig::declaration().config_def(),
        create: |properties| {
            let HeaderConfig { name } = HeaderConfig::declaration().parse(properties)?;
            Ok(Box::new(move |record: &Record| Ok(record.header(&name).is_some())))
        },
    },
    Plugin {
        class: "org.apache.kafka.connect.transforms.predicates.RecordIsTombstone",
        config_def: ConfigDef::new,
        create: |_| Ok(Box::new(|record: &Record| Ok(record.is_tombstone()))),
    },
    Plugin {
        class: "org.apache.kafka.connect.transforms.predicates.TopicNameMatches",
        config_def: || TopicConfig::declaration().config_def(),
        create: |properties| {
            let TopicConfig { pattern } = TopicConfig::declaration().parse(properties)?;
            Ok(Box::new(move |record: &Record| Ok(pattern.is_match(&record.topic)?)))
        },
    },
];

pub fn find(name: &str) -> Option<&'static Plugin<dyn Predicate>> {
    Plugin::find(ALL, name, "Predicate")
}
