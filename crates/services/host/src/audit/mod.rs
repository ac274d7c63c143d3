//! Records audit events for the HTTP services, such as Connect and the Schema Registry.
//!
//! The host records authentications, every 403, and every request whose method can change
//! something, unless its service has [exempted](crate::Context::exempt_from_audit) it or its
//! response has another [`Effect`]. It records no body, query or error message, because these can
//! have secrets, and no record's key.

mod writer;

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};
use std::net::IpAddr;
use std::sync::{Arc, Mutex};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use axum::http::{Method, StatusCode, header};
use axum::response::Response;
use headwater_audit::Buffer;
pub use headwater_audit::{Category, Event, Outcome, TOPIC};
use headwater_runtime::metrics::text::{Kind, Text};
use headwater_runtime::sync::lock;
use percent_encoding::percent_decode_str;
use tokio::sync::Notify;

use crate::settings::Settings;

/// A predicate that exempts a request from auditing because it is not an administrative change. It
/// takes the HTTP method and the path without the service's prefix.
pub type Exemption = fn(&Method, &str) -> bool;

/// A response extension with which a handler says what its request did, where the method and the
/// path do not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The request changed nothing, so it is not recorded.
    Nothing,
    /// A change, with the event's detail.
    Change(&'static str),
    /// The response has stored passwords.
    Disclosure,
}

/// A response extension with the settings that a request has changed, as the event's detail. It must
/// have no value that can be a secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangedSettings(pub Vec<String>);

const MAX_KNOWN_USERS: usize = 10_000;

pub(crate) struct AuditLog {
    instance: String,
    started: Instant,
    buffer: Mutex<Buffer>,
    recorded: Notify,
    /// The rules that exempt requests from auditing, by service name.
    exemptions: Mutex<HashMap<&'static str, Exemption>>,
    /// The users that have authenticated in this process.
    known_users: Mutex<HashSet<String>>,
}

impl AuditLog {
    pub(crate) fn new(settings: &Settings, instance: String) -> Option<Arc<Self>> {
        settings.boolean("audit.enable").then(|| {
            Arc::new(Self {
                instance,
                started: Instant::now(),
                buffer: Mutex::new(Buffer::new(
                    settings.integer("audit.max.events.per.second").unsigned_abs(),
                )),
                recorded: Notify::new(),
                exemptions: Mutex::default(),
                known_users: Mutex::default(),
            })
        })
    }

    pub(crate) fn exempt(&self, service: &'static str, exemption: Exemption) {
        lock(&self.exemptions).insert(service, exemption);
    }

    /// Remembers the user of a successful authentication, and returns whether `user` has ever
    /// authenticated. An unknown name must not be logged, because it may be a mistyped password.
    fn note_authentication(&self, user: &str, outcome: Outcome) -> bool {
        let mut known = lock(&self.known_users);
        if outcome != Outcome::Success {
            return known.contains(user);
        }
        if known.len() < MAX_KNOWN_USERS {
            known.insert(user.to_owned());
        }
        true
    }

    fn now_ms(&self) -> u64 {
        self.started.elapsed().as_millis() as u64
    }

    fn write_metrics(&self, text: &mut Text) {
        let totals = lock(&self.buffer).totals();
        let help = "Audit events that exceeded a limit and were only counted.";
        text.single(
            "headwater_services_audit_omitted_events_total",
            Kind::Counter,
            help,
            totals.omitted,
        );
        let help = "Audit events that are not written yet.";
        text.single("headwater_services_audit_queued_events", Kind::Gauge, help, totals.queued);
    }
}

