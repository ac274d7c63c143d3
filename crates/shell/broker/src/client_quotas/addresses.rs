//! Connection rate quotas per IP address.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use arc_swap::ArcSwap;
use headwater_metadata::quotas::QuotasImage;
use headwater_quota::connection_rates;
use headwater_runtime::Runtime;

#[derive(Clone, Debug, Default)]
pub struct AddressRates {
    named: BTreeMap<IpAddr, f64>,
    default: Option<f64>,
}

impl AddressRates {
    /// The limit of an address, if it has one.
    #[must_use]
    pub fn of(&self, address: IpAddr) -> Option<f64> {
        self.named.get(&address.to_canonical()).copied().or(self.default)
    }
}

/// Applies the quotas from the metadata. Quotas for host names apply once the names are resolved.
pub fn change(runtime: &Runtime, current: &Arc<ArcSwap<AddressRates>>, quotas: &QuotasImage) {
    let mut rates = AddressRates::default();
    let mut hosts = Vec::new();
    for (name, rate) in connection_rates(quotas) {
        match name.map(|name| name.parse::<IpAddr>().map_err(|_| name)) {
            None => rates.default = Some(rate),
            Some(Ok(address)) => {
                rates.named.insert(address.to_canonical(), rate);
            }
            Some(Err(host)) => hosts.push((host, rate)),
        }
    }

    let rates = Arc::new(rates);
    current.store(Arc::clone(&rates));
    if hosts.is_empty() {
        return;
    }

    let resolver = runtime.clone();
    let current = Arc::clone(current);
    runtime.spawn_detached("hosts with quotas", async move {
        let mut all = AddressRates::clone(&rates);
        for (host, rate) in hosts {
            match resolver.resolve(&host, 0).await {
                Ok(found) => found.iter().for_each(|address| {
                    all.named.entry(address.ip().to_canonical()).or_insert(rate);
                }),
                Err(error) => {
                    tracing::warn!(host, %error, "cannot resolve the host of a connection quota")
                }
            }
        }

        // Publish the quotas with the resolved addresses, unless the quotas changed again during
        // the DNS lookups.
        current.compare_and_swap(&rates, Arc::new(all));
    });
}
