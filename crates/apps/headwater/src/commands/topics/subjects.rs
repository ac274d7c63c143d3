//! Copies the subjects of a topic within one registry. Equal schemas of one context share their id,
//! so the copied records need no change.

use headwater_serdes::{Error, JsonClient};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

use crate::failure::Failure;

/// Records may still use a version that has been deleted softly.
const WITH_DELETED: &str = "?deleted=true";
/// The members of a version that decide its id.
const CONTENT: [&str; 5] = ["schema", "schemaType", "references", "metadata", "ruleSet"];

/// Returns the subjects of the target.
pub async fn copy(
    registry: &JsonClient,
    source: &str,
    target: &str,
) -> Result<Vec<String>, Failure> {
    let all: Vec<String> = get(registry, &["subjects"], WITH_DELETED).await?;
    let mut copied = Vec::new();

    for from in &all {
        let Some(to) = renamed(from, source, target) else { continue };
        let outcome = copy_subject(registry, from, &to, !all.contains(&to)).await;
        outcome
            .map_err(|failure| Failure::about(format!("Cannot copy {from} to {to}"), failure))?;
        copied.push(to);
    }
    Ok(copied)
}

/// The target's name for a subject of the source, by `TopicNameStrategy` or
/// `TopicRecordNameStrategy`; `None` for any other subject.
fn renamed(subject: &str, source: &str, target: &str) -> Option<String> {
    let (context, name) = subject.split_at(subject.rfind(':').map_or(0, |colon| colon + 1));
    let (topic, suffix) = name.rsplit_once('-')?;

    let is_record_name = suffix.contains('.') || suffix.starts_with(char::is_uppercase);
    (topic == source && (matches!(suffix, "key" | "value") || is_record_name))
        .then(|| format!("{context}{target}-{suffix}"))
}

async fn copy_subject(
    registry: &JsonClient,
    from: &str,
    to: &str,
    is_new: bool,
) -> Result<(), Failure> {
    let config: Value = get(registry, &["config", from], "").await?;
    let mut is_relaxed = false;

    // The source's versions may be from a time when it had a laxer compatibility level. A subject
    // that existed before keeps its level.
    let mut outcome = copy_versions(registry, from, to).await;
    if is_new && outcome.as_ref().is_err_and(Error::is_incompatible) {
        set_level(registry, to, "NONE").await?;
        is_relaxed = true;
        outcome = copy_versions(registry, from, to).await;
    }

    match config["compatibilityLevel"].as_str() {
        Some(level) if is_new => set_level(registry, to, level).await?,
        None if is_relaxed => drop(registry.call("DELETE", &["config", to], "", None).await?),
        _ => {}
    }
    Ok(outcome?)
}

async fn copy_versions(registry: &JsonClient, from: &str, to: &str) -> Result<(), Error> {
    let all: Vec<i32> = get(registry, &["subjects", from, "versions"], WITH_DELETED).await?;
    let live: Vec<i32> = get(registry, &["subjects", from, "versions"], "").await?;
    let earlier: Vec<i64> = get(registry, &["subjects", to, "versions"], "").await?;

    for version in all {
        let path = ["subjects", from, "versions", &version.to_string()];
        let mut stored: Map<String, Value> = get(registry, &path, WITH_DELETED).await?;
        let id = stored.remove("id").unwrap_or_default();
        stored.retain(|name, _| CONTENT.contains(&name.as_str()));
        let content = Value::from(stored);

        let added =
            registry.call("POST", &["subjects", to, "versions"], "", Some(&content)).await?;
        if added["id"] != id {
            let problem = format!("version {version} gets the id {} instead of {id}", added["id"]);
            return Err(Error::Schema(problem));
        }

        if !live.contains(&version) {
            let found = registry.call("POST", &["subjects", to], "", Some(&content)).await?;
            if let Some(copy) = found["version"].as_i64().filter(|it| !earlier.contains(it)) {
                registry
                    .call("DELETE", &["subjects", to, "versions", &copy.to_string()], "", None)
                    .await?;
            }
        }
    }
    Ok(())
}

async fn set_level(registry: &JsonClient, subject: &str, level: &str) -> Result<(), Error> {
    let body = json!({ "compatibility": level });
    registry.call("PUT", &["config", subject], "", Some(&body)).await.map(drop)
}

/// Reads a resource. One that the registry does not have is empty.
async fn get<T: DeserializeOwned + Default>(
    registry: &JsonClient,
    path: &[&str],
    query: &str,
) -> Result<T, Error> {
    match registry.call("GET", path, query, None).await {
        Err(Error::Refused { code: 40401..=40409, .. }) => Ok(T::default()),
        outcome => serde_json::from_value(outcome?).map_err(|error| {
            Error::Unavailable(format!("Unexpected response of the registry: {error}"))
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::renamed;

    #[test]
    fn only_the_subjects_of_the_topic_are_renamed() {
        for (subject, expected) in [
            ("a-b-key", Some("c-key")),
            (":.eu:a-b-value", Some(":.eu:c-value")),
            ("a-b-shop.Order", Some("c-shop.Order")),
            ("a-b-old-value", None),
            ("a-b-old", None),
        ] {
            assert_eq!(renamed(subject, "a-b", "c").as_deref(), expected, "{subject}");
        }
    }
}
