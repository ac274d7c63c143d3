//! Refuses a schema id that has passed no compatibility check for its topic. Soft-deleted versions
//! count, as in the broker's validation, because running producers keep their ids.

use std::collections::HashSet;
use std::convert::Infallible;
use std::sync::{Arc, Mutex, PoisonError};

use headwater_serdes::{Part, SchemaId};

use crate::call::Call;
use crate::error::{ErrorKind, Result};

/// The most schema ids that are remembered as valid for one caller.
const MAX_CHECKED_IDS: usize = 1_000;
const STRATEGY: &str = "headwater.schema.subject.name.strategy";

/// A request's use of a schema id.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct IdUse {
    pub topic: String,
    pub subject: String,
    pub id: i32,
}

/// The uses that were accepted for a caller.
#[derive(Clone, Default)]
struct CheckedIds(Arc<Mutex<HashSet<IdUse>>>);

impl IdUse {
    pub(crate) async fn check(self, call: &Call, part: Part) -> Result<()> {
        let Ok(CheckedIds(checked)) =
            call.caller.clients().cached(|| Ok::<_, Infallible>(CheckedIds::default()));
        let checked = || checked.lock().unwrap_or_else(PoisonError::into_inner);
        if checked().contains(&self) {
            return Ok(());
        }

        if !self.is_valid(call, part).await? {
            return Err(ErrorKind::InvalidSchema.with(format!(
                "Schema {} is not a version of the subject {}. Register it there, or send the \
                 schema instead of its id.",
                self.id, self.subject
            )));
        }

        let mut checked = checked();
        if checked.len() >= MAX_CHECKED_IDS {
            checked.clear();
        }
        checked.insert(self);
        Ok(())
    }

    async fn is_valid(&self, call: &Call, part: Part) -> Result<bool> {
        let registry = call.registry()?;
        let schema = registry.schema_in(&self.subject, SchemaId::Id(self.id)).await?;
        let subjects = registry.subjects_of(&self.subject, self.id).await?;
        let is_in =
            |wanted: &str| subjects.iter().any(|it| it == wanted || unqualified(it) == wanted);

        // A v2 request cannot name the subjects `TOPIC-RECORD` and `RECORD`.
        let record_name = schema.codec()?.record_name();
        if is_in(&self.subject)
            || record_name.is_some_and(|name| is_in(&format!("{}-{name}", self.topic)))
        {
            return Ok(true);
        }

        // The subject may be an alias, which only a lookup resolves.
        match registry.lookup_with_deleted(&self.subject, schema.source()).await {
            Ok(version) if version.registration.id == self.id => Ok(true),
            Err(error) if !error.is_not_found() => Err(error.into()),
            _ => Ok(record_name.is_some_and(is_in) && self.uses_record_names(call, part).await?),
        }
    }

    /// Whether the topic has no subject of its own, or validates by the record-name strategy.
    async fn uses_record_names(&self, call: &Call, part: Part) -> Result<bool> {
        match call.registry()?.versions(&self.subject).await {
            Err(error) if error.is_not_found() => return Ok(true),
            versions => versions?,
        };

        // A producer need not have DESCRIBE_CONFIGS, so the services' principal asks.
        let settings = call.proxy.context.clients().admin()?.topic_config(&self.topic).await?;
        Ok(part == Part::Value
            && settings
                .iter()
                .any(|it| it.name == STRATEGY && it.value.as_deref() == Some("record")))
    }
}

/// A subject's name without its context, `:.CONTEXT:`.
fn unqualified(subject: &str) -> &str {
    subject
        .strip_prefix(":.")
        .and_then(|rest| rest.split_once(':'))
        .map_or(subject, |(_, name)| name)
}
