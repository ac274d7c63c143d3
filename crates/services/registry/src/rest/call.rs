//! The request context of the Schema Registry's REST handlers: parameters, body and authenticated
//! user, with helpers to read and write the registry and to respond.

use std::sync::Arc;

use axum::body::{Body, Bytes, to_bytes};
use axum::extract::{FromRequest, FromRequestParts, Path, Query};
use axum::http::{Request, StatusCode, header};
use axum::response::{IntoResponse, Response};
use headwater_host::Caller;
use headwater_host::audit::Effect;
use headwater_subjects::{Context, Decision, Deleted, Error, Registry, Subject, VersionSelector};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{RESPONSE_TYPES, Reply};
use crate::failure::Failure;
use crate::instance::{Instance, WriteOutcome};

type Pairs = Vec<(String, String)>;

pub(super) struct Call {
    pub instance: Arc<Instance>,
    pub caller: Caller,
    /// The schema context that the request path's prefix names.
    pub context: Context,
    path: Pairs,
    query: Pairs,
    media_type: &'static str,
    request: Request<Bytes>,
}

impl FromRequest<Arc<Instance>> for Call {
    type Rejection = Failure;

    async fn from_request(
        request: Request<Body>,
        instance: &Arc<Instance>,
    ) -> Result<Self, Failure> {
        let invalid = |message: String| Failure::http(StatusCode::BAD_REQUEST, message);
        let (mut parts, body) = request.into_parts();
        let accept = parts
            .headers
            .get(header::ACCEPT)
            .and_then(|value| value.to_str().ok())
            .unwrap_or_default();
        let media_type = negotiate(accept).ok_or_else(|| {
            Failure::http(
                StatusCode::NOT_ACCEPTABLE,
                format!("The registry responds with {}.", RESPONSE_TYPES.join(", ")),
            )
        })?;

        let caller = Caller::from_request_parts(&mut parts, &()).await?;
        let Path(path) = Path::<Pairs>::from_request_parts(&mut parts, &())
            .await
            .map_err(|error| invalid(error.body_text()))?;
        let Query(query) =
            Query::<Pairs>::try_from_uri(&parts.uri).map_err(|error| invalid(error.body_text()))?;

        // No size limit is needed here, because the service host has already read the body within
        // its own limits.
        let body = to_bytes(body, usize::MAX).await.map_err(|error| invalid(error.to_string()))?;
        let context = find(&path, "context").map_or_else(Context::default, Context::new);
        Ok(Self {
            instance: Arc::clone(instance),
            caller,
            context,
            path,
            query,
            media_type,
            request: Request::from_parts(parts, body),
        })
    }
}

fn find<'a>(pairs: &'a Pairs, name: &str) -> Option<&'a str> {
    pairs.iter().find(|pair| pair.0 == name).map(|pair| pair.1.as_str())
}

/// Chooses the response media type from the `Accept` header. Ties in quality are broken by the
/// registry's order of preference.
fn negotiate(accept: &str) -> Option<&'static str> {
    let quality = |media_type: &str| {
        let ranges = accept.split(',').filter_map(|range| {
            let mut parts = range.split(';').map(str::trim);
            let name = parts.next()?;
            let matches = matches!(name, "" | "*" | "*/*" | "application/*")
                || name.eq_ignore_ascii_case(media_type);
            matches.then(|| {
                parts.find_map(|part| part.strip_prefix("q=")?.parse().ok()).unwrap_or(1.0)
            })
        });
        ranges.fold(0.0, f32::max)
    };
    let rated =
        RESPONSE_TYPES.into_iter().rev().map(|media_type| (media_type, quality(media_type)));
    rated
        .filter(|(_, quality)| *quality > 0.0)
        .max_by(|one, other| one.1.total_cmp(&other.1))
        .map(|(media_type, _)| media_type)
}

/// Access to the request's path and query parameters.
impl Call {
    pub(super) fn path(&self, name: &str) -> Option<&str> {
        find(&self.path, name)
    }

    pub(super) fn query(&self, name: &str) -> Option<&str> {
        find(&self.query, name)
    }

