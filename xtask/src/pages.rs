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

/// Prefixes of settings that are dynamic in Kafka but not in Headwater (`check_broker_change`).
const FIXED: &[&str] = &["listeners", "listener.security.protocol.map", "ssl."];
/// Exceptions to `FIXED`: these settings are dynamic for one listener of one broker.
const PER_LISTENER: &[&str] = &["ssl.key.password", "ssl.keystore.", "ssl.truststore."];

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

    let mut out = String::new();
    section(
        &mut out,
        "Settings of a node",
        "\"While it runs\" says whether `kafka-configs` changes the setting, for one broker or \
         also for all.",
        "While it runs",
        &nodes,
    );
    section(
        &mut out,
        "Settings of a topic",
        "A topic without its own value uses the node's.",
        "Node's setting",
        &topics,
    );
    section(
        &mut out,
        "Settings of a group",
        "A group without its own value uses the node's.",
        "Node's setting",
        &groups,
    );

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

fn section(out: &mut String, title: &str, about: &str, last: &str, rows: &[&Definition]) {
    *out += &format!(
        "### {title}\n\n{about}\n\n| Setting | Values | Default | {last} | |\n| --- | --- | --- | \
         --- | --- |\n"
    );
    for row in rows.iter().filter(|row| row.support == Support::Used) {
        *out += &format!(
            "| `{}` | {} | {} | {} | {} |\n",
            row.name,
            values(row),
            default(row),
            where_else(row),
            row.documentation.replace('|', "\\|")
        );
    }
    out.push('\n');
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

/// For a node setting, its dynamic update mode; for other settings, the node setting that they
/// override.
fn where_else(row: &Definition) -> String {
    match row.scope {
        Scope::ReadOnly => "–".to_owned(),
        _ if PER_LISTENER.iter().any(|it| row.name.starts_with(it)) => {
            "one, with a listener's prefix".to_owned()
        }
        Scope::PerBroker | Scope::ClusterWide
            if FIXED.iter().any(|it| row.name.starts_with(it)) =>
        {
            "–".to_owned()
        }
        Scope::PerBroker => "one".to_owned(),
        Scope::ClusterWide if row.dynamic_only => "one, all; only then".to_owned(),
        Scope::ClusterWide => "one, all".to_owned(),
        Scope::Topic => topic::synonyms(row.name)
            .first()
            .map_or("–".to_owned(), |it| format!("`{}`", it.name)),
        Scope::Group | Scope::ClientMetrics => {
            group::synonym(row.name).map_or("–".to_owned(), |it| format!("`{}`", it.name))
        }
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
