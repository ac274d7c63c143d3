//! Turns the registry's verdict on a subject into changes.

use super::{Action, Options, Plan};
use crate::model::Subject;

/// How the registry judges a declared schema.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum SchemaVerdict {
    /// It is the latest version, or no schema is declared.
    #[default]
    Latest,
    /// It is this version, and a later one exists.
    Earlier(i32),
    /// It is new, and the subject's present level accepts it.
    Compatible,
    /// It is new, and the subject's present level refuses it for these reasons.
    Incompatible(String),
    /// It is invalid, or a reference does not exist.
    Invalid(String),
    /// It refers to a schema that is not registered yet.
    Unknown,
}

#[derive(Clone, Debug, Default)]
pub struct LiveSubject {
    pub has_versions: bool,
    /// The level of the subject itself.
    pub compatibility: Option<String>,
    /// Whether the subject has further settings, which removing its level would remove too.
    pub has_other_settings: bool,
    pub verdict: SchemaVerdict,
}

impl Plan {
    /// Adds a subject's changes. Those of the subjects that it refers to must have been added.
    pub fn compare_subject(
        &mut self,
        name: &str,
        subject: &Subject,
        live: &LiveSubject,
        options: &Options,
    ) {
        let place = &subject.place;
        let changes_level = self.compare_level(name, subject, live, options);

        // The registry checks a schema only with the level that the subject has now.
        let is_judged_again =
            changes_level && live.has_versions && subject.compatibility.as_deref() != Some("NONE");
        let is_unchecked = match &live.verdict {
            SchemaVerdict::Latest => return,
            SchemaVerdict::Earlier(version) => {
                let message = format!(
                    "The schema is version {version} of {name}, which has a later one. Registering \
                     it would not make it the latest. Update the file, or delete the later \
                     versions."
                );
                return self.block(place, message);
            }
            SchemaVerdict::Invalid(reason) => {
                return self.block(place, format!("The schema of {name} is invalid: {reason}"));
            }
            SchemaVerdict::Incompatible(reasons) if !changes_level => {
                let message = format!("The schema is incompatible with those of {name}: {reasons}");
                return self.block(place, message);
            }
            SchemaVerdict::Compatible | SchemaVerdict::Incompatible(_) => is_judged_again,
            SchemaVerdict::Unknown => true,
        };

        let which = if live.has_versions { "a new" } else { "the first" };
        let summary = format!("register {which} version of subject {name}");
        self.add(place, name, summary, Action::RegisterSchema).is_unchecked = is_unchecked;
    }

    /// Returns whether the level changes.
    fn compare_level(
        &mut self,
        name: &str,
        subject: &Subject,
        live: &LiveSubject,
        options: &Options,
    ) -> bool {
        let summary = match (&subject.compatibility, &live.compatibility) {
            (Some(new), old) if old.as_ref() != Some(new) => format!("set compatibility={new}"),
            (None, Some(old)) if options.prune && !live.has_other_settings => {
                format!("remove compatibility={old}")
            }
            (None, Some(old)) => {
                let reason = match options.prune {
                    true => " It is not pruned, because the subject's other settings would go too.",
                    false => "",
                };
                let message = format!("The subject {name} has compatibility={old}.{reason}");
                self.undeclared.push(subject.place.problem(message));
                return false;
            }
            _ => return false,
        };

        let action = Action::SetCompatibility(subject.compatibility.clone());
        self.add(&subject.place, name, format!("change subject {name}: {summary}"), action);
        true
    }
}
