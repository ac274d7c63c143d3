//! Maps a MongoDB namespace (database and collection) to a topic name, according to
//! `topic.namespace.map`, `topic.prefix` and `topic.suffix`.

use std::collections::BTreeMap;

use headwater_connect_data::ConfigProblem;
use headwater_connect_data::java::full_match_regex;
use regex::Regex;

use super::SourceConfig;
use crate::extended_json::parse_document;

#[derive(Default)]
pub struct Topics {
    prefix: String,
    suffix: String,
    separator: String,
    /// The configured topic names, keyed by database, namespace or `*`.
    names: BTreeMap<String, String>,
    templates: Vec<(Regex, String)>,
}

impl Topics {
    pub fn parse(config: &SourceConfig) -> Result<Self, ConfigProblem> {
        let mut topics = Self {
            prefix: config.topic_prefix.clone(),
            suffix: config.topic_suffix.clone(),
            separator: config.topic_separator.clone(),
            ..Self::default()
        };

        let map = parse_document(config.topic_map.as_deref().unwrap_or("{}"))
            .map_err(|reason| config.topic_map.invalid(reason))?;
        for (namespace, topic) in map {
            let topic = topic
                .as_str()
                .ok_or_else(|| config.topic_map.invalid("All values must be strings"))?
                .to_owned();
            match namespace.strip_prefix('/') {
                _ if topic.is_empty() => {}
                Some(_) if topics.expand(&topic, "", "").contains(['{', '}']) => {
                    return Err(config
                        .topic_map
                        .invalid(format_args!("{topic} has an unknown variable")));
                }
                Some(pattern) => topics.templates.push((
                    full_match_regex(pattern).map_err(|why| config.topic_map.invalid(why))?,
                    topic,
                )),
                None => drop(topics.names.insert(namespace, topic)),
            }
        }

        Ok(topics)
    }

    /// The topic name for a database and collection. `collection` is empty for a database-level
    /// event.
    pub fn topic(&self, database: &str, collection: &str) -> String {
        let namespace = join(&[database, collection], ".");
        let by_database =
            || self.names.get(database).map(|name| join(&[name, collection], &self.separator));
        let by_pattern = || {
            let (_, template) =
                self.templates.iter().find(|(pattern, _)| pattern.is_match(&namespace))?;
            Some(self.expand(template, database, collection))
        };
        let name = self.names.get(&namespace).cloned().or_else(by_database).or_else(by_pattern);
        let name = name
            .or_else(|| self.names.get("*").cloned())
            .unwrap_or_else(|| join(&[database, collection], &self.separator));
        join(&[&self.prefix, &name, &self.suffix], &self.separator)
    }

    fn expand(&self, template: &str, database: &str, collection: &str) -> String {
        let around = if collection.is_empty() { "" } else { &self.separator };
        (template.replace("{sep}", &self.separator).replace("{db}", database))
            .replace("{sep_coll}", &format!("{around}{{coll}}"))
            .replace("{coll_sep}", &format!("{{coll}}{around}"))
            .replace("{sep_coll_sep}", &format!("{around}{{coll}}{around}"))
            .replace("{coll}", collection)
    }
}

fn join(parts: &[&str], separator: &str) -> String {
    parts.iter().copied().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(separator)
}

#[cfg(test)]
mod tests {
    use headwater_connect_data::Properties;

    use super::*;

    #[test]
    fn the_most_specific_entry_names_the_topic() {
        let map = r#"{"*": "rest", "/[ab].*": "{db}{sep_coll_sep}x", "a": "A", "a.b": "AB"}"#;
        let settings =
            [("topic.namespace.map", map), ("topic.prefix", "p"), ("topic.separator", "-")];
        let properties =
            Properties::from(settings.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let config = SourceConfig::declaration().parse(&properties).expect("valid settings");
        let topics = Topics::parse(&config).expect("a valid map");
        let names = [("a", "b"), ("a", "c"), ("b", "c"), ("b", ""), ("c", "d")]
            .map(|(database, name)| topics.topic(database, name));
        assert_eq!(names, ["p-AB", "p-A-c", "p-b-c-x", "p-bx", "p-rest"]);
    }
}
