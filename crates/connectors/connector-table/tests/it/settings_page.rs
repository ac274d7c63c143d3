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

/// A setting as the page prints it.
#[derive(Clone, PartialEq)]
enum Entry {
    Obeyed(String),
    Refused(String),
    Ignored(String),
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

fn row(setting: &Setting) -> String {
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
    format!(
        "| {} | {values} | {default} | {} |\n",
        code(&setting.name),
        prose(&setting.documentation)
    )
}

fn entry(setting: &Setting) -> Entry {
    let name = code(&setting.name);
    match &setting.support {
        Support::Obeyed => Entry::Obeyed(row(setting)),
        Support::Ignored => Entry::Ignored(name),
        Support::Refused(reason) => {
            let accepted = code(setting.default.as_deref().unwrap_or_default());
            Entry::Refused(format!("| {name} | {accepted} | {} |\n", prose(reason)))
        }
    }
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
            member.links.push(format!("[{title}](#{})", title.to_lowercase().replace(' ', "-")));
        }
        sections.push(Section { title, links: Vec::new(), entries });
    }
    sections
}

fn render(section: &Section) -> String {
    let mut text = format!("\n## {}\n\n", section.title);
    if !section.links.is_empty() {
        text += &format!("It also has the settings under {}.\n\n", section.links.join(" and "));
    }

    text += "| Setting | Values | Default | Meaning |\n| --- | --- | --- | --- |\n";
    let mut refused = String::new();
    let mut ignored = Vec::new();
    for entry in &section.entries {
        match entry {
            Entry::Obeyed(row) => text += row,
            Entry::Refused(row) => refused += row,
            Entry::Ignored(name) => ignored.push(name.as_str()),
        }
    }

    if !refused.is_empty() {
        text += &format!(
            "\n| Refused setting | Unless it is | Reason |\n| --- | --- | --- |\n{refused}"
        );
    }
    if !ignored.is_empty() {
        let lines = Vec::from_iter(ignored.chunks(3).map(|names| names.join(", ")));
        text += &format!("\nIgnored: {}.\n", lines.join(",\n"));
    }
    text
}

#[test]
fn the_page_has_the_settings_of_every_connector() {
    let path =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/reference/connector-settings.md");
    let sections = Vec::from_iter(sections().iter().map(render));
    if cfg!(all(feature = "aws", feature = "mongodb")) {
        let head = format!(
            "# Connector settings\n\n<!-- Generated by `{COMMAND}`. -->\n\n\
             Each connector also has the [worker's common settings](../connectors/connect.md). A \
             `*` in a name matches any text.\n\
             An ignored setting only tunes the Java connector, and accepts any value.\n"
        );
        headwater_testkit::script::compare(&path, &(head + &sections.concat()));
    } else {
        let page = std::fs::read_to_string(path).unwrap();
        assert!(sections.iter().all(|section| page.contains(section)), "run: {COMMAND}");
    }
}
