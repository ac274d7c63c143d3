//! Writes the definition of a running cluster into a directory, without secrets and without what
//! the services or SQL own.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use headwater_client::ErrorKind;
use headwater_client::admin::{AclResourceType, ResourceType};
use headwater_definition::plan::{HIDDEN, Overrides, TopicState, is_set_by_tools};
use headwater_definition::{
    Authentication, Connector, ConnectorState, Group, Place, Reference, SchemaSource, Settings,
    Subject, Topic, User, render,
};
use headwater_platform::provisioning::OWNER;

use crate::cluster::{or_refusal, read_each};
use crate::connect::Worker;
use crate::registry::{Registry, Version, belongs_to};
use crate::sql::Sql;
use crate::topics::{looks_owned, overrides};
use crate::{Cluster, Error, Result};

/// The prefixes of the topics in which Confluent's and Strimzi's programs keep their state.
const FOREIGN_STATE_PREFIXES: [&str; 3] = ["_confluent", "__strimzi", "strimzi.cruisecontrol."];

#[derive(Debug, Default)]
pub struct Exported {
    /// The text of each file, by its path below the directory.
    pub files: BTreeMap<String, String>,
    /// What the files lack.
    pub notes: Vec<String>,
}

impl Exported {
    fn add(&mut self, file: &str, text: &str) {
        *self.files.entry(file.to_owned()).or_default() += text;
    }

    fn settings(&mut self, object: &str, overrides: Overrides) -> Settings {
        let mut settings = Settings::new();

        for (name, value) in overrides.into_iter().filter(|(name, _)| !is_set_by_tools(name)) {
            match value {
                Some(value) => drop(settings.insert(name, value.into())),
                None => self.notes.push(format!("The broker hides {name} of the {object}.")),
            }
        }
        settings
    }
}

/// Reads everything first, so that a failed request leaves no incomplete definition. The directory
/// may have only hidden entries, such as `.git`.
pub async fn export(cluster: &Cluster, directory: &Path) -> Result<Exported> {
    let mut entries = fs::read_dir(directory).into_iter().flatten().flatten();
    if entries.any(|entry| !entry.file_name().as_encoded_bytes().starts_with(b".")) {
        let directory = directory.display();
        return Err(Error::Refused(format!(
            "{directory} is not empty. Export into a new directory."
        )));
    }

    let mut exported = Exported::default();
    let owned = add_topics(cluster, &mut exported).await?;
    add_users(cluster, &mut exported).await?;
    add_groups(cluster, &mut exported).await?;

    let services = &cluster.services;
    let mut lacks = Vec::new();
    match &services.registry {
        Some(client) => add_subjects(&Registry(client), &owned, &mut exported).await?,
        None => lacks.push("schemas (--registry)"),
    }
    match &services.connect {
        Some(client) => add_connectors(cluster, &Worker(client), &mut exported).await?,
        None => lacks.push("connectors (--connect-url)"),
    }
    match &services.sql {
        Some(client) => add_statements(&Sql(client), &mut exported).await?,
        None => lacks.push("SQL (--sql-url)"),
    }
    if !lacks.is_empty() {
        exported.notes.push(format!("No service is known for {}.", lacks.join(", ")));
    }

    fs::create_dir_all(directory).map_err(Error::of_file(directory))?;
    for (name, text) in &exported.files {
        let path = directory.join(name);
        let parent = path.parent().expect("the file is in the directory");
        fs::create_dir_all(parent)
            .and_then(|()| fs::write(&path, text))
            .map_err(Error::of_file(&path))?;
    }
    Ok(exported)
}

/// Returns the topics of sources and views.
async fn add_topics(cluster: &Cluster, exported: &mut Exported) -> Result<BTreeSet<String>> {
    let known_owned = cluster.owned_topics().await;
    let mut owned = known_owned.clone().unwrap_or_default();

    let mut names = cluster.topic_names().await?;
    names.retain(|name| {
        cluster.owner_of_topic(name).is_none()
            && !owned.contains(name)
            && !FOREIGN_STATE_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
    });
    let mut states = cluster.read_topics(&names).await?;
    cluster.mark_restored(&mut states).await?;
    cluster.settle_replicas(&mut states).await;

    for (name, state) in states {
        match state {
            TopicState::Present(live) if known_owned.is_none() && looks_owned(&live) => {
                exported
                    .notes
                    .push(format!("The topic {name} looks like that of a source or a view."));
                owned.insert(name);
            }
            TopicState::Present(live) => {
                let topic = Topic {
                    place: Place::default(),
                    partitions: Some(live.partitions),
                    replicas: live.replicas.first().copied().filter(|_| live.replicas.len() == 1),
                    settings: exported.settings(&format!("topic {name}"), live.overrides),
                };
                exported.add("topics.yaml", &render::topic(&name, &topic));
            }
            TopicState::Refused(reason) => exported.notes.push(reason),
            TopicState::Absent | TopicState::Owned { .. } => {}
        }
    }
    Ok(owned)
}

async fn add_users(cluster: &Cluster, exported: &mut Exported) -> Result<()> {
    let mut users = BTreeMap::<String, User>::new();

    for (name, mechanisms) in cluster.mechanisms().await? {
        let user = users.entry(format!("User:{name}")).or_default();
        user.authentication = Authentication::Scram { secret: None, mechanisms };
    }
    for acl in cluster.acls().await?.into_iter().flatten() {
        users.entry(acl.entry.principal.clone()).or_default().acls.insert(acl, 0);
    }

    let (quotas, others) = cluster.quotas().await?;
    for (name, quotas) in quotas {
        users.entry(format!("User:{name}")).or_default().quotas = quotas;
    }
    if others > 0 {
        let note = format!("Quotas of defaults, client ids or addresses have no kind: {others}.");
        exported.notes.push(note);
    }

    users
        .iter()
        .for_each(|(principal, user)| exported.add("users.yaml", &render::user(principal, user)));
    Ok(())
}

