//! Request metrics, per API and core.
//!
//! The diagram shows the stages of a request, with Kafka's metric names for the intervals between
//! them (`kafka.network:type=RequestMetrics`):
//!
//! ```text
//! read ──RequestQueueTime──→ started ──LocalTime──→ handled ──RemoteTime──→ ready ──ResponseQueueTime──→ queued for
//!   └──────────────────────────────── TotalTime ──────────────────────────────── the socket ──ResponseSendTime──→ sent
//! ```
//!
//! There is no request queue: a request waits only for earlier requests from the same read, and a
//! response for earlier responses.

use std::fmt;
use std::sync::OnceLock;

use headwater_base::error_code::ErrorCode;
use headwater_protocol::api::ApiKey;
use headwater_runtime::Tick;

use super::{Counter, Histogram};

/// An exclusive upper bound on API keys.
pub const MAX_KEYS: usize = 128;
/// An exclusive upper bound on API versions.
pub const MAX_VERSIONS: usize = 32;
/// An upper bound on the number of error codes, starting at −1.
pub const MAX_CODES: usize = 160;

/// The timestamps of a request's stages.
#[derive(Clone, Copy, Debug)]
pub struct RequestTimings {
    /// The time at which the request had been read completely from the connection.
    pub read: Tick,
    /// When the request's handler started to run.
    pub started: Tick,
    /// The time at which the request's handler returned. The response may become ready later.
    pub handled: Tick,
    /// The time at which the response became ready to send.
    pub ready: Tick,
    /// When the response was queued to be written to the socket.
    pub queued: Tick,
}

/// Counts of the error codes in a response. Nearly all responses have only NONE.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ErrorTally {
    successes: u32,
    others: Vec<(i16, u32)>,
}

impl fmt::Display for ErrorTally {
    /// Writes the error names, each with its count if above one.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, (code, count)) in self.others.iter().enumerate() {
            let comma = if index == 0 { "" } else { "," };
            write!(f, "{comma}{}", ErrorCode::from_code(*code).name())?;
            if *count > 1 {
                write!(f, "*{count}")?;
            }
        }
        Ok(())
    }
}

impl ErrorTally {
    /// Whether no error code other than NONE has been counted.
    #[must_use]
    pub fn is_clean(&self) -> bool {
        self.others.is_empty()
    }

    /// Whether the tally contains at least one occurrence of this error code.
    #[must_use]
    pub fn has(&self, error: ErrorCode) -> bool {
        self.others.iter().any(|(code, _)| *code == error.code())
    }

    /// Counts one occurrence of an error code in the response; 0 counts as a success.
    pub fn count(&mut self, code: i16) {
        if code == 0 {
            self.successes += 1;
            return;
        }
        match self.others.iter_mut().find(|(known, _)| *known == code) {
            Some((_, count)) => *count += 1,
            None => self.others.push((code, 1)),
        }
    }
}

/// One core's counters for one API.
#[derive(Debug)]
pub struct ApiMetrics {
    /// Requests by version (`RequestsPerSec`), counted when they begin.
    pub started: [Counter; MAX_VERSIONS],
    /// Requests that were completed or abandoned.
    pub finished: Counter,
    /// Error codes in responses (`ErrorsPerSec`), indexed by code plus one.
    pub errors: [Counter; MAX_CODES],
    /// The total size in bytes of this API's requests (the sum of Kafka's `RequestBytes` metric).
    pub request_bytes: Counter,
    /// The sum of response sizes.
    pub response_bytes: Counter,
    /// One latency histogram per request phase, in the order of [`Phase::ALL`].
    pub times: [Histogram; Phase::ALL.len()],
}

/// A phase of request processing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// The total request time, from when the request was fully read until its response was sent.
    Total,
    /// The time that a request waits for earlier requests from the same socket read.
    RequestQueue,
    /// The time spent in the request handler.
    Local,
    /// The time that a request waits after its handler returns: for an fsync, for new records or
    /// for the controller.
    Remote,
    /// Waiting for the responses to earlier requests.
    ResponseQueue,
    /// The time to write the response to the socket.
    ResponseSend,
}

impl Phase {
    pub const ALL: [Phase; 6] = [
        Phase::Total,
        Phase::RequestQueue,
        Phase::Local,
        Phase::Remote,
        Phase::ResponseQueue,
        Phase::ResponseSend,
    ];

    /// Kafka's name of the metric, in lowercase.
    #[must_use]
    pub fn metric(self) -> &'static str {
        match self {
            Phase::Total => "totaltimems",
            Phase::RequestQueue => "requestqueuetimems",
            Phase::Local => "localtimems",
            Phase::Remote => "remotetimems",
            Phase::ResponseQueue => "responsequeuetimems",
            Phase::ResponseSend => "responsesendtimems",
        }
    }
}

