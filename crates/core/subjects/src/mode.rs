//! `/mode`: whether a subject, a context or the whole registry accepts registrations, imports or no
//! writes.

use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::config::{enclosing, is_top_level};
use crate::record::{Key, Scoped};
use crate::{Decision, Entry, Error, ErrorCode, Record, Registry, Subject};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Mode {
    #[default]
    ReadWrite,
    ReadOnly,
    /// Read-only, also for subjects with a mode of their own.
    #[serde(rename = "READONLY_OVERRIDE")]
    ReadOnlyOverride,
    /// Each registration supplies its own schema id and is not checked for compatibility. The
    /// FORWARD mode that Confluent's schema exporters use is treated the same way.
    #[serde(alias = "FORWARD")]
    Import,
}

impl FromStr for Mode {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        match text.to_ascii_uppercase().as_str() {
            "READWRITE" => Ok(Self::ReadWrite),
            "READONLY" => Ok(Self::ReadOnly),
            "READONLY_OVERRIDE" => Ok(Self::ReadOnlyOverride),
            "IMPORT" => Ok(Self::Import),
            _ => Err(Error::new(
                ErrorCode::InvalidMode,
                format!(
                    "The mode '{text}' is invalid: use READWRITE, READONLY, READONLY_OVERRIDE or \
                     IMPORT."
                ),
            )),
        }
    }
}

impl Registry {
    /// The mode of a subject or context, without inheritance.
    pub fn mode(&self, scope: &Subject) -> Result<Mode, Error> {
        let mode = self.modes.get(scope).copied().or(is_top_level(scope).then(Mode::default));
        mode.ok_or_else(|| {
            Error::new(
                ErrorCode::ModeNotSet,
                format!("Subject '{scope}' does not have subject-level mode configured"),
            )
        })
    }

    /// The mode that applies to a subject or context, which may be inherited.
    pub fn effective_mode(&self, scope: &Subject) -> Mode {
        let inherited = enclosing(scope)
            .iter()
            .find_map(|scope| self.modes.get(scope))
            .copied()
            .unwrap_or_default();
        match self.modes.get(scope) {
            Some(own) if inherited != Mode::ReadOnlyOverride => *own,
            _ => inherited,
        }
    }

    pub(crate) fn require_writable(&self, scope: &Subject) -> Result<(), Error> {
        match self.effective_mode(scope) {
            Mode::ReadWrite | Mode::Import => Ok(()),
            Mode::ReadOnly | Mode::ReadOnlyOverride => Err(Error::new(
                ErrorCode::NotPermitted,
                format!("{} is in read-only mode.", describe(scope)),
            )),
        }
    }

    /// Sets the mode of a subject or context. Without `force`, switching to IMPORT requires that it
    /// has no undeleted version, and permanently deletes its soft-deleted ones.
    pub fn set_mode(
        &self,
        scope: &Subject,
        mode: Mode,
        force: bool,
    ) -> Result<Decision<Mode>, Error> {
        scope.validate()?;
        let mut records = Vec::new();
        if mode == Mode::Import && self.effective_mode(scope) != Mode::Import && !force {
            let entries: Vec<&Entry> = self.entries_in(scope).collect();
            if entries.iter().any(|entry| !entry.deleted) {
                let message = format!(
                    "{} already has schemas. Add ?force=true to import beside them.",
                    describe(scope)
                );
                return Err(Error::new(ErrorCode::NotPermitted, message));
            }
            for entry in &entries {
                self.require_unreferenced(entry, |referrer| !scope.contains(&referrer.subject))?;
            }
            records.extend(self.removal(&entries));
            records.push(Record::new(
                &Key::ClearSubject { subject: scope.clone() },
                &Scoped { subject: scope.clone(), value: () },
            ));
        }
        records.push(Record::mode(scope, mode));
        Ok(Decision { records, response: mode })
    }

    /// Deletes the mode of a subject or context, and responds with the previous mode. With
    /// `recursive`, the modes of a context's subjects are deleted too.
    pub fn delete_mode(&self, scope: &Subject, recursive: bool) -> Result<Decision<Mode>, Error> {
        let mode = self.mode(scope).map_err(|_| Error::subject_not_found(scope))?;
        let scopes =
            self.modes.keys().filter(|other| *other == scope || recursive && scope.contains(other));
        let records = scopes
            .flat_map(|scope| self.tombstones(&Key::Mode { subject: scope.clone() }))
            .collect();
        Ok(Decision { records, response: mode })
    }
}

fn describe(scope: &Subject) -> String {
    match scope.as_str() {
        "" => "The registry".to_owned(),
        _ if scope.is_context() => format!("Context '{}'", scope.context()),
        name => format!("Subject '{name}'"),
    }
}