async fn add_groups(cluster: &Cluster, exported: &mut Exported) -> Result<()> {
    let listed = match cluster.admin.list_config_resources(&[ResourceType::Group]).await {
        Err(error) if error.kind() == ErrorKind::UnsupportedVersion => {
            exported
                .notes
                .push("Brokers before Kafka 4.1 do not list groups' settings.".to_owned());
            return Ok(());
        }
        outcome => outcome.map_err(Error::of_client("list the groups with settings"))?,
    };

    let mut names = Vec::from_iter(listed.into_iter().map(|(_, name)| name));
    names.retain(|name| (cluster.conventions.owner_of)(AclResourceType::Group, name).is_none());
    names.sort();

    for (name, entries) in cluster.describe_settings(ResourceType::Group, &names).await {
        let entries = entries.map_err(Error::of_client("describe the groups' settings"))?;
        let settings = exported.settings(&format!("group {name}"), overrides(&entries));
        if !settings.is_empty() {
            exported.add(
                "groups.yaml",
                &render::group(&name, &Group { place: Place::default(), settings }),
            );
        }
    }
    Ok(())
}

async fn add_subjects(
    registry: &Registry<'_>,
    owned: &BTreeSet<String>,
    exported: &mut Exported,
) -> Result<()> {
    let mut names = registry.subjects().await?;
    names.retain(|name| !belongs_to(name, owned));
    let mut summaries = registry.summaries(&Vec::from_iter(names.iter().map(|it| &**it))).await;
    names.retain(|name| !summaries.contains_key(name));
    let others = read_each(&names, |name| registry.summary(name)).await?;
    summaries.extend(names.into_iter().zip(others));

    let latest = BTreeMap::from_iter(summaries.into_iter().filter_map(|(name, summary)| {
        let level = summary.level();
        Some((name, (summary.latest?, level)))
    }));

    for (name, (Version { body, .. }, level)) in &latest {
        // A new registry numbers its versions anew, so only an earlier version is named.
        let references = body.references.iter().map(|it| Reference {
            name: it.name.clone(),
            subject: it.subject.clone(),
            version: Some(it.version).filter(|version| {
                latest.get(&it.subject).is_none_or(|(latest, _)| latest.version != *version)
            }),
        });

        for Reference { subject, version, .. } in references.clone() {
            exported.notes.extend(version.map(|version| {
                format!(
                    "Version {version} of {subject}, to which {name} refers. In a new registry that \
                     number is another schema, so restore a backup there first."
                )
            }));
        }

        let extension = match &*body.schema_type {
            "AVRO" => "avsc",
            "PROTOBUF" => "proto",
            _ => "json",
        };
        let file = format!("schemas/{}.{extension}", render::portable_name(name));
        exported.add(&file, &body.schema);

        let subject = Subject {
            place: Place::default(),
            compatibility: level.clone(),
            schema_type: body.schema_type.clone(),
            schema: Some(SchemaSource::File(file)),
            references: references.collect(),
        };
        exported.add("subjects.yaml", &render::subject(name, &subject));
    }
    Ok(())
}

async fn add_connectors(
    cluster: &Cluster,
    worker: &Worker<'_>,
    exported: &mut Exported,
) -> Result<()> {
    let names = BTreeSet::from_iter(worker.names().await?);
    let all = read_each(&names, |name| worker.read(name, "?redact=true")).await?;
    let mut passwords_by_class = BTreeMap::new();

    for (name, live) in names.into_iter().zip(all) {
        let Some(live) = live.filter(|it| !it.settings.contains_key(OWNER)) else { continue };

        // A Java worker does not redact. Without the class, the secret settings are unknown.
        let class = live.settings.get("connector.class").map_or("", String::as_str);
        if !passwords_by_class.contains_key(class) {
            passwords_by_class.insert(class.to_owned(), or_refusal(worker.passwords(class).await)?);
        }
        let passwords = match &passwords_by_class[class] {
            Ok(passwords) => passwords,
            Err(error) => {
                exported
                    .notes
                    .push(format!("The class of the connector {name} is unknown: {error}"));
                continue;
            }
        };

        let mut settings = Settings::new();
        for (key, value) in live.settings {
            let value = (cluster.conventions.redact)(&key, &value, passwords.contains(&key));
            if value.contains(HIDDEN) {
                exported.notes.push(format!("{key} of the connector {name} has a secret."));
            }
            settings.insert(key, value.into());
        }

        let state = live.state.unwrap_or(ConnectorState::Running);
        let connector = Connector { place: Place::default(), settings, state, keeps_state: true };
        exported.add("connectors.yaml", &render::connector(&name, &connector));
    }
    Ok(())
}

async fn add_statements(sql: &Sql<'_>, exported: &mut Exported) -> Result<()> {
    let catalog = sql.export().await?;

    if !catalog.script.is_empty() {
        exported.add("statements.sql", &catalog.script);
    }
    if catalog.hidden > 0 {
        exported.notes.push(format!("Objects of SQL that you may not see: {}.", catalog.hidden));
    }
    Ok(())
}
