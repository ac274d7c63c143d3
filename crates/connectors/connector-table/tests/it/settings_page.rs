//! Generates `docs/reference/connector-settings.md` from the connectors' definitions.

use std::path::Path;

use headwater_connect_data::{Setting, Support, Validator};
use headwater_connector_table::CONNECTORS;

const COMMAND: &str =
    "UPDATE=1 cargo test -p headwater-connector-table --all-features settings_page";

/// Sections for the settings that several connectors share: a title, and the ends of the class
/// names. A setting goes into the first section whose connectors all define it alike.
///
/// The connectors of a section must need the same cargo feature, so that a build without that
/// feature still renders all other sections as the page has them.
const SHARED_SECTIONS: &[(&str, &[&str])] = &[
    ("Change capture", &["PostgresConnector", "MySqlConnector", "MariaDbConnector"]),
    ("MySQL and MariaDB", &["MySqlConnector", "MariaDbConnector"]),
    ("JDBC sinks", &["JdbcSinkConnector"]),
    ("MongoDB connections", &["MongoSourceConnector", "MongoSinkConnector"]),
    ("Elasticsearch and OpenSearch", &["ElasticsearchSinkConnector", "OpensearchSinkConnector"]),
    ("AWS connections", &["S3SinkConnector", "S3SourceConnector", "LambdaSinkConnector"]),
    ("S3 buckets", &["S3SinkConnector", "S3SourceConnector"]),
    ("HTTPS", &["HttpSinkConnector", "HttpSourceConnector", "BulkApiSourceConnector"]),
    ("HTTP requests", &["HttpSinkConnector", "HttpSourceConnector"]),
    ("Mirrored clusters", &["MirrorSourceConnector", "CheckpointConnector", "HeartbeatConnector"]),
    ("Mirrored topics", &["MirrorSourceConnector", "CheckpointConnector"]),
];

/// Settings that several sections define alike, apart from a prefix.
struct Family {
    title: &'static str,
    /// How the names begin after the prefix.
    stem: &'static str,
    /// The end of each section's title, and its prefix.
    members: &'static [(&'static str, &'static str)],
}

const FAMILIES: &[Family] = &[
    Family {
        title: "TLS",
        stem: "ssl.",
        members: &[
            ("OpenSearch", "elastic.https."),
            ("AWS connections", "aws."),
            ("HTTPS", "https."),
        ],
    },
    Family {
        title: "Reporter topics",
        stem: "reporter.",
        members: &[("HttpSinkConnector", ""), ("LambdaSinkConnector", "")],
    },
    Family {
        title: "AWS credentials",
        stem: "credentials.provider.",
        members: &[("S3 buckets", "s3."), ("LambdaSinkConnector", "aws.")],
    },
];

/// A setting as the page prints it.
#[derive(Clone, Debug, PartialEq)]
struct Entry {
    name: String,
    details: Details,
}

#[derive(Clone, Debug, PartialEq)]
enum Details {
    Obeyed { cells: String },
    Refused { accepted: String },
    Ignored,
}

struct Section {
    title: &'static str,
    /// Links to the shared sections that have further settings of this connector.
    links: Vec<String>,
    entries: Vec<Entry>,
}

fn code(text: &str) -> String {
    if text.is_empty() { "empty".to_owned() } else { format!("`{}`", text.replace('|', "\\|")) }
}

fn prose(text: &str) -> String {
    text.replace('|', "\\|").replace('*', "\\*").replace('$', "\\$")
}

fn cells(setting: &Setting) -> String {
    let type_name = setting.setting_type.name().to_lowercase();
    let values = match (setting.validator, setting.recommended_values()) {
        (Some(Validator::AtLeast(min)), _) => format!("{type_name}, at least {min}"),
        (Some(Validator::Between(min, max)), _) => format!("{type_name}, {min} to {max}"),
        (_, []) => type_name,
        (_, choices) => Vec::from_iter(choices.iter().copied().map(code)).join(", "),
    };
    let default = match setting.required {
        true => "required".to_owned(),
        false => setting.default.as_deref().map(code).unwrap_or_default(),
    };
    format!("{values} | {default} | {}", prose(&setting.documentation))
}

fn entry(setting: &Setting) -> Entry {
    let details = match &setting.support {
        Support::Obeyed => Details::Obeyed { cells: cells(setting) },
        Support::Ignored => Details::Ignored,
        Support::Refused(_) => {
            Details::Refused { accepted: setting.default.as_deref().unwrap_or_default().to_owned() }
        }
    };
    Entry { name: String::from(&*setting.name), details }
}

