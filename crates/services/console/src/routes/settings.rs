//! The settings of topics and brokers.

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use headwater_base::config::copy_state::is_copy_setting;
use headwater_base::config::{Definition, Kind, topic};
use headwater_base::{AclOperation, Resource};
use headwater_client::Admin;
use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_client::messages::describe_configs_response::DescribeConfigsResourceResult;

use super::DONE;
use super::sql::require_no_owner;
use crate::api::{ApiError, Setting, SettingChanges};
use crate::console::Call;
use crate::error::Result;
use crate::kafka::only;

/// A topic setting that Headwater's brokers always list, and that Apache Kafka lacks.
pub(super) const HEADWATER_ONLY: &str = "headwater.acks.all";

/// The names of the config sources, indexed by their codes in DescribeConfigs.
const SOURCES: [&str; 9] = [
    "UNKNOWN",
    "DYNAMIC_TOPIC_CONFIG",
    "DYNAMIC_BROKER_CONFIG",
    "DYNAMIC_DEFAULT_BROKER_CONFIG",
    "STATIC_BROKER_CONFIG",
    "DEFAULT_CONFIG",
    "DYNAMIC_BROKER_LOGGER_CONFIG",
    "DYNAMIC_CLIENT_METRICS_CONFIG",
    "DYNAMIC_GROUP_CONFIG",
];
const TYPES: [&str; 10] =
    ["UNKNOWN", "BOOLEAN", "STRING", "INT", "SHORT", "LONG", "DOUBLE", "LIST", "CLASS", "PASSWORD"];

pub(super) async fn of_topic(call: Call, Path(name): Path<String>) -> Result<Json<Vec<Setting>>> {
    let mut settings = describe(&call, ConfigResource::new(ResourceType::Topic, &name)).await?;

    if settings.iter().any(|it| it.name == HEADWATER_ONLY) {
        let is_unlisted = |row: &&Definition| settings.iter().all(|it| it.name != row.name);
        let extensions =
            topic::definitions().filter(|it| it.extension && !is_copy_setting(it.name));
        let unlisted = Vec::from_iter(extensions.filter(is_unlisted).map(unset));
        settings.extend(unlisted);
        settings.sort_by(|a, b| a.name.cmp(&b.name));
    }
    Ok(Json(settings))
}

/// An extension that a broker lists only once it is set, because Kafka's tools do not know it.
fn unset(row: &Definition) -> Setting {
    let value = Some(row.default_value().to_string());
    Setting {
        name: row.name.to_owned(),
        default: value.clone(),
        value,
        source: "DEFAULT_CONFIG".to_owned(),
        value_type: if row.kind == Kind::Boolean { "BOOLEAN" } else { "STRING" }.to_owned(),
        doc: Some(row.documentation.to_owned()),
        overridden: false,
        read_only: false,
        sensitive: false,
    }
}

pub(super) async fn of_broker(call: Call, Path(id): Path<i32>) -> Result<Json<Vec<Setting>>> {
    describe(&call, broker(&call, id).await?).await.map(Json)
}

pub(super) async fn change_topic(
    call: Call,
    Path(name): Path<String>,
    Json(changes): Json<SettingChanges>,
) -> Result<StatusCode> {
    let policy = changes.changes.get("cleanup.policy");
    if policy.is_some_and(|policy| policy.as_deref() != Some("compact")) {
        require_no_owner(&call, &name).await?;
    }

    change(&call, ConfigResource::new(ResourceType::Topic, &name), changes).await
}

pub(super) async fn change_broker(
    call: Call,
    Path(id): Path<i32>,
    Json(changes): Json<SettingChanges>,
) -> Result<StatusCode> {
    change(&call, broker(&call, id).await?, changes).await
}

