//! The predicates that Kafka ships.

use regex::Regex;

use crate::{ConfigDef, Plugin, Predicate, Record, settings};

impl<F: Fn(&Record) -> bool + Send> Predicate for F {
    fn test(&self, record: &Record) -> bool {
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
        /// A regular expression for the whole topic name.
        pattern: Regex = string("pattern").required();
    }
}

pub const ALL: &[Plugin<dyn Predicate>] = &[
    Plugin {
        class: "org.apache.kafka.connect.transforms.predicates.HasHeaderKey",
        config_def: || HeaderConfig::declaration().config_def(),
        create: |properties| {
            let HeaderConfig { name } = HeaderConfig::declaration().parse(properties)?;
            Ok(Box::new(move |record: &Record| record.header(&name).is_some()))
        },
    },
    Plugin {
        class: "org.apache.kafka.connect.transforms.predicates.RecordIsTombstone",
        config_def: ConfigDef::new,
        create: |_| Ok(Box::new(Record::is_tombstone)),
    },
    Plugin {
        class: "org.apache.kafka.connect.transforms.predicates.TopicNameMatches",
        config_def: || TopicConfig::declaration().config_def(),
        create: |properties| {
            let TopicConfig { pattern } = TopicConfig::declaration().parse(properties)?;
            Ok(Box::new(move |record: &Record| pattern.is_match(&record.topic)))
        },
    },
];

pub fn find(name: &str) -> Option<&'static Plugin<dyn Predicate>> {
    Plugin::find(ALL, name, "Predicate")
}