/// One section for each connector of this build, followed by the shared sections.
fn sections() -> Vec<Section> {
    let mut sections = Vec::from_iter(CONNECTORS.iter().map(|plugin| Section {
        title: plugin.connector().class(),
        links: Vec::new(),
        entries: plugin.connector().config_def().settings().iter().map(entry).collect(),
    }));

    for &(title, classes) in SHARED_SECTIONS {
        let mut members = Vec::from_iter(&mut sections);
        members.retain(|member| classes.iter().any(|class| member.title.ends_with(class)));
        let Some(first) = members.first() else { continue };

        let mut entries = first.entries.clone();
        entries.retain(|entry| members.iter().all(|member| member.entries.contains(entry)));

        for member in members {
            member.entries.retain(|entry| !entries.contains(entry));
            member.links.push(link(title));
        }
        sections.push(Section { title, links: Vec::new(), entries });
    }

    for family in FAMILIES {
        extract_family(family, &mut sections);
    }
    sections
}

fn link(title: &str) -> String {
    format!("[{title}](#{})", title.to_lowercase().replace(' ', "-"))
}

/// Moves a family's settings from its members to a new section, if this build has a member.
fn extract_family(family: &Family, sections: &mut Vec<Section>) {
    let mut shared = None;
    for &(title, prefix) in family.members {
        let Some(member) = sections.iter_mut().find(|it| it.title.ends_with(title)) else {
            continue;
        };

        let start = format!("{prefix}{}", family.stem);
        let taken = member.entries.extract_if(.., |entry| entry.name.starts_with(&start));
        let entries = Vec::from_iter(
            taken.map(|entry| Entry { name: entry.name[prefix.len()..].to_owned(), ..entry }),
        );
        assert_eq!(*shared.get_or_insert_with(|| entries.clone()), entries, "{title}");

        member.links.push(match prefix {
            "" => link(family.title),
            _ => format!("{} (with the prefix `{prefix}`)", link(family.title)),
        });
    }

    sections.extend(shared.map(|entries| Section {
        title: family.title,
        links: Vec::new(),
        entries,
    }));
}

fn render(section: &Section) -> String {
    let mut rows: Vec<(Vec<String>, &String)> = Vec::new();
    let mut refused = Vec::new();
    let mut ignored = Vec::new();
    for entry in &section.entries {
        let name = code(&entry.name);
        match &entry.details {
            Details::Obeyed { cells } => match rows.iter_mut().find(|row| row.1 == cells) {
                Some((names, _)) => names.push(name),
                None => rows.push((vec![name], cells)),
            },
            Details::Refused { accepted } if accepted.is_empty() => refused.push(name),
            Details::Refused { accepted } => refused.push(format!("{name} (except `{accepted}`)")),
            Details::Ignored => ignored.push(name),
        }
    }

    let mut text = format!("\n## {}\n\n", section.title);
    if !section.links.is_empty() {
        text += &format!("The settings under {} also apply.\n\n", section.links.join(" and "));
    }

    text += "| Setting | Values | Default | Meaning |\n| --- | --- | --- | --- |\n";
    for (names, cells) in rows {
        text += &format!("| {} | {cells} |\n", names.join(", "));
    }

    for (label, names) in [("Refused", refused), ("Ignored", ignored)] {
        if !names.is_empty() {
            let lines = Vec::from_iter(names.chunks(3).map(|names| names.join(", ")));
            text += &format!("\n{label}: {}.\n", lines.join(",\n"));
        }
    }
    text
}

#[test]
fn the_page_has_the_settings_of_every_connector() {
    let path =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/reference/connector-settings.md");
    let sections = Vec::from_iter(sections().iter().map(render));
    if cfg!(all(feature = "aws", feature = "iceberg", feature = "mongodb")) {
        let head = format!(
            "# Connector settings\n\n<!-- Generated by `{COMMAND}`. -->\n\n\
             Each connector also has the [worker's common settings](../connectors/connect.md). A \
             `*` in a name matches any text.\n\
             An ignored setting only tunes the Java connector, and accepts any value.\n\
             A refused setting fails the validation, whose message gives the reason or the \
             alternative.\n"
        );
        headwater_testkit::script::compare(&path, &(head + &sections.concat()));
    } else {
        let page = std::fs::read_to_string(path).unwrap();
        assert!(sections.iter().all(|section| page.contains(section)), "run: {COMMAND}");
    }
}
