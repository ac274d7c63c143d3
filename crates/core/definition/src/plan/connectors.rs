//! Compares connectors. Variables are compared unresolved, and no message has a value, because any
//! of them may be a secret.

use std::collections::BTreeMap;
use std::fmt;

use super::{Action, Options, Plan};
use crate::model::{Connector, ConnectorState};

/// What stands for a secret in an export, and in a worker's redacted responses.
pub const HIDDEN: &str = "[hidden]";

#[derive(Clone, Default)]
pub struct LiveConnector {
    pub settings: BTreeMap<String, String>,
    /// `None` while the connector starts, and after it has failed.
    pub state: Option<ConnectorState>,
    /// Whether it or one of its tasks has failed.
    pub has_failed: bool,
}

/// The settings with which a connector is created or replaced.
#[derive(Clone, PartialEq)]
pub struct ConnectorChange {
    pub is_new: bool,
    pub settings: BTreeMap<String, String>,
}

/// Omits the values.
impl fmt::Debug for ConnectorChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ConnectorChange").field(&self.is_new).field(&self.settings.keys()).finish()
    }
}

/// Whether a worker, or a proxy in front of it, has replaced a value.
fn is_masked(value: &str) -> bool {
    value.contains(HIDDEN) || value.len() >= 4 && value.chars().all(|it| it == '*' || it == '•')
}

impl Plan {
    pub fn compare_connector(
        &mut self,
        name: &str,
        connector: &Connector,
        live: Option<&LiveConnector>,
        options: &Options,
    ) {
        let place = &connector.place;
        let present = live.map(|it| it.settings.clone()).unwrap_or_default();
        let mut settings = present.clone();
        let mut parts = Vec::new();

        for (key, setting) in &connector.settings {
            let place = place.at(setting.line);
            let is_unknown = setting.value.contains(HIDDEN)
                || !options.set_passwords && present.get(key).is_some_and(|it| is_masked(it));

            match present.get(key) {
                Some(value) if *value == setting.value && !is_unknown => {}
                Some(_) if is_unknown => self.notes.push(place.problem(format!(
                    "{key} of the connector {name} is hidden, so it is unknown whether it differs."
                ))),
                None if is_unknown => self.block(
                    &place,
                    format!("{key} is {HIDDEN}. Replace that with the secret, or with a variable."),
                ),
                _ => {
                    settings.insert(key.clone(), setting.value.clone());
                    parts.push(format!("set {key}"));
                }
            }
        }

        for key in present.keys().filter(|key| !connector.settings.contains_key(*key)) {
            if options.prune {
                settings.remove(key);
                parts.push(format!("remove {key}"));
            } else {
                let message = format!("The connector {name} has the setting {key}.");
                self.undeclared.push(place.problem(message));
            }
        }

        if !parts.is_empty() {
            let summary = match live {
                Some(_) => format!("change connector {name}: {}", parts.join(", ")),
                None => format!("create connector {name}"),
            };
            self.put_connector(
                (name, connector),
                summary,
                ConnectorChange { is_new: live.is_none(), settings },
            );
        } else if live.is_some_and(|it| it.has_failed) {
            self.failures.push(place.problem(format!(
                "The connector {name} has failed. `headwater connectors status {name}` shows why."
            )));
        }

        let state = connector.state;
        if connector.keeps_state && live.and_then(|it| it.state).is_some_and(|it| it != state) {
            let summary = format!("change connector {name}: state to {}", state.name());
            self.add(place, name, summary, Action::SetConnectorState(state));
        }
    }

    fn put_connector(
        &mut self,
        (name, connector): (&str, &Connector),
        summary: String,
        change: ConnectorChange,
    ) {
        // An update replaces all settings, so it would store the mask in place of the secret.
        let is_lost = |(key, value): &(&String, &String)| {
            is_masked(value)
                && connector
                    .settings
                    .get(*key)
                    .is_none_or(|it| it.value != **value || value.contains(HIDDEN))
        };

        if let Some((key, _)) = change.settings.iter().find(is_lost) {
            let message = format!(
                "The worker hides {key} of {name}, and a change would overwrite it. Declare its \
                 value, and add --set-passwords."
            );
            self.block(&connector.place, message);
        }
        self.add(&connector.place, name, summary, Action::PutConnector(change));
    }
}
