//! Console routes that expose the schema registry's REST API under the console's own URL, and that
//! describe a schema as a table of fields.

use axum::Json;
use axum::body::Bytes;
use axum::extract::{OriginalUri, Path, Query};
use axum::http::{Method, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use headwater_base::AclOperation;
use headwater_schema::{OutlineField, SchemaId};
use headwater_serdes::Version;

use crate::api::{
    ApiError, ErrorKind, SchemaField, SchemaOutline, SchemaQuery, SubjectVersion, TopicSchemas,
};
use crate::console::Call;
use crate::error::Result;

pub(super) async fn forward(
    call: Call,
    method: Method,
    OriginalUri(uri): OriginalUri,
    body: Bytes,
) -> Result<Response> {
    let whole = uri.path_and_query().map_or("", |it| it.as_str());
    let path_and_query = whole.strip_prefix("/api/registry").unwrap_or(whole);
    super::refuse_dot_segments(uri.path(), "the registry")?;
    if !(method == Method::GET
        || method == Method::POST && path_and_query.starts_with("/compatibility/"))
    {
        call.console.require_writable()?;
        if call.console.registries.shares_credentials() {
            call.caller.require(AclOperation::Alter, headwater_host::Resource::Cluster).await?;
        }
    }
    let response = call.registry()?.send(method, path_and_query, body).await?;
    // Map 401 to 403, because the front end treats a 401 as the expiry of its console session.
    let status = if response.status() == StatusCode::UNAUTHORIZED {
        StatusCode::FORBIDDEN
    } else {
        response.status()
    };
    Ok((status, [(header::CONTENT_TYPE, "application/json")], response.into_body()).into_response())
}

async fn outline_of(call: &Call, subject: &str, id: i32) -> Result<SchemaOutline> {
    let schema = call.registry()?.client.schema_in(subject, SchemaId::Id(id)).await?;
    let schema_type = schema.format().as_str().to_owned();
    let name = schema.codec()?.record_name().map(str::to_owned);
    let outline = tokio::task::spawn_blocking(move || schema.parsed().outline()).await?;
    let outline = outline.map_err(|error| ApiError::invalid(error.to_string()))?;
    let field = |OutlineField { path, type_name, logical_type, default, doc }| SchemaField {
        path,
        field_type: type_name,
        logical_type,
        default,
        doc,
    };
    Ok(SchemaOutline {
        id,
        schema_type,
        name,
        fields: outline.fields.into_iter().map(field).collect(),
        example: outline.example,
    })
}

pub(super) async fn outline(
    call: Call,
    Path(id): Path<i32>,
    Query(query): Query<SchemaQuery>,
) -> Result<Json<SchemaOutline>> {
    outline_of(&call, &query.subject.unwrap_or_default(), id).await.map(Json)
}

async fn latest(call: &Call, subject: String) -> Result<Option<SubjectVersion>> {
    let found = async {
        Ok::<_, ApiError>(call.registry()?.client.version(&subject, Version::Latest).await?)
    };
    match found.await {
        Ok(it) => Ok(Some(SubjectVersion {
            outline: outline_of(call, &it.subject, it.registration.id).await?,
            subject: it.subject,
            version: it.version,
        })),
        Err(error) if matches!(error.kind, ErrorKind::NotFound | ErrorKind::Unsupported) => {
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

pub(super) async fn of_topic(call: Call, Path(topic): Path<String>) -> Result<Json<TopicSchemas>> {
    let (key, value) = tokio::try_join!(
        latest(&call, format!("{topic}-key")),
        latest(&call, format!("{topic}-value"))
    )?;
    Ok(Json(TopicSchemas { key, value }))
}
