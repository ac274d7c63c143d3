//! The Schema Registry's `/compatibility` endpoints, which check a schema against a subject's
//! registered versions.

use headwater_subjects::response::CompatibilityResult;
use headwater_subjects::{ErrorCode, SchemaRequest};

use super::Reply;
use super::call::Call;

pub(super) async fn check(call: Call) -> Reply {
    let request: SchemaRequest = call.body()?;
    let version = call.path("version").map(str::parse).transpose()?;
    let state = call.latest().await?;
    let subject = call.readable_subject(&state).await?;
    call.require_references(&state, &subject, &request.references).await?;
    call.require_compatibility_messages(&state, &subject).await?;

    let (normalize, verbose) = (call.flag("normalize"), call.flag("verbose"));
    let messages = match call
        .instance
        .compute(move || state.check(&subject, version, &request, normalize))
        .await?
    {
        Err(error) if verbose && error.code == ErrorCode::InvalidSchema => vec![error.message],
        outcome => outcome?,
    };
    call.json(&CompatibilityResult {
        is_compatible: messages.is_empty(),
        messages: verbose.then_some(messages),
    })
}
