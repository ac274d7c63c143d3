//! `cargo xtask pages`: generates the settings tables in `docs/reference/configuration.md` from the
//! definitions in `headwater-base`, which also record what is implemented. `--check` only compares,
//! and so does a test.

use headwater_base::config::{
    Check, Definition, Fallback, Kind, Scope, Support, group, node, topic,
};

use crate::{Outcome, workspace_root};

const PAGE: &str = "docs/reference/configuration.md";
const BEGIN: &str = "<!-- keys:begin -->\n";
const END: &str = "<!-- keys:end -->";

/// Prefixes of settings that are dynamic in Kafka but that Headwater reads only from its file.
const FIXED: &[&str] = &[
    "listeners",
    "listener.security.protocol.map",
    "sasl.kerberos.",
    "sasl.login.refresh.",
    "sasl.mechanism.inter.broker.protocol",
    "ssl.",
];
/// Exceptions to `FIXED`: these settings are dynamic for one listener of one broker.
const PER_LISTENER: &[&str] = &["ssl.key.password", "ssl.keystore.", "ssl.truststore."];
/// Parts of the names of Kafka's static tuning settings, whose descriptions only restate their
/// names. The page lists them with their defaults.
const TUNING: &[&str] = &[
    ".authentication.delay.",
    ".check.interval.ms",
    ".checkpoint.interval.ms",
    ".cleanup.interval.ms",
    ".clock.skew.",
    ".jwks.endpoint.refresh.",
    ".jwks.endpoint.retry.",
    ".load.buffer.size",
    ".log.dirs.threads",
    ".partition.size.limit",
    ".registration.timeout.",
    ".scheduler.interval.",
    ".session.cache.",
    "add.partitions.to.txn.",
    "broker.heartbeat.",
    "controller.quorum.election.",
    "controller.quorum.fetch.max.",
    "controller.quorum.fetch.snapshot.",
    "controller.quorum.request.",
    "controller.quorum.retry.",
    "group.consumer.max.",
    "group.consumer.min.",
    "group.max.",
    "group.min.",
    "group.share.",
    "group.streams.max.",
    "group.streams.min.",
    "log.roll.",
    "metadata.log.max.",
    "metadata.log.segment.",
    "metadata.max.",
    "offsets.commit.",
    "offsets.topic.",
    "quota.window.",
    "replica.fetch.",
    "replica.socket.",
    "sasl.login.",
    "share.coordinator.",
    "socket.listen.",
    "telemetry.",
    "transaction.state.log.",
];
const ONE_OR_ALL: &str = "one, all";

pub fn run(arguments: &[String]) -> Outcome {
    let check = match arguments {
        [] => false,
        [flag] if flag == "--check" => true,
        _ => return Err("usage: pages [--check]".to_owned()),
    };
    let file = workspace_root().join(PAGE);
    let old = std::fs::read_to_string(&file).map_err(|error| format!("{PAGE}: {error}"))?;
    let new = with_tables(&old, &tables())
        .ok_or_else(|| format!("{PAGE} has no place for the tables"))?;
    if old == new {
        return Ok(format!("{PAGE} is up to date"));
    }
    if check {
        return Err(format!(
            "the tables of keys in {PAGE} are not those of the code: cargo xtask pages"
        ));
    }
    std::fs::write(&file, new).map_err(|error| format!("{PAGE}: {error}"))?;
    Ok(format!("wrote {PAGE}"))
}

/// Replaces the text between the page's markers with `tables`.
fn with_tables(page: &str, tables: &str) -> Option<String> {
    let (before, rest) = page.split_once(BEGIN)?;
    let (_, after) = rest.split_once(END)?;
    Some(format!("{before}{BEGIN}{tables}{END}{after}"))
}

fn tables() -> String {
    let public = |rows: Vec<&'static Definition>| -> Vec<&'static Definition> {
        let mut rows: Vec<_> =
            rows.into_iter().filter(|row| !row.internal || row.extension).collect();
        rows.sort_by_key(|row| (!row.name.starts_with("headwater."), row.name));
        rows
    };

    let nodes = public(node::definitions().collect());
    let topics = public(topic::definitions().collect());
    let groups = public(group::definitions().collect());

    let mut out = node_sections(&nodes, &[topics.as_slice(), groups.as_slice()].concat());
    for (owner, rows) in [("topic", &topics), ("group", &groups)] {
        let about = format!(
            "A {owner} without its own value uses the node's setting. That has the same values and \
             default, unless it has a row of its own."
        );
        let rows = used(rows).map(|row| line(row, Some(&node_setting_cell(row))));
        out += &section(&format!("Settings of a {owner}"), &about, Some("Node's setting"), rows);
    }

    out += "### Known, without effect\n\nA value other than the default causes a warning at \
            startup.\n\n";
    for (what, rows) in [("Node", &nodes), ("Topic", &topics), ("Group", &groups)] {
        out += &format!("- {what}: {}\n", names(rows, Support::Ignored));
    }
    out += "\n### Refused\n\nThese settings restrict access or use, which is not implemented. With \
            a value other than the default the node does not start.\n\n";
    out += &format!("{}\n", names(&nodes, Support::Restricts));
    out
}