/// The config resource of a broker, which must be running because the admin client would otherwise
/// wait for it.
async fn broker(call: &Call, id: i32) -> Result<ConfigResource> {
    let is_running =
        call.kafka.metadata(Some(Vec::new())).await?.brokers.iter().any(|it| it.node_id == id);
    let absent = || ApiError::not_found(format!("No broker {id} is running."));
    is_running
        .then(|| ConfigResource::new(ResourceType::Broker, &id.to_string()))
        .ok_or_else(absent)
}

fn acl_resource(resource: &ConfigResource) -> Resource<'_> {
    if resource.kind == ResourceType::Topic {
        Resource::Topic(&resource.name)
    } else {
        Resource::Cluster
    }
}

pub(super) async fn describe(call: &Call, resource: ConfigResource) -> Result<Vec<Setting>> {
    let asked = vec![(resource.clone(), None)];
    let work = async move |admin: &Admin| only(admin.describe_configs(asked, true, true).await);
    let entries =
        call.kafka.run_as((AclOperation::DescribeConfigs, acl_resource(&resource)), work).await?;
    let own_source = if resource.kind == ResourceType::Topic { 1 } else { 2 };
    let mut settings: Vec<_> =
        entries.into_iter().map(|entry| setting(entry, own_source)).collect();
    settings.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(settings)
}

fn setting(entry: DescribeConfigsResourceResult, own_source: i8) -> Setting {
    let name =
        |names: &[&str], code: i8| (*names.get(code as usize).unwrap_or(&names[0])).to_owned();
    let overridden = entry.config_source == own_source;
    // Do not take the fallback value from a synonym with another unit, such as
    // `log.retention.hours`.
    let unit = |name: &str| name.rsplit('.').next().map(str::to_owned);
    let fallback = entry
        .synonyms
        .iter()
        .find(|it| it.source != own_source)
        .filter(|it| unit(&it.name) == unit(&entry.name));
    Setting {
        default: if overridden {
            fallback.and_then(|it| it.value.clone())
        } else {
            entry.value.clone()
        },
        source: name(&SOURCES, entry.config_source),
        value_type: name(&TYPES, entry.config_type),
        doc: entry.documentation.as_deref().map(without_tags).filter(|doc| !doc.is_empty()),
        name: entry.name,
        value: entry.value,
        overridden,
        read_only: entry.read_only,
        sensitive: entry.is_sensitive,
    }
}

/// Strips the HTML tags from one of Apache Kafka's setting descriptions.
fn without_tags(html: &str) -> String {
    let mut text = String::new();
    let mut rest = html;
    while let Some((before, after)) = rest.split_once('<') {
        text.push_str(before);
        let tag = after
            .split_once('>')
            .filter(|_| after.starts_with(|c: char| c == '/' || c.is_ascii_alphabetic()));
        text.push_str(tag.map_or("<", |(name, _)| {
            if matches!(name, "p" | "br" | "br/" | "li") { " " } else { "" }
        }));
        rest = tag.map_or(after, |(_, after)| after);
    }
    (text + rest).replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&").trim().to_owned()
}

async fn change(
    call: &Call,
    resource: ConfigResource,
    request: SettingChanges,
) -> Result<StatusCode> {
    let alteration = |(name, value): (String, Option<String>)| {
        let operation = if value.is_some() { AlterOperation::Set } else { AlterOperation::Delete };
        AlterConfig { name, operation, value }
    };
    let changes = vec![(resource.clone(), request.changes.into_iter().map(alteration).collect())];
    let work = async move |admin: &Admin| {
        only(admin.incremental_alter_configs(changes, request.validate_only).await)
    };
    call.kafka
        .run_as((AclOperation::AlterConfigs, acl_resource(&resource)), work)
        .await
        .map(|()| DONE)
}

#[cfg(test)]
mod tests {
    #[test]
    fn tags_are_removed_and_comparisons_stay() {
        assert_eq!(
            super::without_tags("Set <code>a</code> if a < b.<p>See <a href=\"#x\">x &gt; 1</a>"),
            "Set a if a < b. See x > 1"
        );
    }
}
