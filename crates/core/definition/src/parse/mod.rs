//! Reads the documents of a YAML file as Kubernetes resources.
//!
//! An unknown field is an error, because a typing mistake or a wrong indentation would otherwise
//! leave out a setting or an ACL. Resources of other tools are skipped with a note.

mod connector;
mod subject;
mod topic;
pub(crate) mod user;

use crate::model::{Definition, Group, Place, Problem, Setting, Settings, insert_once};
use crate::yaml::{self, Invalid, Node, Result, Value};

pub(crate) const STRIMZI: &str = "kafka.strimzi.io/v1";
pub(crate) const OURS: &str = "headwater/v1";

const STRIMZI_VERSIONS: &[&str] =
    &[STRIMZI, "kafka.strimzi.io/v1beta2", "kafka.strimzi.io/v1beta1", "kafka.strimzi.io/v1alpha1"];
/// Strimzi's kinds that describe servers and their operations.
const OTHER_STRIMZI_KINDS: [&str; 8] = [
    "Kafka",
    "KafkaBridge",
    "KafkaConnect",
    "KafkaConnectS2I",
    "KafkaMirrorMaker",
    "KafkaMirrorMaker2",
    "KafkaNodePool",
    "KafkaRebalance",
];
const TOP_FIELDS: &[&str] = &["apiVersion", "kind", "metadata", "spec", "status"];
/// The fields of Kubernetes' `ObjectMeta`.
const METADATA_FIELDS: &[&str] = &[
    "name",
    "namespace",
    "labels",
    "annotations",
    "creationTimestamp",
    "deletionGracePeriodSeconds",
    "deletionTimestamp",
    "finalizers",
    "generateName",
    "generation",
    "managedFields",
    "ownerReferences",
    "resourceVersion",
    "selfLink",
    "uid",
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Topic,
    User,
    Connector,
    Subject,
    Group,
}

/// Each kind with its name and its API versions.
const KINDS: [(Kind, &str, &[&str]); 5] = [
    (Kind::Topic, "KafkaTopic", STRIMZI_VERSIONS),
    (Kind::User, "KafkaUser", STRIMZI_VERSIONS),
    (Kind::Connector, "KafkaConnector", STRIMZI_VERSIONS),
    (Kind::Subject, "Subject", &[OURS]),
    (Kind::Group, "Group", &[OURS]),
];

/// A resource of one of the [`KINDS`].
struct Resource<'a> {
    place: Place,
    name: String,
    metadata: &'a Node,
    spec: &'a Node,
}

impl Resource<'_> {
    fn annotation(&self, name: &str) -> Option<&Node> {
        self.metadata.get("annotations")?.get(name)
    }

    /// Refuses a misplaced or misspelled annotation of ours. Without it, ACLs would be given to
    /// another principal.
    fn check_own_keys(&self, is_user: bool) -> Result<()> {
        for field in ["annotations", "labels"] {
            for entry in self.metadata.optional(field, Node::entries)?.unwrap_or_default() {
                let name = entry.name.to_ascii_lowercase();
                let is_ours = name.starts_with("headwater/")
                    || name.starts_with("headwater") && name.ends_with("principal");
                let is_known = [user::PRINCIPAL, user::MECHANISMS].contains(&&*entry.name);
                if is_ours && !(is_user && field == "annotations" && is_known) {
                    return Err(entry.invalid(format!(
                        "{} is unknown here. A KafkaUser can have the annotations {} and {}.",
                        entry.name,
                        user::PRINCIPAL,
                        user::MECHANISMS
                    )));
                }
            }
        }
        Ok(())
    }

    /// The annotation with which Strimzi's operators leave the resource alone, if it has one.
    fn exemption(&self) -> Result<Option<&'static str>> {
        for (name, value) in
            [("strimzi.io/managed", false), ("strimzi.io/pause-reconciliation", true)]
        {
            if self.annotation(name).map(Node::boolean).transpose()? == Some(value) {
                return Ok(Some(name));
            }
        }
        Ok(None)
    }
}

impl From<Problem> for Invalid {
    fn from(problem: Problem) -> Invalid {
        Invalid { line: problem.place.line, message: problem.message }
    }
}

impl Definition {
    /// Adds the resources of a YAML file, and returns the first error of each invalid one.
    #[must_use]
    pub fn add_yaml(&mut self, file: &str, text: &str) -> Vec<Problem> {
        let file = Place::of_file(file);
        let located = |Invalid { line, message }| file.at(line).problem(message);

        match yaml::documents(text) {
            Ok(documents) => {
                let errors = documents.iter().filter_map(|it| self.add_document(&file, it).err());
                errors.map(located).collect()
            }
            Err(error) => vec![located(error)],
        }
    }

