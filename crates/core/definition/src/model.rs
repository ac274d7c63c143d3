//! What the files declare.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use headwater_base::acl::AclBinding;
use headwater_base::config::node::SaslMechanism;

/// Where something is declared. Lines count from 1, and 0 stands for the whole file.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    pub file: Arc<str>,
    pub line: usize,
}

impl Place {
    pub fn of_file(file: &str) -> Place {
        Place { file: file.into(), line: 0 }
    }

    #[must_use]
    pub fn at(&self, line: usize) -> Place {
        Place { file: Arc::clone(&self.file), line }
    }

    pub fn problem(&self, message: impl Into<String>) -> Problem {
        Problem { place: self.clone(), message: message.into() }
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            0 => f.write_str(&self.file),
            line => write!(f, "{}:{line}", self.file),
        }
    }
}

/// A message about a place: an error, a blocker or a note.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
#[error("{place}: {message}")]
pub struct Problem {
    pub place: Place,
    pub message: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    pub value: String,
    pub line: usize,
}

impl From<String> for Setting {
    fn from(value: String) -> Setting {
        Setting { value, line: 0 }
    }
}

pub type Settings = BTreeMap<String, Setting>;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Topic {
    pub place: Place,
    /// `None` takes the broker's default for a new topic, and accepts any count of an existing one.
    pub partitions: Option<i32>,
    pub replicas: Option<i16>,
    pub settings: Settings,
}

/// The key of a Kubernetes Secret, which is the file `name/key` below the directory of secrets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecretKey {
    pub name: String,
    pub key: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Authentication {
    /// Another system authenticates the user, for example by a certificate or a token.
    #[default]
    External,
    /// Without a secret, the password is generated.
    Scram { secret: Option<SecretKey>, mechanisms: BTreeSet<SaslMechanism> },
    /// The resource declares one principal, and says nothing about credentials.
    Unmanaged,
}

impl Authentication {
    /// The only mechanism that Strimzi's users have.
    pub const DEFAULT_MECHANISM: SaslMechanism = SaslMechanism::ScramSha512;
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct User {
    pub place: Place,
    pub authentication: Authentication,
    /// Each ACL with its line.
    pub acls: BTreeMap<AclBinding, usize>,
    /// By Kafka's names, such as `producer_byte_rate`.
    pub quotas: BTreeMap<String, f64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Group {
    pub place: Place,
    pub settings: Settings,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchemaSource {
    Text(String),
    /// A path relative to the subject's file. The loader replaces it with the text.
    File(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    pub name: String,
    pub subject: String,
    /// `None` stands for the latest version.
    pub version: Option<i32>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subject {
    pub place: Place,
    pub compatibility: Option<String>,
    /// `AVRO`, `JSON` or `PROTOBUF`.
    pub schema_type: String,
    /// `None` if applications register the subject's schemas.
    pub schema: Option<SchemaSource>,
    pub references: Vec<Reference>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnectorState {
    Running,
    Paused,
    Stopped,
}

impl ConnectorState {
    pub const ALL: [(&str, ConnectorState); 3] =
        [("running", Self::Running), ("paused", Self::Paused), ("stopped", Self::Stopped)];

    pub fn name(self) -> &'static str {
        Self::ALL[self as usize].0
    }
}

#[derive(Clone, PartialEq, Eq)]
pub struct Connector {
    pub place: Place,
    /// They include `name` and `connector.class`.
    pub settings: Settings,
    pub state: ConnectorState,
    /// Whether `state` also applies after the creation, unlike a connector file's `initial_state`.
    pub keeps_state: bool,
}

/// Omits the values, which can be passwords.
impl fmt::Debug for Connector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Connector").field(&self.settings.keys()).field(&self.state).finish()
    }
}

/// A SQL file. It can have passwords, so it has no `Debug`.
#[derive(Clone)]
pub struct Script {
    pub place: Place,
    pub text: String,
}

/// Everything that a directory declares, by name.
#[derive(Clone, Default)]
pub struct Definition {
    pub topics: BTreeMap<String, Topic>,
    /// By principal, such as `User:ann` or `User:CN=ann`.
    pub users: BTreeMap<String, User>,
    pub groups: BTreeMap<String, Group>,
    pub subjects: BTreeMap<String, Subject>,
    pub connectors: BTreeMap<String, Connector>,
    /// In the order in which they run.
    pub scripts: Vec<Script>,
    /// What the files have, but is not applied.
    pub notes: Vec<Problem>,
    /// The Strimzi clusters that the labels of topics and users name, each with its first place.
    pub(crate) clusters: BTreeMap<String, Place>,
}

/// Adds an object, unless its name is taken. `place` returns where an object is declared.
pub(crate) fn insert_once<T>(
    objects: &mut BTreeMap<String, T>,
    (kind, name): (&str, String),
    object: T,
    place: fn(&T) -> &Place,
) -> Result<(), Problem> {
    if let Some(first) = objects.get(&name) {
        let message = format!("The {kind} {name} is already declared at {}.", place(first));
        return Err(place(&object).problem(message));
    }

    objects.insert(name, object);
    Ok(())
}

impl Definition {
    pub fn is_empty(&self) -> bool {
        self.topics.is_empty()
            && self.users.is_empty()
            && self.groups.is_empty()
            && self.subjects.is_empty()
            && self.connectors.is_empty()
            && self.scripts.is_empty()
    }

    pub fn add_connector(&mut self, name: String, connector: Connector) -> Result<(), Problem> {
        insert_once(&mut self.connectors, ("connector", name), connector, |it| &it.place)
    }

    /// The subjects' names, each after the declared subjects that it refers to.
    pub fn subjects_in_order(&self) -> Result<Vec<&str>, Problem> {
        let mut waiting = BTreeSet::from_iter(self.subjects.keys().map(String::as_str));
        let mut ordered = Vec::new();

        while let Some(first) = waiting.first().copied() {
            // A numbered version of the subject itself is an earlier one, which exists already.
            let is_ready = |name: &&str| {
                self.subjects[*name].references.iter().all(|it| {
                    !waiting.contains(&*it.subject) || it.subject == *name && it.version.is_some()
                })
            };
            let ready = Vec::from_iter(waiting.iter().copied().filter(is_ready));
            if ready.is_empty() {
                let message = format!("The references of the subject {first} lead to a cycle.");
                return Err(self.subjects[first].place.problem(message));
            }

            waiting.retain(|name| ready.binary_search(name).is_err());
            ordered.extend(ready);
        }
        Ok(ordered)
    }

    /// Lowers the replicas and `min.insync.replicas` of each topic to the number of brokers.
    pub fn limit_replicas(&mut self, brokers: i16) {
        for topic in self.topics.values_mut() {
            topic.replicas = topic.replicas.map(|count| count.min(brokers));

            if let Some(Setting { value, .. }) = topic.settings.get_mut("min.insync.replicas")
                && value.trim().parse().is_ok_and(|count: i16| count > brokers)
            {
                *value = brokers.to_string();
            }
        }
    }
}