    pub(super) fn query_all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.query.iter().filter(move |pair| pair.0 == name).map(|pair| pair.1.as_str())
    }

    /// Reads a boolean query parameter, ignoring case because Python clients send `True` and
    /// `False`.
    pub(super) fn flag(&self, name: &str) -> bool {
        self.query(name).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    pub(super) fn deleted(&self) -> Deleted {
        match (self.flag("deletedOnly"), self.flag("deleted")) {
            (true, _) => Deleted::Only,
            (false, true) => Deleted::Include,
            (false, false) => Deleted::Exclude,
        }
    }

    /// The subject in the request path, or the request's schema context if the path has no subject.
    pub(super) fn scope(&self) -> Subject {
        self.context.subject(self.path("subject").unwrap_or_default())
    }

    pub(super) fn version(&self) -> Result<VersionSelector, Error> {
        self.path("version").unwrap_or("latest").parse()
    }

    /// The part of a listing that `offset` and `limit` select.
    pub(super) fn page<T>(&self, items: impl IntoIterator<Item = T>) -> Vec<T> {
        let number = |name| {
            self.query(name)
                .and_then(|text| text.parse::<usize>().ok())
                .filter(|number| *number > 0)
        };
        items
            .into_iter()
            .skip(number("offset").unwrap_or(0))
            .take(number("limit").unwrap_or(usize::MAX))
            .collect()
    }

    pub(super) fn body<T: DeserializeOwned>(&self) -> Result<T, Failure> {
        let bytes = self.request.body();
        let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes).trim_ascii();
        let invalid = |error| {
            let message = format!(
                "The request body is invalid: {error}. A schema is sent as a string: {{\"schema\": \
                 \"…\"}}."
            );
            Failure::http(StatusCode::BAD_REQUEST, message)
        };
        let body =
            if bytes.is_empty() { None } else { serde_json::from_slice(bytes).map_err(invalid)? };
        body.ok_or_else(|| {
            Failure::http(StatusCode::UNPROCESSABLE_ENTITY, "The request needs a JSON body.")
        })
    }
}

impl Call {
    /// The registry's state, refreshed to include every write that any instance acknowledged before
    /// this request.
    pub(super) async fn latest(&self) -> Result<Arc<Registry>, Failure> {
        Ok(self.instance.store().await?.refreshed().await)
    }

    /// Looks up immutable registry data, such as a schema id, in the local state. Only if `query`
    /// finds nothing is the state refreshed from the broker and queried again.
    pub(super) async fn find<T>(
        &self,
        query: impl Fn(&Registry) -> Result<T, Error>,
    ) -> Result<(Arc<Registry>, T), Failure> {
        let state = self.instance.store().await?.snapshot();
        match query(&state).map_err(Failure::from) {
            Err(failure) if failure.is_not_found() => {
                let store = self.instance.store().await?;
                let is_current = store.refresh().await;
                let state = store.snapshot();

                match query(&state) {
                    // A consumer would take 404 for a bad record, whereas it retries this error.
                    Err(_) if !is_current => Err(Failure::timeout(
                        "This instance does not know the schema, and cannot read the schemas topic \
                         to its end.",
                    )),
                    found => Ok((state, found?)),
                }
            }
            found => Ok((state, found?)),
        }
    }

    /// Executes a registry write on this instance, or forwards it to the leader. `respond` builds
    /// the response only for a local write; the leader's response is returned unchanged.
    pub(super) async fn write<T: Send + 'static>(
        &self,
        state: Arc<Registry>,
        decide: impl Fn(&Registry) -> Result<Decision<T>, Error> + Send + Sync + 'static,
        respond: impl AsyncFnOnce(T) -> Reply,
    ) -> Reply {
        match self.instance.write(&self.request, state, decide).await? {
            WriteOutcome::Local(response) => respond(response).await,
            WriteOutcome::Unchanged(response) => {
                with_effect(respond(response).await, Effect::Nothing)
            }
            WriteOutcome::Forwarded(response) => Ok(response.map(Body::from)),
        }
    }

    pub(super) fn json(&self, value: &impl Serialize) -> Reply {
        Ok(self
            .text(serde_json::to_string(value).expect("responses have only strings as map keys")))
    }

    pub(super) fn text(&self, text: String) -> Response {
        ([(header::CONTENT_TYPE, self.media_type)], text).into_response()
    }
}

/// Tells the audit log what a successful request did, unless the reply already does.
pub(super) fn with_effect(reply: Reply, effect: Effect) -> Reply {
    let mut response = reply?;
    response.extensions_mut().get_or_insert(effect);
    Ok(response)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accept_selects_among_the_json_types() {
        let [v1, plain, json] = RESPONSE_TYPES.map(Some);
        let cases = [
            ("", v1),
            ("application/json", json),
            ("application/json, application/vnd.schemaregistry.v1+json", v1),
            (
                "application/vnd.schemaregistry.v1+json; q=0.5, \
                 application/vnd.schemaregistry+json",
                plain,
            ),
            ("text/html, image/gif, *; q=.2, */*; q=.2", v1),
            ("text/html", None),
            ("application/json;q=0", None),
        ];
        for (accept, expected) in cases {
            assert_eq!(negotiate(accept), expected, "{accept}");
        }
    }
}
