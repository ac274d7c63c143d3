//! The running nodes as a table.

use headwater_tools::table::{Screen, Table};

use super::run_files::Running;

/// Formats the running nodes as a table with one line per node.
pub fn table(nodes: &[Running]) -> String {
    // The data directories are the last column, because paths can contain spaces.
    let mut table = Table::new(&["PORT", "STATE", "PROCESS", "SERVICES", "DATA"]);
    for node in nodes {
        let port = node.port().map_or_else(|| "-".to_owned(), |port| port.to_string());
        let state = match (node.is_ready(), node.owned) {
            (false, _) => "starting",
            (true, true) => "of a test",
            (true, false) => "ready",
        };
        let services = node.services.as_deref().unwrap_or("-").to_owned();
        table.row([port, state.to_owned(), node.pid.to_string(), services, node.data.join(", ")]);
    }
    table.leave_out_unused(&["SERVICES"]);
    table.render(Screen::of_process())
}
