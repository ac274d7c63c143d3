//! Pairs the changes that a Kafka request asks for with the results in its response.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::ErrorCode;
use headwater_protocol::header::read_response_header;
use headwater_protocol::{ApiKey, Message, Reader, Request};

use crate::{Category, Event, Outcome, requests};

/// The maximum changes listed per request. A change's description can be a hundred times the size
/// of its part of the request.
const MAX_CHANGES: usize = 10_000;

/// One audited change in a request: the affected resource and the details of the change.
pub(crate) struct Change {
    /// The key that matches this requested change to its result in the Kafka response.
    pub key: String,
    pub resource: String,
    pub detail: String,
}

/// The changes that one request asks for, for the audit log. Only the first [`MAX_CHANGES`] are
/// listed; the rest are counted.
#[derive(Default)]
pub(crate) struct ChangeList {
    listed: Vec<Change>,
    omitted: u64,
}

impl Extend<Change> for ChangeList {
    fn extend<I: IntoIterator<Item = Change>>(&mut self, changes: I) {
        for change in changes {
            if self.listed.len() < MAX_CHANGES {
                self.listed.push(change)
            } else {
                self.omitted += 1
            }
        }
    }
}

impl FromIterator<Change> for ChangeList {
    fn from_iter<I: IntoIterator<Item = Change>>(changes: I) -> Self {
        let mut list = Self::default();
        list.extend(changes);
        list
    }
}

/// The error codes of a response.
#[derive(Default)]
pub(crate) struct Results {
    /// The error of the whole request, or 0.
    pub overall: i16,
    /// The response's error code for each audited change in the request, by the change's key.
    by_key: BTreeMap<String, i16>,
    /// The names, taken from the response, of resources that the request identifies only by id.
    pub resources: BTreeMap<String, String>,
    /// The changes that the response lists for the request's filters. They replace the requested
    /// change with the same key.
    pub effects: ChangeList,
}

impl Results {
    /// Records the error code of the change identified by `key`. If there are several, the first
    /// nonzero code is kept.
    pub fn add(&mut self, key: impl ToString, code: i16) {
        if let Some(result @ 0) = self.by_key.get_mut(&key.to_string()) {
            *result = code;
        }
    }
}

/// An administrative request.
pub(crate) trait Audited: Request {
    fn changes(&self) -> ChangeList;

    fn validates_only(&self) -> bool {
        false
    }

    /// Collects the error codes of the response. By default, any error applies to the whole
    /// request.
    fn results(response: Self::Response, results: &mut Results) {
        response.visit_error_codes(&mut |code| {
            if results.overall == 0 {
                results.overall = code;
            }
        });
    }
}

/// The changes that an administrative request asks for, kept for the audit log until its response
/// shows their outcomes.
pub struct Changes {
    api: ApiKey,
    version: i16,
    changes: ChangeList,
    read_results: fn(&[u8], i16, &ChangeList) -> Option<Results>,
}

impl Changes {
    /// Decodes the changes of a request. `None` if it is not administrative, only validates, or is
    /// malformed.
    #[must_use]
    pub fn of_request(api: ApiKey, version: i16, body: &[u8]) -> Option<Self> {
        requests::reader(api)?(version, body)
    }

    pub(crate) fn read<R: Audited>(version: i16, body: &[u8]) -> Option<Self> {
        let request = R::decode_message(&mut Reader::new(body), version)
            .ok()
            .filter(|it| !it.validates_only())?;
        Some(Self {
            api: R::API,
            version,
            changes: request.changes(),
            read_results: read_results::<R>,
        })
    }

    /// Creates one audit event for each change in the request. The outcomes are read from the
    /// complete `response` frame, and are unknown without it.
    pub fn into_events(self, response: Option<&[u8]>) -> impl Iterator<Item = Event> + use<> {
        let mut results =
            response.and_then(|frame| (self.read_results)(frame, self.version, &self.changes));
        let action = self.api.row().name;
        let effects =
            results.as_mut().map(|it| std::mem::take(&mut it.effects)).unwrap_or_default();
        let replaced = BTreeSet::from_iter(effects.listed.iter().map(|it| it.key.clone()));
        let ChangeList { mut listed, omitted } = self.changes;
        listed.retain(|change| !replaced.contains(&change.key));
        listed.extend(effects.listed);

        let omitted = omitted + effects.omitted;
        let rest = (omitted > 0).then(|| Event {
            count: omitted,
            ..Event::new(Category::Change, Outcome::Omitted, action)
                .detail("further changes of the same request")
        });

        let events = listed.into_iter().map(move |Change { key, resource, detail }| {
            let code = results.as_ref().map(|it| {
                ErrorCode::from_code(
                    *it.by_key.get(&key).filter(|code| **code != 0).unwrap_or(&it.overall),
                )
            });
            let outcome = match code {
                None | Some(ErrorCode::RequestTimedOut) => Outcome::Unknown,
                Some(ErrorCode::None) => Outcome::Success,
                Some(code) if code.name().ends_with("AUTHORIZATION_FAILED") => Outcome::Denied,
                Some(_) => Outcome::Failure,
            };

            let resource =
                results.as_ref().and_then(|it| it.resources.get(&key).cloned()).unwrap_or(resource);
            // Record only the error code's name in the audit event, because the error message can
            // quote a sensitive value.
            let error = code.filter(|code| code.is_error()).map_or("", |code| code.name());
            Event::new(Category::Change, outcome, action)
                .resource(resource)
                .detail(detail)
                .error(error)
        });

        events.chain(rest)
    }
}

fn read_results<R: Audited>(frame: &[u8], version: i16, changes: &ChangeList) -> Option<Results> {
    let mut reader = Reader::new(frame.get(size_of::<i32>()..)?);
    read_response_header(&mut reader, R::API, version).ok()?;
    let by_key = changes.listed.iter().map(|change| (change.key.clone(), 0)).collect();
    let mut results = Results { by_key, ..Results::default() };
    R::results(R::Response::decode_message(&mut reader, version).ok()?, &mut results);
    Some(results)
}
