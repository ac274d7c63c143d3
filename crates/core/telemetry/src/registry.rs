//! The clients of one broker and their latest values. The rules for requests are those of Kafka's
//! `ClientMetricsManager`.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::{ErrorCode, Uuid};

use crate::otlp::Push;
use crate::series::{IDENTITY_LABELS, Series};
use crate::subscription::{Assignment, Client};

/// The most clients, as in Kafka. A further one replaces the least recently seen.
pub(crate) const MAX_CLIENTS: usize = 16_384;
pub(crate) const MAX_SERIES_PER_CLIENT: usize = 1_000;
/// The most bytes of a client's attribute that are kept.
const MAX_ATTRIBUTE_BYTES: usize = 256;

/// A client is kept for three intervals, but at least this long, so that its last push is scraped.
const MIN_RETENTION_MS: u64 = 60_000;
const EXPIRY_CHECK_INTERVAL_MS: u64 = 1_000;

/// A client chooses its instance id, so the key also has the user.
type Key = (Uuid, String);

/// The fields of a PushTelemetry request that decide whether it is accepted.
#[derive(Clone, Copy, Debug)]
pub struct PushHeader {
    pub subscription_id: i32,
    pub is_terminating: bool,
}

/// The last accepted push of a client.
#[derive(Debug)]
pub struct ClientReport {
    pub instance_id: Uuid,
    /// The labels of all of the client's series.
    pub identity: Vec<(&'static str, String)>,
    /// The client's software, address, group and transactional id.
    pub attributes: Vec<(&'static str, String)>,
    pub values: BTreeMap<Series, f64>,
    pub pushed_ms: u64,
}

#[derive(Debug, Default)]
struct Instance {
    subscription_id: i32,
    /// The earliest times at which the two requests are not throttled.
    next_subscribe_ms: u64,
    next_push_ms: u64,
    seen_ms: u64,
    retention_ms: u64,
    has_terminated: bool,
    report: Option<Arc<ClientReport>>,
}

impl Instance {
    fn series(&self) -> usize {
        self.report.as_ref().map_or(0, |report| report.values.len())
    }
}

/// All times are milliseconds of a monotonic clock.
#[derive(Debug, Default)]
pub struct Registry {
    instances: BTreeMap<Key, Instance>,
    /// How many more series can be stored.
    free_series: usize,
    dropped_points: u64,
    next_expiry_check_ms: u64,
}

impl Registry {
    #[must_use]
    pub fn new(max_series: usize) -> Self {
        Self { free_series: max_series, ..Self::default() }
    }

    /// Handles GetTelemetrySubscriptions.
    ///
    /// # Errors
    /// The client asks again within its interval, although its subscription is unchanged.
    pub fn subscribe(
        &mut self,
        now_ms: u64,
        client: &Client<'_>,
        assignment: &Assignment,
    ) -> Result<(), ErrorCode> {
        let instance = self.instance(now_ms, client, assignment);
        if now_ms < instance.next_subscribe_ms {
            return Err(ErrorCode::ThrottlingQuotaExceeded);
        }

        // The first push may be early, because clients add jitter to it.
        instance.next_push_ms = now_ms;
        instance.next_subscribe_ms = now_ms + u64::from(assignment.interval_ms);
        Ok(())
    }

    /// Decides whether a push is decoded. The client may have subscribed at another broker.
    ///
    /// # Errors
    /// The error code of the response.
    pub fn admit(
        &mut self,
        now_ms: u64,
        client: &Client<'_>,
        assignment: &Assignment,
        header: PushHeader,
    ) -> Result<(), ErrorCode> {
        if [Uuid::ZERO, Uuid::ONE].contains(&client.instance_id) {
            return Err(ErrorCode::InvalidRequest);
        }

        let instance = self.instance(now_ms, client, assignment);
        if instance.has_terminated {
            return Err(ErrorCode::InvalidRequest);
        }
        if header.is_terminating {
            instance.has_terminated = true;
            instance.retention_ms = MIN_RETENTION_MS;
        } else if now_ms < instance.next_push_ms {
            return Err(ErrorCode::ThrottlingQuotaExceeded);
        }
        if header.subscription_id != assignment.subscription_id {
            instance.next_subscribe_ms = now_ms;
            return Err(ErrorCode::UnknownSubscriptionId);
        }

        // A tenth of the interval allows for the difference between the two clocks.
        instance.next_push_ms = now_ms + u64::from(assignment.interval_ms) * 9 / 10;
        instance.next_subscribe_ms = instance.next_push_ms;
        Ok(())
    }

    /// Replaces a client's values with those of an admitted push.
    pub fn store(&mut self, now_ms: u64, client: &Client<'_>, push: Push) {
        let Some(instance) = self.instances.get_mut(&key(client)) else { return };
        // A closing client may have unregistered its metrics before its last push.
        if instance.has_terminated && push.points.is_empty() {
            return;
        }
        self.free_series += instance.series();

        let previous = instance.report.take();
        let room = self.free_series.min(MAX_SERIES_PER_CLIENT);
        let mut values = BTreeMap::new();
        for (series, point) in push.points.into_iter().take(room) {
            let base =
                previous.as_ref().filter(|_| point.is_delta).and_then(|it| it.values.get(&series));
            values.insert(series, base.unwrap_or(&0.0) + point.value);
        }
        self.free_series -= values.len();
        self.dropped_points += (push.received - values.len()) as u64;

        let instance_id = client.instance_id;
        let identity =
            [shortened(client.client_id), instance_id.to_string(), client.user.to_owned()];
        let mut attributes = vec![
            ("client_software_name", shortened(client.software_name)),
            ("client_software_version", shortened(client.software_version)),
            ("client_source_address", shortened(client.address)),
        ];
        attributes.extend(push.attributes.iter().map(|(key, value)| (*key, shortened(value))));

        instance.report = Some(Arc::new(ClientReport {
            instance_id,
            identity: IDENTITY_LABELS.into_iter().zip(identity).collect(),
            attributes,
            values,
            pushed_ms: now_ms,
        }));
    }

    /// The last push of each current client.
    pub fn reports(&mut self, now_ms: u64) -> Vec<Arc<ClientReport>> {
        self.expire(now_ms);
        self.instances.values().filter_map(|instance| instance.report.clone()).collect()
    }

    /// The number of data points that were invalid or beyond a limit.
    #[must_use]
    pub fn dropped_points(&self) -> u64 {
        self.dropped_points
    }

    fn instance(
        &mut self,
        now_ms: u64,
        client: &Client<'_>,
        assignment: &Assignment,
    ) -> &mut Instance {
        self.expire(now_ms);
        let key = key(client);
        if self.instances.len() >= MAX_CLIENTS && !self.instances.contains_key(&key) {
            self.evict();
        }

        let instance = self.instances.entry(key).or_default();
        if instance.subscription_id != assignment.subscription_id {
            instance.subscription_id = assignment.subscription_id;
            instance.next_subscribe_ms = now_ms;
            instance.next_push_ms = now_ms;
        }
        instance.seen_ms = now_ms;
        instance.retention_ms = MIN_RETENTION_MS.max(3 * u64::from(assignment.interval_ms));

        // A client without a subscription keeps asking for one, but its values are stale.
        if assignment.prefixes.is_empty() {
            self.free_series += instance.series();
            instance.report = None;
        }
        instance
    }

    fn evict(&mut self) {
        let oldest = self.instances.iter().min_by_key(|(_, instance)| instance.seen_ms);
        let key = oldest.map(|(key, _)| key.clone());

        if let Some(instance) = key.and_then(|key| self.instances.remove(&key)) {
            self.free_series += instance.series();
            self.dropped_points += instance.series() as u64;
        }
    }

    fn expire(&mut self, now_ms: u64) {
        if now_ms < self.next_expiry_check_ms {
            return;
        }
        self.next_expiry_check_ms = now_ms + EXPIRY_CHECK_INTERVAL_MS;

        self.instances.retain(|_, instance| {
            let is_over = |since_ms: u64| now_ms >= since_ms + instance.retention_ms;
            let is_gone = is_over(instance.seen_ms);

            // The values of a client whose pushes are rejected expire too.
            if is_gone || instance.report.as_ref().is_some_and(|it| is_over(it.pushed_ms)) {
                self.free_series += instance.series();
                instance.report = None;
            }
            !is_gone
        });
    }
}

fn key(client: &Client<'_>) -> Key {
    (client.instance_id, client.user.to_owned())
}

fn shortened(text: &str) -> String {
    text[..text.floor_char_boundary(MAX_ATTRIBUTE_BYTES)].to_owned()
}
