//! Writes resources as YAML that `parse` reads back, and that Kubernetes accepts as far as their
//! names allow.

use std::collections::BTreeMap;

use headwater_base::acl::{AclPermissionType, AclResourceType, PatternType, WILDCARD};

use crate::model::{
    Authentication, Connector, Group, SchemaSource, Settings, Subject, Topic, User,
};
use crate::parse::user::{MECHANISMS, PRINCIPAL, QUOTAS, RESOURCE_TYPES};
use crate::parse::{OURS, STRIMZI};

/// The words that YAML 1.1 reads as a boolean or as null.
const RESERVED_WORDS: [&str; 9] = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];

/// Text as a scalar that every YAML parser reads as the same string.
fn scalar(text: &str) -> String {
    let is_plain = text.starts_with(|it: char| it.is_ascii_alphabetic())
        && text.chars().all(|it| it.is_ascii_alphanumeric() || "._-/".contains(it))
        && !RESERVED_WORDS.iter().any(|word| word.eq_ignore_ascii_case(text));
    if is_plain {
        return text.to_owned();
    }

    let escape = |character: char| match character {
        '"' | '\\' => format!("\\{character}"),
        '\n' => "\\n".to_owned(),
        '\0'..' ' | '\u{7f}'..='\u{a0}' | '\u{2028}' | '\u{2029}' | '\u{feff}'..='\u{ffff}' => {
            format!("\\u{:04x}", u32::from(character))
        }
        _ => character.to_string(),
    };
    format!("\"{}\"", String::from_iter(text.chars().map(escape)))
}

/// A name that is valid in Kubernetes and in every file system. If `name` is none, a hash keeps
/// the result apart from those of similar names.
pub fn portable_name(name: &str) -> String {
    let is_letter = |it: char| it.is_ascii_lowercase() || it.is_ascii_digit();
    let is_label = |label: &str| {
        label.starts_with(is_letter)
            && label.ends_with(is_letter)
            && label.chars().all(|it| is_letter(it) || it == '-')
    };
    if name.len() <= 200 && name.split('.').all(is_label) {
        return name.to_owned();
    }

    let lower = name.to_ascii_lowercase();
    let words = Vec::from_iter(lower.split(|it| !is_letter(it)).filter(|it| !it.is_empty()));
    let stem = String::from_iter(words.iter().flat_map(|it| it.chars().chain(['-'])).take(180));

    // FNV-1a.
    let mix = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
    format!("{stem}{:016x}", name.bytes().fold(0xcbf2_9ce4_8422_2325, mix))
}

/// Joins a document's parts. `metadata` and `spec` are indented lines.
fn document(api: &str, kind: &str, name: &str, metadata: &str, spec: &str) -> String {
    let name = scalar(name);
    let spec = if spec.is_empty() { " {}\n".to_owned() } else { format!("\n{spec}") };
    format!(
        "---\napiVersion: {api}\nkind: {kind}\nmetadata:\n  name: {name}\n{metadata}spec:{spec}"
    )
}

fn field(name: &str, value: Option<impl ToString>) -> String {
    value.map(|value| format!("  {name}: {}\n", value.to_string())).unwrap_or_default()
}

fn config(settings: &Settings) -> String {
    if settings.is_empty() {
        return String::new();
    }

    let lines = settings.iter().map(|(name, setting)| {
        let text = &setting.value;
        let is_literal = text.parse::<i64>().is_ok_and(|it| it.to_string() == *text)
            || text.parse::<bool>().is_ok();
        format!("    {}: {}\n", scalar(name), if is_literal { text.clone() } else { scalar(text) })
    });
    format!("  config:\n{}", String::from_iter(lines))
}

pub fn topic(name: &str, topic: &Topic) -> String {
    let resource_name = portable_name(name);
    let spec = field("topicName", (resource_name != name).then(|| scalar(name)))
        + &field("partitions", topic.partitions)
        + &field("replicas", topic.replicas)
        + &config(&topic.settings);
    document(STRIMZI, "KafkaTopic", &resource_name, "", &spec)
}

pub fn group(name: &str, group: &Group) -> String {
    document(OURS, "Group", name, "", &config(&group.settings))
}

