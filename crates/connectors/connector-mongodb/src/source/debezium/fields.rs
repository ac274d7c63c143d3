//! Removes and renames document fields as configured by Debezium's `field.exclude.list` and
//! `field.renames`.

use headwater_change_events::Patterns;
use headwater_connect_data::{ConfigProblem, ConnectError, Result};
use mongodb::bson::{Bson, Document};

use super::SourceConfig;

pub struct FieldRules(Vec<(Patterns, FieldRule)>);

impl FieldRules {
    pub fn parse(config: &SourceConfig) -> Result<Self, ConfigProblem> {
        let mut rules = Vec::new();
        for (setting, renames) in [(&config.excluded_fields, false), (&config.renamed_fields, true)]
        {
            for entry in setting.iter().map(String::as_str) {
                let (path, new_name) =
                    entry.split_once(':').map_or((entry, None), |(path, name)| (path, Some(name)));
                let parts: Vec<&str> = path.split('.').collect();
                if parts.len() < 3
                    || parts.contains(&"")
                    || new_name.is_some_and(|name| !name.is_empty()) != renames
                {
                    let name = if renames { ":NAME" } else { "" };
                    return Err(setting
                        .invalid(format_args!("{entry} is not DATABASE.COLLECTION.PATH{name}")));
                }
                let namespaces = Patterns::new([parts[..2].join("\\.").replace('*', ".*")]);
                let path = parts[2..].iter().map(ToString::to_string).collect();
                let rule =
                    FieldRule { path, new_name: new_name.filter(|_| renames).map(str::to_owned) };
                rules.push((namespaces.map_err(|reason| setting.invalid(reason))?, rule));
            }
        }
        Ok(Self(rules))
    }

    pub fn of_collection(&self, namespace: &str) -> Vec<FieldRule> {
        self.0
            .iter()
            .filter(|(namespaces, _)| namespaces.matches(namespace))
            .map(|(_, rule)| rule.clone())
            .collect()
    }
}

/// A rule that removes or renames a document field. If the field's path includes an array, the rule
/// applies to the array's elements.
#[derive(Clone)]
pub struct FieldRule {
    path: Vec<String>,
    new_name: Option<String>,
}

impl FieldRule {
    pub fn apply(&self, document: &mut Document) -> Result<()> {
        self.apply_below(document, 0)
    }

    /// Applies the field rule to `updatedFields`, whose names are paths such as `items.0.price`.
    pub fn apply_to_update(&self, fields: &mut Document) -> Result<()> {
        let (mut kept, mut renamed) = (Document::new(), Document::new());
        for (name, mut value) in std::mem::take(fields) {
            let depth = field_names(&name).count();
            if depth < self.path.len() && field_names(&name).eq(&self.path[..depth]) {
                self.apply_within(&mut value, depth)?;
            }
            match self.apply_to_path(&name) {
                Some(new_name) if new_name == name => kept.insert(name, value),
                Some(new_name) => renamed.insert(new_name, value),
                None => None,
            };
        }
        kept.extend(renamed);
        *fields = kept;
        Ok(())
    }

    /// Applies the field rule to a path; `None` if the path is inside a removed field.
    pub fn apply_to_path(&self, path: &str) -> Option<String> {
        if !field_names(path).take(self.path.len()).eq(&self.path) {
            return Some(path.to_owned());
        }
        let mut parts: Vec<&str> = path.split('.').collect();
        *parts
            .iter_mut()
            .enumerate()
            .filter(|(at, part)| !is_index(*at, part))
            .nth(self.path.len() - 1)?
            .1 = self.new_name.as_ref()?;
        Some(parts.join("."))
    }

    fn apply_below(&self, document: &mut Document, depth: usize) -> Result<()> {
        let name = &self.path[depth];
        if depth + 1 < self.path.len() {
            return document
                .get_mut(name)
                .map_or(Ok(()), |value| self.apply_within(value, depth + 1));
        }
        if let (Some(value), Some(new_name)) = (document.remove(name), &self.new_name)
            && document.insert(new_name, value).is_some()
        {
            return Err(ConnectError::fatal(format!(
                "field.renames: a document already has the field {new_name}."
            )));
        }
        Ok(())
    }

    fn apply_within(&self, value: &mut Bson, depth: usize) -> Result<()> {
        match value {
            Bson::Document(document) => self.apply_below(document, depth),
            Bson::Array(items) => {
                items.iter_mut().try_for_each(|item| self.apply_within(item, depth))
            }
            _ => Ok(()),
        }
    }
}

fn is_index(position: usize, part: &str) -> bool {
    position > 0 && part.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns the field names in a dotted document path, skipping array indexes.
fn field_names(path: &str) -> impl Iterator<Item = &str> {
    path.split('.').enumerate().filter(|(at, part)| !is_index(*at, part)).map(|(_, part)| part)
}

#[cfg(test)]
mod tests {
    use mongodb::bson::doc;

    use super::*;

    fn rule(new_name: Option<&str>) -> FieldRule {
        FieldRule {
            path: vec!["items".to_owned(), "card".to_owned()],
            new_name: new_name.map(str::to_owned),
        }
    }

    #[test]
    fn an_excluded_field_leaves_every_form_of_an_update() {
        let mut update = doc! {
            "items.0": { "card": 1, "a": 1 },
            "items.1": { "card": 1 },
            "items.2.card": 1,
            "items.3.card.b": 1,
            "card": 1
        };
        assert_eq!(rule(None).apply_to_update(&mut update), Ok(()));
        assert_eq!(update, doc! { "items.0": { "a": 1 }, "items.1": {}, "card": 1 });
    }

    #[test]
    fn a_renamed_path_keeps_its_indexes() {
        assert_eq!(rule(Some("c")).apply_to_path("items.3.card.b").as_deref(), Some("items.3.c.b"));
        assert_eq!(rule(Some("c")).apply_to_path("items").as_deref(), Some("items"));
    }
}