fn used(rows: &[&'static Definition]) -> impl Iterator<Item = &'static Definition> {
    rows.iter().copied().filter(|row| row.support == Support::Used)
}

/// The node's settings, without those that the row of a topic's or group's setting describes.
fn node_sections(nodes: &[&'static Definition], overrides: &[&'static Definition]) -> String {
    let described =
        Vec::from_iter(used(overrides).filter_map(equal_node_setting).map(|it| it.name));
    let (dynamic, fixed): (Vec<&Definition>, Vec<_>) = used(nodes)
        .filter(|row| !described.contains(&row.name))
        .partition(|row| update_mode(row).is_some());
    let (tuning, fixed): (Vec<&Definition>, Vec<_>) =
        fixed.into_iter().partition(|row| is_tuning(row));

    let fixed = section(
        "Settings of a node",
        "A node reads these at its start. Most defaults for [topics](#settings-of-a-topic) and \
         [groups](#settings-of-a-group) are in those tables.",
        None,
        fixed.into_iter().map(|row| line(row, None)),
    );
    let dynamic = section(
        "Dynamic settings of a node",
        "`kafka-configs` changes these while the node runs, for one broker or for all. The \
         node's settings in the next two tables are dynamic for both, unless they are marked as \
         static.",
        Some("Brokers"),
        dynamic.into_iter().map(|row| line(row, update_mode(row))),
    );
    fixed + &tuning_section(&tuning) + &dynamic
}

fn is_tuning(row: &Definition) -> bool {
    !row.name.starts_with("headwater.") && TUNING.iter().any(|part| row.name.contains(*part))
}

fn tuning_section(rows: &[&Definition]) -> String {
    let lines = rows.iter().map(|row| format!("- `{}`: {}\n", row.name, default(row)));
    format!(
        "### Tuning settings of a node\n\nThese static settings have the same meaning and valid \
         values as in Apache Kafka. Their defaults are:\n\n{}\n",
        String::from_iter(lines)
    )
}

/// A table under its heading. `extra` is the heading of a column before the meaning.
fn section(
    title: &str,
    about: &str,
    extra: Option<&str>,
    lines: impl Iterator<Item = String>,
) -> String {
    let rule = " --- |".repeat(4 + usize::from(extra.is_some()));
    format!(
        "### {title}\n\n{about}\n\n| Setting | Values | Default |{} Meaning |\n|{rule}\n{}\n",
        cell(extra),
        String::from_iter(lines)
    )
}

fn line(row: &Definition, extra: Option<&str>) -> String {
    let meaning = row.documentation.replace('|', "\\|");
    format!("| `{}` | {} | {} |{} {meaning} |\n", row.name, values(row), default(row), cell(extra))
}

fn cell(text: Option<&str>) -> String {
    text.map(|text| format!(" {text} |")).unwrap_or_default()
}

fn names(rows: &[&Definition], support: Support) -> String {
    let names: Vec<String> = rows
        .iter()
        .filter(|row| row.support == support)
        .map(|row| format!("`{}`", row.name))
        .collect();
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}

/// A short description of a setting's valid values.
fn values(row: &Definition) -> String {
    let coded =
        |texts: &[&str]| texts.iter().map(|it| format!("`{it}`")).collect::<Vec<_>>().join(", ");
    match row.check {
        Check::AtLeast(least) => format!("≥ {least}"),
        Check::Between(least, most) => format!("{least} to {most}"),
        Check::GzipLevel => "-1, 1 to 9".to_owned(),
        Check::OneOf(choices) | Check::OneOfAnyCase(choices) => coded(choices),
        Check::ListOf { of, .. } if !of.is_empty() => format!("list of {}", coded(of)),
        Check::Voters => "list of `id@host:port`".to_owned(),
        Check::HostPorts => "list of `host:port`".to_owned(),
        Check::ThrottledReplicas => "list of `partition:broker`".to_owned(),
        Check::OffsetReset => "`earliest`, `latest`, `by_duration:…`".to_owned(),
        Check::Any | Check::ListOf { .. } | Check::NotEmpty | Check::NotNull => match row.kind {
            Kind::Boolean => "`true`, `false`",
            Kind::Short | Kind::Int | Kind::Long | Kind::Double => "number",
            Kind::Text | Kind::Class | Kind::Password => "text",
            Kind::List => "list",
        }
        .to_owned(),
    }
}

fn default(row: &Definition) -> String {
    match row.default {
        Fallback::Required => "required".to_owned(),
        Fallback::Null | Fallback::Text("") => "–".to_owned(),
        // The maximum of a Java type means "no limit".
        Fallback::Text("2147483647" | "9223372036854775807" | "1.7976931348623157E308") => {
            "no limit".to_owned()
        }
        Fallback::Text(text) => format!("`{text}`"),
    }
}

/// The brokers for which a node setting can change while they run, or `None` if it is static.
fn update_mode(row: &Definition) -> Option<&'static str> {
    let has_prefix = |prefixes: &[&str]| prefixes.iter().any(|it| row.name.starts_with(it));
    match row.scope {
        Scope::ReadOnly if can_be_cluster_default(row) => Some("all"),
        Scope::ReadOnly | Scope::Topic | Scope::Group | Scope::ClientMetrics => None,
        _ if has_prefix(PER_LISTENER) => Some("one, with a listener's prefix"),
        _ if has_prefix(FIXED) => None,
        Scope::PerBroker => Some("one"),
        Scope::ClusterWide if row.dynamic_only => Some("one, all; not in the file"),
        Scope::ClusterWide => Some(ONE_OR_ALL),
    }
}

/// Whether nodes obey a cluster-wide value, as they do for some settings that are static in Kafka.
fn can_be_cluster_default(row: &Definition) -> bool {
    let Fallback::Text(default) = row.default else { return false };
    let entries = [(row.name.to_owned(), default.to_owned())].into();
    !node::dynamic_entries(&entries, false).is_empty()
}

/// The node setting that a topic's or group's setting overrides.
fn node_setting(row: &Definition) -> Option<&'static Definition> {
    match row.scope {
        Scope::Topic => node::definition(topic::synonyms(row.name).first()?.name),
        _ => group::synonym(row.name),
    }
}