pub fn user(principal: &str, user: &User) -> String {
    let mut spec = String::new();
    let mut metadata = String::new();

    let name =
        match (principal.strip_prefix("User:").filter(|it| !it.is_empty()), &user.authentication) {
            (Some(name), Authentication::Scram { secret, mechanisms }) => {
                if !mechanisms.iter().eq([&Authentication::DEFAULT_MECHANISM]) {
                    let names = Vec::from_iter(mechanisms.iter().map(|it| it.name())).join(",");
                    metadata = format!("  annotations:\n    {MECHANISMS}: {names}\n");
                }
                spec += "  authentication:\n    type: scram-sha-512\n";
                if let Some(secret) = secret {
                    let (name, key) = (scalar(&secret.name), scalar(&secret.key));
                    spec += "    password:\n      valueFrom:\n        secretKeyRef:\n";
                    spec += &format!("          name: {name}\n          key: {key}\n");
                }
                name.to_owned()
            }
            (Some(name), Authentication::External) => match name.strip_prefix("CN=") {
                Some(common_name) if !common_name.is_empty() => {
                    spec += "  authentication:\n    type: tls-external\n";
                    common_name.to_owned()
                }
                _ => name.to_owned(),
            },
            (None, _) | (_, Authentication::Unmanaged) => {
                metadata = format!("  annotations:\n    {PRINCIPAL}: {}\n", scalar(principal));
                portable_name(principal)
            }
        };

    if !user.acls.is_empty() {
        spec += &format!("  authorization:\n    type: simple\n    acls:\n{}", acl_rules(user));
    }
    if !user.quotas.is_empty() {
        spec += "  quotas:\n";
        spec.extend(QUOTAS.iter().filter_map(|(field, name)| {
            user.quotas.get(*name).map(|value| format!("    {field}: {value}\n"))
        }));
    }
    document(STRIMZI, "KafkaUser", &name, &metadata, &spec)
}

/// One rule for the ACLs that differ only in their operation.
fn acl_rules(user: &User) -> String {
    let mut rules = BTreeMap::<_, Vec<String>>::new();
    for acl in user.acls.keys() {
        let key = (&acl.pattern, acl.entry.permission_type, &acl.entry.host);
        rules.entry(key).or_default().push(acl.entry.operation.pascal_case_name());
    }

    let mut text = String::new();
    for ((pattern, permission, host), operations) in rules {
        let kind = RESOURCE_TYPES.iter().find(|(_, it)| *it == pattern.resource_type);
        let kind = kind.map_or("unknown", |(name, _)| name);
        text += &format!("      - resource:\n          type: {kind}\n");
        if pattern.resource_type != AclResourceType::Cluster {
            text += &format!("          name: {}\n", scalar(&pattern.name));
        }
        if pattern.pattern_type == PatternType::Prefixed {
            text += "          patternType: prefix\n";
        }

        text += &format!("        operations: [{}]\n", operations.join(", "));
        if permission == AclPermissionType::Deny {
            text += "        type: deny\n";
        }
        if host != WILDCARD {
            text += &format!("        host: {}\n", scalar(host));
        }
    }
    text
}

pub fn connector(name: &str, connector: &Connector) -> String {
    let mut settings = connector.settings.clone();
    let mut take = |name: &str| settings.remove(name).map(|it| it.value);
    take("name");

    let mut spec = field("class", take("connector.class").map(|it| scalar(&it)));
    spec += &field("version", take("connector.plugin.version").map(|it| scalar(&it)));

    // Any other text, such as a variable, stays among the settings.
    let is_count =
        |text: &str| text.parse::<i32>().is_ok_and(|it| it > 0 && it.to_string() == text);
    if settings.get("tasks.max").is_some_and(|it| is_count(&it.value)) {
        spec += &field("tasksMax", settings.remove("tasks.max").map(|it| it.value));
    }

    spec += &field("state", Some(connector.state.name()));
    document(STRIMZI, "KafkaConnector", name, "", &(spec + &config(&settings)))
}

pub fn subject(name: &str, subject: &Subject) -> String {
    let mut spec = field("compatibility", subject.compatibility.as_ref());
    spec += &field("type", subject.schema.as_ref().map(|_| &subject.schema_type));
    spec += &match &subject.schema {
        Some(SchemaSource::Text(text)) => field("schema", Some(scalar(text))),
        Some(SchemaSource::File(path)) => field("schemaFile", Some(scalar(path))),
        None => String::new(),
    };

    if !subject.references.is_empty() {
        spec += "  references:\n";
    }
    for reference in &subject.references {
        let (name, target) = (scalar(&reference.name), scalar(&reference.subject));
        spec += &format!("    - name: {name}\n      subject: {target}\n");
        spec.extend(reference.version.map(|version| format!("      version: {version}\n")));
    }
    document(OURS, "Subject", name, "", &spec)
}