impl Default for ApiMetrics {
    fn default() -> Self {
        Self {
            started: std::array::from_fn(|_| Counter::default()),
            finished: Counter::default(),
            errors: std::array::from_fn(|_| Counter::default()),
            request_bytes: Counter::default(),
            response_bytes: Counter::default(),
            times: std::array::from_fn(|_| Histogram::default()),
        }
    }
}

/// One core's counters for all APIs, allocated on first use.
#[derive(Debug)]
pub struct Requests {
    apis: [OnceLock<Box<ApiMetrics>>; MAX_KEYS],
}

impl Default for Requests {
    fn default() -> Self {
        Self { apis: std::array::from_fn(|_| OnceLock::new()) }
    }
}

impl Requests {
    /// An API's metrics; `None` if this core has received no request for it.
    #[must_use]
    pub fn of(&self, key: ApiKey) -> Option<&ApiMetrics> {
        self.apis[slot(key)].get().map(|api| &**api)
    }

    fn at(&self, key: ApiKey) -> &ApiMetrics {
        self.apis[slot(key)].get_or_init(Box::default)
    }

    /// Records the version and size of a request that was passed to its handler.
    pub fn started(&self, key: ApiKey, version: i16, bytes: u32) {
        let api = self.at(key);
        api.started[usize::try_from(version).unwrap_or(0).min(MAX_VERSIONS - 1)].add(1);
        api.request_bytes.add(u64::from(bytes));
    }

    /// Records a response's size and error codes.
    pub fn answered(&self, key: ApiKey, bytes: u64, errors: &ErrorTally) {
        let api = self.at(key);
        api.response_bytes.add(bytes);
        let code =
            |code: i16| &api.errors[usize::try_from(code + 1).unwrap_or(0).min(MAX_CODES - 1)];
        code(0).add(u64::from(errors.successes));
        for (number, count) in &errors.others {
            // Count an unknown code as UNKNOWN_SERVER_ERROR, as clients treat it.
            code(ErrorCode::from_code(*number).code()).add(u64::from(*count));
        }
    }

    /// Records a request whose connection closed before the response.
    pub fn abandoned(&self, key: ApiKey) {
        self.at(key).finished.add(1);
    }

    /// Records the timings of a completed request.
    pub fn finished(&self, key: ApiKey, timings: &RequestTimings, sent: Tick) {
        let api = self.at(key);
        api.finished.add(1);
        let between = [
            (timings.read, sent),
            (timings.read, timings.started),
            (timings.started, timings.handled),
            (timings.handled, timings.ready),
            (timings.ready, timings.queued),
            (timings.queued, sent),
        ];
        for (time, (from, to)) in api.times.iter().zip(between) {
            time.record(to.0.saturating_sub(from.0));
        }
    }
}

fn slot(key: ApiKey) -> usize {
    usize::try_from(key.code()).unwrap_or(0).min(MAX_KEYS - 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_key_version_and_code_has_a_place() {
        for row in ApiKey::rows() {
            assert!(
                (row.key.code() as usize) < MAX_KEYS && (row.max_version as usize) < MAX_VERSIONS
            );
        }
        for code in ErrorCode::ALL {
            assert!(((code.code() + 1) as usize) < MAX_CODES);
        }
    }

    #[test]
    fn a_request_updates_counts_errors_and_timings() {
        let requests = Requests::default();
        assert!(requests.of(ApiKey::Produce).is_none());

        requests.started(ApiKey::Produce, 12, 100);
        let mut errors = ErrorTally::default();
        [0, 0, 3, 3, -1].into_iter().for_each(|code| errors.count(code));
        assert_eq!(errors.to_string(), "UNKNOWN_TOPIC_OR_PARTITION*2,UNKNOWN_SERVER_ERROR");
        requests.answered(ApiKey::Produce, 50, &errors);

        let at = |micros: u64| Tick(micros * 1_000);
        let timings = RequestTimings {
            read: at(0),
            started: at(1),
            handled: at(11),
            ready: at(111),
            queued: at(112),
        };
        requests.finished(ApiKey::Produce, &timings, at(1112));

        let api = requests.of(ApiKey::Produce).expect("counted");
        assert_eq!((api.started[12].get(), api.finished.get()), (1, 1));
        assert_eq!((api.errors[1].get(), api.errors[4].get(), api.errors[0].get()), (2, 2, 1));
        let sums: Vec<f64> = api
            .times
            .iter()
            .map(|time| {
                let mut all = crate::metrics::Distribution::default();
                time.add_to(&mut all);
                (all.sum_seconds() * 1e6).round()
            })
            .collect();
        assert_eq!(sums, [1112.0, 1.0, 10.0, 100.0, 1.0, 1000.0]);
    }
}
