//! Hides internal topics and groups in list output. On a terminal they are replaced by a summary;
//! piped and JSON output include every row.

use std::collections::BTreeSet;
use std::io::IsTerminal as _;
use std::time::Duration;

use headwater_base::acl::AclResourceType;
use headwater_health::words::things;
use headwater_platform::Report;
use headwater_tools::table::{Cell, Screen, Table};

use crate::remote::platform::ServicesOption;
use crate::remote::servers::{self, ServerOption};
use crate::services::state::Owners;

const OWNER: &str = "OWNER";
/// The maximum number of owners listed in the summary of internal topics and groups.
const MAX_OWNERS: usize = 8;
/// How long a topic or group listing waits for the services' report. It is short, because most
/// internal topics and groups are recognized by their default names.
const REPORT_TIMEOUT: Duration = Duration::from_secs(1);

/// Fetches the services' status report for [`Listing::new`]. Returns an empty report if standard
/// output is not a terminal.
pub async fn read_report(server: &ServerOption) -> Report {
    match std::io::stdout().is_terminal().then(|| servers::client_properties(server)) {
        Some(Ok(given)) => {
            let sources = ServicesOption::default()
                .of_servers(&given["bootstrap.servers"], server.command_config.as_deref());
            sources.read(REPORT_TIMEOUT).await.report
        }
        _ => Report::default(),
    }
}

/// A table of topics or groups.
pub struct Listing {
    pub table: Table,
    kind: AclResourceType,
    /// Maps internal topics or groups to the service or query that owns them. `None` unless the
    /// output is a terminal.
    owners: Option<Owners>,
    report: Report,
    shows_all: bool,
    /// The owning service or query of each internal topic or group that was omitted from the table.
    folded: Vec<String>,
}

impl Listing {
    pub fn new(kind: AclResourceType, header: &[&str], shows_all: bool, report: Report) -> Self {
        let owners = std::io::stdout().is_terminal().then(|| Owners::of(kind));
        Self {
            table: Table::new(&[header, &[OWNER]].concat()),
            kind,
            owners,
            report,
            shows_all,
            folded: Vec::new(),
        }
    }

    /// Adds a topic or group to the output table. If it is internal and internal entries are
    /// hidden, only records which component owns it.
    pub fn row(&mut self, name: &str, cells: impl IntoIterator<Item = Cell>) {
        let reported = match self.kind {
            AclResourceType::Group => self.report.group_owner(name),
            _ => self.report.topic_owner(name),
        };
        match self
            .owners
            .as_ref()
            .and_then(|owners| reported.map(ToString::to_string).or_else(|| owners.find(name)))
        {
            Some(owner) if !self.shows_all => self.folded.push(owner),
            owner => self.table.row(
                [Cell::from(name)]
                    .into_iter()
                    .chain(cells)
                    .chain([owner.unwrap_or_default().into()]),
            ),
        }
    }

    pub fn render(mut self, screen: Screen) -> String {
        self.table.leave_out_unused(&[OWNER]);
        let table = self.table.render(screen);
        if self.folded.is_empty() {
            return table;
        }
        let owners: BTreeSet<&str> = self.folded.iter().map(String::as_str).collect();
        let more = (owners.len() > MAX_OWNERS).then_some("…");
        let owners = Vec::from_iter(owners.into_iter().take(MAX_OWNERS).chain(more)).join(", ");
        let count = things(
            self.folded.len() as u64,
            &format!("internal {}", self.kind.name().to_lowercase()),
        );
        format!("{table}--all also lists {count} ({}).\n", owners.escape_debug())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_terminal_folds_internal_rows() {
        let rendered = |is_terminal: bool, shows_all| {
            let kind = AclResourceType::Topic;
            let owners = is_terminal.then(|| Owners::of(kind));
            let mut listing =
                Listing { owners, ..Listing::new(kind, &["TOPIC"], shows_all, Report::default()) };
            listing.row("_schemas", []);
            listing.row("orders", []);
            listing.render(Screen::default())
        };
        assert_eq!(rendered(false, false), "TOPIC\n_schemas\norders\n");
        assert_eq!(
            rendered(true, false),
            "TOPIC\norders\n--all also lists 1 internal topic (registry).\n"
        );
        assert_eq!(rendered(true, true), "TOPIC     OWNER\n_schemas  registry\norders\n");
    }
}
