//! Request metrics per API: counts, latencies and errors.

use headwater_base::error_code::ErrorCode;
use headwater_protocol::api::ApiKey;

use super::text::{Kind, Text};
use crate::metrics::requests::{ApiMetrics, MAX_CODES, MAX_VERSIONS, Phase};
use crate::metrics::windows::ScrapeWindows;
use crate::metrics::{Counter, Distribution, Metrics};

/// The latency percentiles to report, the same as Kafka's.
pub const QUANTILES: [(f64, &str); 6] = [
    (0.5, "0.50"),
    (0.75, "0.75"),
    (0.95, "0.95"),
    (0.98, "0.98"),
    (0.99, "0.99"),
    (0.999, "0.999"),
];

/// Upper bounds of the buckets that are shown, as powers of two in microseconds: 64 µs to 67 s.
const SHOWN_BUCKETS: std::ops::RangeInclusive<u32> = 6..=26;

const TIMES: &[(Phase, &str)] = &[
    (
        Phase::Total,
        "Time from a complete request until its response is sent, in milliseconds, over a recent \
         window.",
    ),
    (
        Phase::RequestQueue,
        "Time that requests wait for earlier requests of the same read, in milliseconds, over a \
         recent window.",
    ),
    (Phase::Local, "Time in the handler, in milliseconds, over a recent window."),
    (
        Phase::Remote,
        "Time of waiting for syncs, data or the controller, in milliseconds, over a recent window.",
    ),
    (
        Phase::ResponseQueue,
        "Time that responses wait for earlier responses, in milliseconds, over a recent window.",
    ),
    (
        Phase::ResponseSend,
        "Time that responses wait for the socket, in milliseconds, over a recent window.",
    ),
];

/// The requests under one value of the label `request`, with the metrics of each core that handled
/// any.
struct UsedApi<'a> {
    name: &'static str,
    cores: Vec<&'a ApiMetrics>,
}

impl UsedApi<'_> {
    fn sum(&self, counter: impl Fn(&ApiMetrics) -> &Counter) -> u64 {
        self.cores.iter().map(|core| counter(core).get()).sum()
    }

    fn times(&self, phase: Phase) -> Distribution {
        let mut all = Distribution::default();
        self.cores.iter().for_each(|core| core.times[phase as usize].add_to(&mut all));
        all
    }
}

/// Writes the request metrics.
pub fn write(text: &mut Text, metrics: &Metrics, windows: &mut ScrapeWindows<'_>) {
    let of_clients = |key| metrics.cores.iter().filter_map(move |core| core.requests.of(key));
    let of_followers =
        |key| metrics.cores.iter().filter_map(move |core| core.follower_fetches.of(key));

    let mut used: Vec<UsedApi<'_>> = ApiKey::rows()
        .iter()
        .map(|row| UsedApi {
            name: row.name,
            cores: of_clients(row.key).chain(of_followers(row.key)).collect(),
        })
        .filter(|used| !used.cores.is_empty())
        .collect();
    buckets(text, &used);

    // Kafka's metrics count each fetch a second time, by its sender.
    let by_sender = [
        UsedApi { name: "FetchConsumer", cores: of_clients(ApiKey::Fetch).collect() },
        UsedApi { name: "FetchFollower", cores: of_followers(ApiKey::Fetch).collect() },
    ];
    used.extend(by_sender.into_iter().filter(|used| !used.cores.is_empty()));
    write_counts(text, &used);

    let name = |phase: Phase| format!("kafka_network_requestmetrics_{}", phase.metric());
    for (phase, help) in TIMES {
        let family = name(*phase);
        text.family(&family, Kind::Summary, help);
        for api in &used {
            let all = api.times(*phase);
            let lately = windows.lately((api.name, *phase as i32), &all);
            summary(text, &family, &[("request", api.name)], &lately, &all);
        }
    }

    let unsent = metrics
        .cores
        .iter()
        .map(|core| core.queued_responses.get().saturating_sub(core.dequeued_responses.get()));
    text.single(
        "kafka_network_requestchannel_responsequeuesize",
        Kind::Gauge,
        "Responses that wait for a socket.",
        unsent.sum::<u64>(),
    );
}

fn write_counts(text: &mut Text, used: &[UsedApi<'_>]) {
    const REQUESTS: &str = "kafka_network_requestmetrics_requests_total";
    text.family(REQUESTS, Kind::Counter, "Requests by API and version.");
    for api in used {
        for version in 0..MAX_VERSIONS {
            let count = api.sum(|core| &core.started[version]);
            if count > 0 {
                text.sample(
                    REQUESTS,
                    &[("request", api.name), ("version", &version.to_string())],
                    count,
                );
            }
        }
    }

    const ERRORS: &str = "kafka_network_requestmetrics_errors_total";
    text.family(ERRORS, Kind::Counter, "Error codes in responses by API, NONE included.");
    for api in used {
        for code in 0..MAX_CODES {
            let count = api.sum(|core| &core.errors[code]);
            let error = ErrorCode::from_code(code as i16 - 1).name();
            if count > 0 {
                text.sample(ERRORS, &[("request", api.name), ("error", error)], count);
            }
        }
    }

    let mut family = |name: &str, kind, help, value: &dyn Fn(&UsedApi<'_>) -> u64| {
        text.family(name, kind, help);
        for api in used {
            text.sample(name, &[("request", api.name)], value(api));
        }
    };

    family("headwater_request_bytes_total", Kind::Counter, "Bytes of requests by API.", &|api| {
        api.sum(|core| &core.request_bytes)
    });
    family("headwater_response_bytes_total", Kind::Counter, "Bytes of responses by API.", &|api| {
        api.sum(|core| &core.response_bytes)
    });
    family("headwater_requests_in_flight", Kind::Gauge, "Requests in flight, by API.", &|api| {
        let started: u64 =
            (0..MAX_VERSIONS).map(|version| api.sum(|core| &core.started[version])).sum();
        started.saturating_sub(api.sum(|core| &core.finished))
    });
}

/// Writes a summary: recent quantiles, and the count and sum since startup.
pub fn summary(
    text: &mut Text,
    name: &str,
    labels: &[(&str, &str)],
    lately: &Distribution,
    all: &Distribution,
) {
    let mut labelled = labels.to_vec();
    labelled.push(("quantile", ""));
    for (q, shown) in QUANTILES {
        if let Some(last) = labelled.last_mut() {
            last.1 = shown;
        }
        text.sample(name, &labelled, lately.quantile_ms(q).unwrap_or(f64::NAN));
    }
    text.sample(&format!("{name}_count"), labels, all.count());
    text.sample(&format!("{name}_sum"), labels, all.sum_seconds() * 1e3);
}

/// Writes the total request time as a histogram, which unlike the summary can be aggregated across
/// nodes.
fn buckets(text: &mut Text, used: &[UsedApi<'_>]) {
    const NAME: &str = "headwater_request_duration_seconds";
    text.family(
        NAME,
        Kind::Histogram,
        "Time from a complete request until its response is sent, since the start.",
    );
    for api in used {
        let all = api.times(Phase::Total);
        let request = ("request", api.name);
        for exponent in SHOWN_BUCKETS {
            let bound = ((1_u64 << exponent) as f64 / 1e6).to_string();
            text.sample(&format!("{NAME}_bucket"), &[request, ("le", &bound)], all.below(exponent));
        }
        text.sample(&format!("{NAME}_bucket"), &[request, ("le", "+Inf")], all.count());
        text.sample(&format!("{NAME}_count"), &[request], all.count());
        text.sample(&format!("{NAME}_sum"), &[request], all.sum_seconds());
    }
}
