//! The admin client and the progress output of a cluster operation.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_client::config::Properties;
use headwater_client::{Admin, Runtime};
use headwater_runtime::sync::oneshot;

use super::probe;
use crate::failure::Failure;
use headwater_health::{View, address};

/// This prefix and a node id form the name of the topic with which a joining node reserves the id
/// until it has registered.
pub const CLAIM_PREFIX: &str = "__headwater_joining_";

/// The interval between polls of the cluster's state.
const LOOK: Duration = Duration::from_millis(100);
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

pub struct Session {
    pub runtime: Runtime,
    pub admin: Admin,
    given: Properties,
    pub(super) quiet: bool,
}

impl Session {
    /// Connects and discovers all brokers, because the bootstrap broker may be the one being
    /// removed.
    pub async fn open(runtime: &Runtime, given: Properties, quiet: bool) -> Result<Self, Failure> {
        let admin = Admin::from_properties(runtime, &given)?;
        admin.list_topics(false).await?;
        Ok(Self { runtime: runtime.clone(), admin, given, quiet })
    }

    pub async fn view(&self) -> Result<View, Failure> {
        let mut view = View::of(&self.admin).await?;
        view.partitions.retain(|it| !it.name.topic.starts_with(CLAIM_PREFIX));
        let unconfirmed = probe::unconfirmed_brokers(&view);
        if !unconfirmed.is_empty() {
            // Probe the brokers on another thread, because connecting would block the executor,
            // which may be a node's control core.
            let (sender, receiver) = oneshot::channel();
            std::thread::spawn(move || {
                drop(sender.send(probe::unreachable(&unconfirmed, PROBE_TIMEOUT)))
            });
            for id in receiver.await.unwrap_or_default() {
                view.members.entry(id).and_modify(|member| member.is_up = false);
            }
        }
        Ok(view)
    }

    /// All controllers that have ever registered. The request goes to a controller, because brokers
    /// report only voters.
    pub async fn controllers(&self, view: &View) -> Result<BTreeMap<i32, HostPort>, Failure> {
        let up =
            view.members.values().filter(|it| it.is_up).filter_map(|it| it.controller.as_ref());
        let voters: Vec<String> = up.map(|(_, address)| address.to_string()).collect();
        let mut given = self.given.clone();
        given.remove("bootstrap.servers");
        given.insert("bootstrap.controllers".to_owned(), voters.join(","));
        let admin = Admin::from_properties(&self.runtime, &given)?;
        let found = admin.describe_cluster(false).await;
        admin.close();
        let found = found.map_err(|error| {
            Failure(format!("The controllers at {} do not respond: {error:#}", voters.join(", ")))
        })?;
        Ok(found.brokers.iter().map(|it| (it.broker_id, address(&it.host, it.port))).collect())
    }

    pub async fn pause(&self) {
        self.runtime.sleep(LOOK).await;
    }

    pub fn say(&self, sentence: impl AsRef<str>) {
        if !self.quiet {
            // Ignore write errors, so that the cluster operation continues if standard output is
            // closed.
            let _ = writeln!(std::io::stdout(), "{}", sentence.as_ref());
        }
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.admin.close();
    }
}
