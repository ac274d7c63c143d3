//! Selects a running node by its port or its data directory, or because it is the only one.

use std::path::Path;

use super::responding::prefer_responding;
use super::run_files::{self, Running};
use super::table::table;
use crate::failure::Failure;

/// The node that `wanted` names, or without a name the only running node. Nodes owned by tests must
/// be named.
pub fn choose(wanted: Option<&str>, command: &str) -> Result<Running, Failure> {
    let all =
        run_files::all_running().map_err(|error| Failure::about("the list of nodes", error))?;
    choose_among(all, wanted, command)
}

/// Like [`choose`], for commands that can use any node of a cluster.
pub fn choose_in_cluster(wanted: Option<&str>, command: &str) -> Result<Running, Failure> {
    let all =
        run_files::all_running().map_err(|error| Failure::about("the list of nodes", error))?;
    let brokers =
        || all.iter().filter(|node| wanted.is_none() && !node.owned && node.address().is_some());
    let mut brokers = Vec::from_iter(brokers());
    brokers.sort_by_key(|node| node.port());

    let is_one_cluster = brokers.iter().all(|node| node.cluster_id == brokers[0].cluster_id);
    let address = |node: &&Running| node.address().unwrap_or_default();
    match is_one_cluster.then(|| prefer_responding(brokers, address)).flatten().cloned() {
        Some(node) => Ok(node),
        None => choose_among(all, wanted, command),
    }
}

/// The URL of the services of one of a cluster's nodes. Any of them answers every request.
pub fn services_of<'a>(running: &'a [Running], cluster_id: &str) -> Option<&'a str> {
    let nodes = running.iter().filter(|node| node.cluster_id == cluster_id);
    let urls = nodes.filter_map(|node| node.services.as_deref()).collect();
    prefer_responding(urls, |url| url.split('/').nth(2).unwrap_or_default().to_owned())
}

/// Finds a running node by cluster id and node id, among those that this user started with
/// `headwater start`. Nodes started in other ways are ignored, because unrelated clusters may have
/// the same configured cluster id.
pub fn member(cluster_id: &str, node_id: i32) -> Option<Running> {
    let own = run_files::folder().and_then(|folder| run_files::running(&folder)).ok()?;
    own.into_iter().find(|node| {
        node.command == "start"
            && node.cluster_id == cluster_id
            && node.node_id == node_id.to_string()
    })
}

/// The node with exactly this client address.
pub fn node_at(address: &str) -> Option<Running> {
    run_files::all_running()
        .ok()?
        .into_iter()
        .find(|node| node.address().as_deref() == Some(address))
}

/// The running node that uses a data directory.
pub fn node_on(folder: &Path) -> Result<Option<Running>, Failure> {
    let all =
        run_files::all_running().map_err(|error| Failure::about("the list of nodes", error))?;
    Ok(all.into_iter().find(|node| uses(node, folder)))
}

fn uses(node: &Running, folder: &Path) -> bool {
    let whole = |path: &Path| path.canonicalize().ok();
    let folder = whole(folder);
    folder.is_some() && node.data.iter().any(|data| whole(Path::new(data)) == folder)
}

fn choose_among(
    all: Vec<Running>,
    wanted: Option<&str>,
    command: &str,
) -> Result<Running, Failure> {
    let mut meant: Vec<Running> = all
        .iter()
        .filter(|node| wanted.map_or(!node.owned, |wanted| is_named(node, wanted)))
        .cloned()
        .collect();
    if meant.len() == 1 {
        return Ok(meant.remove(0));
    }

    let port = meant.first().or(all.first()).and_then(Running::port).unwrap_or(9092);
    let example = format!("`headwater {command} {port}`");
    Err(Failure(match (wanted, meant.is_empty(), all.is_empty()) {
        (None, true, true) => "No node runs. `headwater start` starts one.".to_owned(),
        (Some(wanted), true, true) => format!("No node runs, so none is {wanted}."),
        (None, true, false) => {
            format!(
                "Only nodes of tests run. To mean one of them, name it: {example}\n\n{}",
                table(&all)
            )
        }
        (None, false, _) => {
            format!("Several nodes run. Name the one that you mean: {example}\n\n{}", table(&meant))
        }
        (Some(wanted), _, _) => {
            format!(
                "No single node is {wanted}. Name one by its port or its data directory: \
                 {example}\n\n{}",
                table(&all)
            )
        }
    }))
}

/// Whether `wanted` is one of the node's ports or data directories.
fn is_named(node: &Running, wanted: &str) -> bool {
    if wanted.parse::<u16>().is_ok() {
        return node.listeners.iter().any(|listener| listener.rsplit(':').next() == Some(wanted));
    }
    uses(node, Path::new(wanted))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(port: u16, data: &str, owned: bool) -> Running {
        let listeners = vec![format!("PLAINTEXT://127.0.0.1:{port}")];
        Running { listeners, data: vec![data.to_owned()], owned, ..Running::default() }
    }

    #[test]
    fn the_named_node_or_the_only_node_is_chosen() {
        let mine = node(9092, "/", false);
        let other = node(9192, "/usr", false);
        let test = node(5, "/tmp", true);
        let chosen = |all: &[&Running], wanted: Option<&str>| {
            let all = all.iter().map(|&node| node.clone()).collect();
            choose_among(all, wanted, "stop").map(|node| node.port()).map_err(|failure| failure.0)
        };
        assert_eq!(chosen(&[&mine, &test], None), Ok(Some(9092)));
        assert_eq!(chosen(&[&mine, &other, &test], Some("9192")), Ok(Some(9192)));
        assert_eq!(chosen(&[&mine, &other, &test], Some("/usr/../tmp")), Ok(Some(5)));
        let refused = [
            (chosen(&[], None), "No node runs."),
            (chosen(&[&test], None), "`headwater stop 5`"),
            (chosen(&[&mine, &other], None), "`headwater stop 9092`"),
            (chosen(&[&mine], Some("9192")), "No single node is 9192."),
            (chosen(&[], Some("/usr")), "none is /usr"),
        ];
        for (outcome, expected) in refused {
            let said = outcome.expect_err(expected);
            assert!(said.contains(expected), "{said}");
        }
    }
}
