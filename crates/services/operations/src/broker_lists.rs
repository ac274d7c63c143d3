//! Reads the brokers' settings that list names, such as those of the services' topics.

use std::collections::BTreeMap;

use futures_util::future::select_all;
use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_client::{Admin, Error, ErrorCode};

/// The entries of these settings on the first broker that responds. It omits those that it lacks.
///
/// # Errors
/// No broker responds, or the user lacks DESCRIBE_CONFIGS on the cluster.
pub async fn read(admin: &Admin, names: &[&str]) -> Result<BTreeMap<String, Vec<String>>, Error> {
    let brokers = admin.describe_cluster(false).await?.brokers;
    if brokers.is_empty() {
        return Err(Error::api(ErrorCode::BrokerNotAvailable, None));
    }

    let names = Vec::from_iter(names.iter().map(|name| (*name).to_owned()));
    let requests = brokers.iter().map(|broker| {
        let resource = ConfigResource::new(ResourceType::Broker, &broker.broker_id.to_string());
        Box::pin(admin.describe_configs(vec![(resource, Some(names.clone()))], false, false))
    });
    let (described, _, _) = select_all(requests).await;

    let mut lists = BTreeMap::new();
    for (_, settings) in described {
        for setting in settings? {
            let value = setting.value.unwrap_or_default();
            let entries = value.split(',').map(str::trim).filter(|it| !it.is_empty());
            lists.insert(setting.name, entries.map(str::to_owned).collect());
        }
    }
    Ok(lists)
}
