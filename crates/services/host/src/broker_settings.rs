//! Reads settings that all brokers of a cluster are expected to share.

use std::time::Duration;

use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_client::shared::SharedAdmin;
use headwater_client::{Admin, Result};
use tokio::time::timeout;

/// How long a broker may take before the next one is asked. A lost broker is listed until it is
/// fenced, and a request for its settings can go to no other.
const NEXT_BROKER_AFTER: Duration = Duration::from_secs(1);

/// The values of numeric settings on the first broker that responds. A value is `None` if it cannot
/// be read, for example without DESCRIBE_CONFIGS on the cluster.
pub async fn read_broker_numbers<const N: usize>(
    admin: &SharedAdmin,
    names: [&'static str; N],
) -> [Option<u64>; N] {
    match read_broker_settings(admin, names).await {
        Ok(values) => values.map(|value| value?.parse().ok()),
        Err(error) => {
            tracing::debug!(%error, ?names, "cannot read the brokers' settings");
            [None; N]
        }
    }
}

pub(crate) async fn read_broker_settings<const N: usize>(
    admin: &SharedAdmin,
    names: [&'static str; N],
) -> Result<[Option<String>; N]> {
    let cluster = admin.run(async |admin| admin.describe_cluster(false).await).await??;

    let ids = Vec::from_iter(cluster.brokers.iter().map(|broker| broker.broker_id));
    let mut ids = ids.into_iter().peekable();
    while let Some(id) = ids.next() {
        let read = admin.run(async move |admin| read_from(admin, id, names).await);
        if ids.peek().is_none() {
            return read.await?;
        }
        if let Ok(outcome) = timeout(NEXT_BROKER_AFTER, read).await {
            return outcome?;
        }
    }
    Ok([const { None }; N])
}

async fn read_from<const N: usize>(
    admin: &Admin,
    broker_id: i32,
    names: [&'static str; N],
) -> Result<[Option<String>; N]> {
    let resource = ConfigResource::new(ResourceType::Broker, &broker_id.to_string());
    let wanted = vec![(resource, Some(names.map(str::to_owned).to_vec()))];
    let settings = admin.describe_configs(wanted, false, false).await.swap_remove(0).1?;

    Ok(names.map(|name| settings.iter().find(|setting| setting.name == name)?.value.clone()))
}