    fn add_document(&mut self, file: &Place, document: &Node) -> Result<()> {
        let place = file.at(document.line);
        let is_top_field =
            |it: &Node| TOP_FIELDS.iter().any(|name| name.eq_ignore_ascii_case(&it.name));
        if !document.entries()?.iter().any(is_top_field) {
            self.notes.push(place.problem("Skipped a document that is no Kubernetes resource."));
            return Ok(());
        }

        let kind_name = document.require("kind")?.text()?;
        if kind_name.ends_with("List") && document.get("items").is_some() {
            let items = document.require("items")?.items()?;
            return items.iter().try_for_each(|item| self.add_document(file, item));
        }
        let Some(kind) = kind_of(document)? else {
            self.notes.push(place.problem(format!("Skipped a resource of the kind {kind_name}.")));
            return Ok(());
        };

        let metadata = document.with_fields(TOP_FIELDS)?.require("metadata")?;
        let no_spec = Node { name: "spec".to_owned(), line: document.line, value: Value::Null };
        let resource = Resource {
            place,
            name: metadata.with_fields(METADATA_FIELDS)?.require("name")?.name_text()?,
            metadata,
            spec: document.get("spec").unwrap_or(&no_spec),
        };

        resource.check_own_keys(kind == Kind::User)?;
        if let Some(annotation) = resource.exemption()? {
            let message =
                format!("Skipped the {kind_name} {} because of {annotation}.", resource.name);
            self.notes.push(resource.place.problem(message));
            return Ok(());
        }
        if matches!(kind, Kind::Topic | Kind::User) {
            self.note_cluster(&resource);
        }
        self.add_resource(kind, &resource)
    }

    fn add_resource(&mut self, kind: Kind, resource: &Resource<'_>) -> Result<()> {
        let name = resource.name.clone();

        Ok(match kind {
            Kind::Topic => {
                let (name, topic) = topic::read(resource)?;
                insert_once(&mut self.topics, ("topic", name), topic, |it| &it.place)
            }
            Kind::User => {
                let (principal, user) = user::read(resource, &mut self.notes)?;
                insert_once(&mut self.users, ("principal", principal), user, |it| &it.place)
            }
            Kind::Connector => {
                let connector = connector::read(resource, &mut self.notes)?;
                self.add_connector(name, connector)
            }
            Kind::Subject => {
                let subject = subject::read(resource)?;
                insert_once(&mut self.subjects, ("subject", name), subject, |it| &it.place)
            }
            Kind::Group => {
                let settings = settings(resource.spec.with_fields(&["config"])?)?;
                let group = Group { place: resource.place.clone(), settings };
                insert_once(&mut self.groups, ("group", name), group, |it| &it.place)
            }
        }?)
    }

    /// Strimzi applies a resource only to the cluster in its label, and we apply all of them.
    fn note_cluster(&mut self, resource: &Resource<'_>) {
        let label = resource.metadata.get("labels").and_then(|it| it.get("strimzi.io/cluster"));
        let Some(cluster) = label.and_then(|it| it.text().ok()) else { return };
        if self.clusters.contains_key(cluster) {
            return;
        }

        if let Some((other, place)) = self.clusters.first_key_value() {
            self.notes.push(resource.place.problem(format!(
                "This resource is labelled for the cluster {cluster}, and that at {place} for \
                 {other}. Both are applied to the same cluster."
            )));
        }
        self.clusters.insert(cluster.to_owned(), resource.place.clone());
    }
}

/// Returns `None` for a resource of another tool.
fn kind_of(document: &Node) -> Result<Option<Kind>> {
    let (kind, version) = (document.require("kind")?, document.require("apiVersion")?);
    let (name, api) = (kind.text()?, version.text()?);
    let group = api.split('/').next().unwrap_or_default().to_ascii_lowercase();

    match KINDS.iter().find(|(_, known, _)| known.eq_ignore_ascii_case(name.trim())) {
        Some((kind, _, versions)) if versions.contains(&api) => Ok(Some(*kind)),
        // Other tools have kinds with these names too, in their own API groups.
        Some((Kind::Subject | Kind::Group, ..))
            if group.contains('.')
                && !group.contains("headwater")
                && !group.contains("strimzi") =>
        {
            Ok(None)
        }
        Some((_, name, versions)) => Err(version
            .invalid(format!("The apiVersion of a {name} must be {}, not '{api}'.", versions[0]))),
        None if group == "headwater"
            || group == "kafka.strimzi.io" && !OTHER_STRIMZI_KINDS.contains(&name) =>
        {
            let known = KINDS.map(|(_, name, _)| name).join(", ");
            Err(kind.invalid(format!("The kind '{name}' is unknown. The kinds are {known}.")))
        }
        None => Ok(None),
    }
}

/// The `config` of a spec. A list becomes its items with commas between them, as in Strimzi.
fn settings(spec: &Node) -> Result<Settings> {
    let setting = |entry: &Node| {
        let value = match &entry.value {
            Value::List(items) => {
                items.iter().map(Node::text).collect::<Result<Vec<_>>>()?.join(",")
            }
            _ => entry.text()?.to_owned(),
        };
        Ok((entry.name.clone(), Setting { value, line: entry.line }))
    };
    spec.optional("config", Node::entries)?.unwrap_or_default().iter().map(setting).collect()
}
