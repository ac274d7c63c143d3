//! The host's metrics, and those that services add.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError, RwLock};
use std::time::Duration;

use axum::http::StatusCode;
use headwater_runtime::metrics::text::{Kind, Text};

type Collector = Box<dyn Fn(&mut Text) + Send + Sync>;

/// The count and total duration of one service's HTTP requests that ended with one status code.
#[derive(Clone, Copy, Default)]
struct Requests {
    count: u64,
    time: Duration,
}

#[derive(Default)]
pub(crate) struct Metrics {
    requests: Mutex<BTreeMap<(&'static str, StatusCode), Requests>>,
    collectors: RwLock<Vec<Collector>>,
    /// The collectors of access-restricted metrics, whose labels contain the names of users'
    /// resources.
    restricted: RwLock<Vec<Collector>>,
}

impl Metrics {
    pub(crate) fn record(&self, service: &'static str, status: StatusCode, time: Duration) {
        let mut requests = self.requests.lock().unwrap_or_else(PoisonError::into_inner);
        let requests = requests.entry((service, status)).or_default();
        requests.count += 1;
        requests.time += time;
    }

    pub(crate) fn add_collector(&self, collector: Collector) {
        self.collectors.write().unwrap_or_else(PoisonError::into_inner).push(collector);
    }

    pub(crate) fn add_restricted_collector(&self, collector: Collector) {
        self.restricted.write().unwrap_or_else(PoisonError::into_inner).push(collector);
    }

    pub(crate) fn write_restricted(&self, text: &mut Text) {
        for collect in self.restricted.read().unwrap_or_else(PoisonError::into_inner).iter() {
            collect(text);
        }
    }

    pub(crate) fn write(&self, text: &mut Text) {
        const COUNT: &str = "headwater_services_requests_total";
        const TIME: &str = "headwater_services_request_seconds_total";
        let requests = self.requests.lock().unwrap_or_else(PoisonError::into_inner).clone();
        text.family(COUNT, Kind::Counter, "HTTP requests by service and status.");
        for ((service, status), requests) in &requests {
            text.sample(
                COUNT,
                &[("service", service), ("status", status.as_str())],
                requests.count,
            );
        }
        text.family(
            TIME,
            Kind::Counter,
            "Time from the requests' headers to the responses' headers.",
        );
        for ((service, status), requests) in &requests {
            text.sample(
                TIME,
                &[("service", service), ("status", status.as_str())],
                requests.time.as_secs_f64(),
            );
        }
        for collect in self.collectors.read().unwrap_or_else(PoisonError::into_inner).iter() {
            collect(text);
        }
    }
}