/// That node setting, if it needs no row of its own.
fn equal_node_setting(row: &Definition) -> Option<&'static Definition> {
    node_setting(row).filter(|node| {
        values(node) == values(row)
            && default(node) == default(row)
            && matches!(update_mode(node), None | Some(ONE_OR_ALL))
    })
}

fn node_setting_cell(row: &Definition) -> String {
    match node_setting(row) {
        None => "–".to_owned(),
        Some(node) if update_mode(node).is_none() => format!("`{}` (static)", node.name),
        Some(node) => format!("`{}`", node.name),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_configuration_page_is_up_to_date() {
        if let Err(why) = run(&["--check".to_owned()]) {
            panic!("{why}");
        }
    }

    #[test]
    fn a_node_setting_has_its_own_row_only_if_it_differs_from_the_topics() {
        let text = tables();
        assert!(!text.contains("\n| `log.segment.bytes` |"));
        assert!(text.contains("\n| `log.retention.ms` |"));

        for row in node::definitions().filter(|row| row.support == Support::Used && !row.internal) {
            assert!(text.contains(&format!("`{}`", row.name)), "{}", row.name);
        }
    }

    #[test]
    fn update_modes_are_headwaters_where_they_differ_from_kafkas() {
        let mode = |name| update_mode(node::definition(name).expect("a node setting"));

        assert_eq!(mode("sasl.kerberos.service.name"), None);
        assert_eq!(mode("default.replication.factor"), Some("all"));
        assert_eq!(mode("log.dir"), None);
    }

    #[test]
    fn settings_are_listed_by_support_level() {
        let text = tables();
        let (used, rest) = text.split_once("### Known, without effect").expect("three parts");
        let (ignored, refused) = rest.split_once("### Refused").expect("three parts");
        for (name, part) in [
            ("log.dirs", used),
            ("num.io.threads", ignored),
            ("alter.config.policy.class.name", refused),
        ] {
            let places = [used, ignored, refused].map(|it| it.contains(&format!("`{name}`")));
            assert_eq!(places.iter().filter(|it| **it).count(), 1, "{name}");
            assert!(part.contains(&format!("`{name}`")), "{name}");
        }
    }
}
