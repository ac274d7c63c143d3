//! Compares the settings of topics and groups by their typed values, because a broker returns
//! `0.5` for `0.50`.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::config::copy_state::is_copy_setting;
use headwater_base::config::{self, Value, delete_protection, group};
use headwater_base::key_versions;

use super::{Action, Options, Plan};
use crate::model::{Group, Place, Settings};

/// The settings that an object has itself, and does not inherit. `None` is a value that the broker
/// hides.
pub type Overrides = BTreeMap<String, Option<String>>;
/// The settings to change. `None` removes one.
pub type Edits = BTreeMap<String, Option<String>>;

type Lookup = fn(&str) -> Option<&'static config::Definition>;

/// Whether a topic setting is the state of a reassignment or of an exact copy.
pub fn is_set_by_tools(name: &str) -> bool {
    is_copy_setting(name) || name.ends_with(".replication.throttled.replicas")
}

pub(super) fn is_same(lookup: Lookup, name: &str, left: &str, right: &str) -> bool {
    let typed = |text| lookup(name)?.parse(text).ok();

    match (typed(left), typed(right)) {
        (Some(Value::List(left)), Some(Value::List(right))) if name == "cleanup.policy" => {
            BTreeSet::from_iter(left) == BTreeSet::from_iter(right)
        }
        (Some(left), Some(right)) => left == right,
        // The broker may be of another release, with other settings or limits.
        _ => left.trim() == right.trim(),
    }
}

/// The declared and the present settings of one object.
pub(super) struct Comparison<'a> {
    /// Such as `topic orders`.
    pub object: String,
    pub place: &'a Place,
    pub declared: &'a Settings,
    pub present: &'a Overrides,
    pub lookup: Lookup,
}

impl Comparison<'_> {
    /// Returns the edits, and adds what it leaves or cannot compare to the plan.
    pub fn edits(&self, options: &Options, plan: &mut Plan) -> Edits {
        let object = &self.object;
        let mut edits = Edits::new();

        for (name, setting) in self.declared {
            match self.present.get(name) {
                Some(Some(value)) if is_same(self.lookup, name, value, &setting.value) => {}
                Some(None) if !options.set_passwords => {
                    plan.notes.push(self.place.at(setting.line).problem(format!(
                        "The broker hides {name} of the {object}, so it is unknown whether it \
                         differs. --set-passwords sets it."
                    )));
                }
                _ => drop(edits.insert(name.clone(), Some(setting.value.clone()))),
            }
        }

        for (name, value) in self.present {
            // A protection ends only with an explicit `false`, so leaving it out is no drift.
            let protects = name == delete_protection::SETTING
                && delete_protection::is_enabled(value.as_deref());
            // The same is true of key versions, with which the controller sets the retention.
            let versions = self.present.get(key_versions::SETTING).and_then(Option::as_deref);
            let is_implied = key_versions::is_enabled(versions)
                && (name == key_versions::SETTING
                    || (key_versions::RETENTION_SETTINGS.contains(&name.as_str())
                        && value.as_deref() == Some("-1")));
            if self.declared.contains_key(name) || is_set_by_tools(name) || protects || is_implied {
                continue;
            }

            if options.prune {
                edits.insert(name.clone(), None);
            } else {
                let value = value.as_deref().unwrap_or("a hidden value");
                plan.undeclared
                    .push(self.place.problem(format!("The {object} has {name}={value}.")));
            }
        }
        edits
    }

    pub fn summary(&self, edits: &Edits) -> String {
        let parts = edits.iter().map(|(name, value)| match (self.present.get(name), value) {
            (Some(None), Some(_)) => format!("set {name}"),
            (Some(Some(old)), Some(new)) => format!("{name} from {old} to {new}"),
            (None, Some(new)) => format!("set {name}={new}"),
            (Some(Some(old)), None) => format!("remove {name}={old}"),
            (_, None) => format!("remove {name}"),
        });
        format!("change {}: {}", self.object, Vec::from_iter(parts).join(", "))
    }
}

impl Plan {
    /// Adds the changes of a group's settings. A group need not exist to have settings.
    pub fn compare_group(
        &mut self,
        name: &str,
        group: &Group,
        present: &Overrides,
        options: &Options,
    ) {
        let comparison = Comparison {
            object: format!("group {name}"),
            place: &group.place,
            declared: &group.settings,
            present,
            lookup: group::definition,
        };

        let edits = comparison.edits(options, self);
        if !edits.is_empty() {
            self.add(&group.place, name, comparison.summary(&edits), Action::AlterGroup(edits));
        }
    }
}
