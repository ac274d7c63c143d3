//! The console's routes for signing in, and for listing the resource names that its command palette
//! searches.

use std::sync::Arc;

use axum::extract::{Query, State};
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_host::audit::{Auditor, Category, Event, Outcome};
use headwater_host::{Caller, SignOn, SignOnResponse};

use super::DONE;
use crate::api::{ApiError, Names, Session, SessionDetails, SignIn, SignOnQuery};
use crate::console::{Call, Console};
use crate::error::Result;
use crate::lag;

/// HTTP's Basic authentication ends the name at the first colon.
pub(super) const COLON_IN_NAME: &str =
    "A user with a colon in the name cannot sign in to the console or the other HTTP services.";

fn describe(
    console: &Console,
    caller: Option<&Caller>,
    sign_on_failure: Option<String>,
) -> Json<SessionDetails> {
    let session = Session {
        sign_in_required: console.context.authenticates(),
        user: caller
            .filter(|caller| caller.is_authenticated())
            .map(|caller| caller.name().to_owned()),
        read_only: console.is_read_only(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
    };
    Json(SessionDetails {
        session,
        groups: caller.map(|caller| caller.groups().to_vec()).unwrap_or_default(),
        sign_on_url: console.context.sign_on().map(|sign_on| sign_on.url()),
        sign_on_failure,
    })
}

pub(super) async fn current(
    State(console): State<Arc<Console>>,
    caller: Option<Extension<Caller>>,
    headers: HeaderMap,
) -> impl IntoResponse {
    let (failure, cookie) =
        console.context.sign_on().and_then(|it| it.take_failure(&headers)).unzip();
    (
        cookie.map(|cookie| [(header::SET_COOKIE, cookie)]),
        describe(&console, caller.as_deref(), failure),
    )
}

fn sign_on(console: &Console) -> Result<SignOn<'_>> {
    console.context.sign_on().ok_or_else(|| {
        ApiError::not_found(
            "Single sign-on is not configured (headwater.services.oidc.issuer.url).",
        )
    })
}

pub(super) async fn begin_sign_on(
    State(console): State<Arc<Console>>,
    Query(query): Query<SignOnQuery>,
    headers: HeaderMap,
) -> Result<Response> {
    Ok(sign_on(&console)?.begin(&headers, &query.page).await)
}

pub(super) async fn complete_sign_on(
    State(console): State<Arc<Console>>,
    Extension(auditor): Extension<Auditor>,
    Query(response): Query<SignOnResponse>,
    headers: HeaderMap,
) -> Result<Response> {
    Ok(sign_on(&console)?.complete(&headers, &response, &auditor).await)
}

pub(super) async fn sign_in(
    State(console): State<Arc<Console>>,
    Extension(auditor): Extension<Auditor>,
    Json(request): Json<SignIn>,
) -> Result<impl IntoResponse> {
    let authorization = match &request {
        SignIn { token: Some(token), .. } if !token.trim().is_empty() => {
            format!("Bearer {}", token.trim())
        }
        SignIn { user: Some(user), .. } if user.contains(':') => {
            return Err(ApiError::invalid(COLON_IN_NAME));
        }
        SignIn { user: Some(user), password: Some(password), .. } => {
            format!("Basic {}", BASE64_STANDARD.encode(format!("{user}:{password}")))
        }
        _ => return Err(ApiError::invalid("Enter a user name and a password, or a token.")),
    };
    let authorization = HeaderValue::try_from(authorization)
        .map_err(|_| ApiError::invalid("A token has no line breaks."))?;
    let event = |outcome| Event::new(Category::Authentication, outcome, "SignIn");
    let (caller, cookie) = console.context.sign_in(authorization).await.inspect_err(|error| {
        auditor.record(request.user.as_deref(), event(Outcome::Failure).detail(&error.message));
    })?;
    auditor.record(Some(caller.name()), event(Outcome::Success));
    Ok(([(header::SET_COOKIE, cookie)], describe(&console, Some(&caller), None)))
}

pub(super) async fn sign_out(
    State(console): State<Arc<Console>>,
    caller: Option<Extension<Caller>>,
    headers: HeaderMap,
) -> impl IntoResponse {
    if let Some(caller) = caller {
        caller.audit(Event::new(Category::Authentication, Outcome::Success, "SignOut"));
    }
    (DONE, [(header::SET_COOKIE, console.context.sign_out(&headers))])
}

pub(super) async fn names(call: Call) -> Result<Json<Names>> {
    let (metadata, groups) = tokio::try_join!(call.kafka.metadata(None), lag::list(&call.kafka))?;
    let mut brokers: Vec<_> = metadata.brokers.iter().map(|it| it.node_id).collect();
    brokers.sort_unstable();
    let topics = metadata.topics.into_iter().filter_map(|topic| topic.name).collect();
    Ok(Json(Names { topics, groups: groups.into_iter().map(|it| it.group_id).collect(), brokers }))
}