/// An HTTP request extension that records audit events with the request's service name and client
/// address. Recording never blocks.
#[derive(Clone, Default)]
pub struct Auditor(Option<(Arc<AuditLog>, &'static str, IpAddr)>);

impl Auditor {
    pub(crate) fn new(log: Option<&Arc<AuditLog>>, service: &'static str, client: IpAddr) -> Self {
        Self(log.map(|log| (Arc::clone(log), service, client)))
    }

    /// Records an audit event. `user` is the principal's name without `User:`.
    pub fn record(&self, user: Option<&str>, event: Event) {
        let Some((log, service, client)) = &self.0 else { return };
        let user = user.filter(|user| {
            event.category != Category::Authentication
                || log.note_authentication(user, event.outcome)
        });
        let principal = user.map(|user| format!("User:{user}")).unwrap_or_default();
        let mut event = event.principal(principal).client(client.to_string());
        event.time =
            SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as i64;
        event.source = (*service).to_owned();
        event.instance.clone_from(&log.instance);
        lock(&log.buffer).push(log.now_ms(), event);
        log.recorded.notify_one();
    }
}

/// Builds the audit event for an administrative action, deriving its outcome from the HTTP status.
#[must_use]
pub fn change(action: &str, status: StatusCode) -> Event {
    let event = match status.as_u16() {
        ..400 => return Event::new(Category::Change, Outcome::Success, action),
        403 => Event::new(Category::Change, Outcome::Denied, action),
        400..500 => Event::new(Category::Change, Outcome::Failure, action),
        _ => Event::new(Category::Change, Outcome::Unknown, action),
    };
    event.error(status.to_string())
}

/// A guard for an authenticated HTTP request in progress. The audit event is recorded on drop, so
/// timeouts and panics are audited too.
pub(crate) struct AuditedRequest {
    auditor: Auditor,
    user: String,
    method: Method,
    path: String,
    is_change: bool,
    status: StatusCode,
    effect: Option<Effect>,
    detail: String,
}

impl AuditedRequest {
    pub(crate) fn begin(request: &axum::extract::Request, user: &str) -> Option<Self> {
        let auditor = request.extensions().get::<Auditor>()?;
        let (log, service, _) = auditor.0.as_ref()?;
        let method = request.method();
        let path = request.uri().path();
        let is_exempt =
            || lock(&log.exemptions).get(service).is_some_and(|is_exempt| is_exempt(method, path));
        Some(Self {
            auditor: auditor.clone(),
            user: user.to_owned(),
            method: method.clone(),
            path: decoded(&without_key(path)),
            is_change: !method.is_safe() && !is_exempt(),
            status: StatusCode::INTERNAL_SERVER_ERROR,
            effect: None,
            detail: String::new(),
        })
    }

    pub(crate) fn complete(mut self, response: &Response) {
        self.status = response.status();
        self.effect = response.extensions().get().copied();
        if let Some(Effect::Change(detail)) = self.effect {
            detail.clone_into(&mut self.detail);
        }
        if let Some(ChangedSettings(settings)) = response.extensions().get() {
            self.detail = settings.join(", ");
        }

        let location =
            response.headers().get(header::LOCATION).filter(|_| self.status == StatusCode::CREATED);
        if let Some(name) = location.and_then(|url| url.to_str().ok()?.rsplit('/').next()) {
            self.detail = format!("created {}", decoded(name));
        }
    }
}

/// A request's path for any log. The key in `…/topics/NAME/keys/KEY` can be personal data, which no
/// erasure would remove there. Such a path can reach any service by mistake.
pub(crate) fn without_key(path: &str) -> Cow<'_, str> {
    let segments = Vec::from_iter(path.split('/'));
    match segments.windows(4).position(|it| matches!(it, ["topics", _, "keys", _])) {
        Some(start) => format!("{}/[hidden]", segments[..start + 3].join("/")).into(),
        None => path.into(),
    }
}

fn decoded(path: &str) -> String {
    percent_decode_str(path).decode_utf8_lossy().into_owned()
}

impl Drop for AuditedRequest {
    fn drop(&mut self) {
        let event = match self.status {
            _ if self.effect == Some(Effect::Nothing) => return,
            _ if self.effect == Some(Effect::Disclosure) => {
                Event::new(Category::Disclosure, Outcome::Success, self.method.as_str())
            }
            status if self.is_change => change(self.method.as_str(), status),
            StatusCode::FORBIDDEN => {
                Event::new(Category::Denial, Outcome::Denied, self.method.as_str())
            }
            _ => return,
        };
        self.auditor.record(Some(&self.user), event.resource(&self.path).detail(&self.detail));
    }
}
