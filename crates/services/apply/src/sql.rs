//! Has the SQL service compare the scripts with its catalog, and apply their statements.

use std::collections::BTreeSet;

use headwater_definition::Definition;
use headwater_definition::plan::{Action, Plan};
use headwater_platform::definition::{ApplyStatement, Export, Scripts, Step, Verdict};
use headwater_platform::sql::OwnedTopic;
use headwater_serdes::JsonClient;
use serde_json::json;

use crate::cluster::{call, found, require};
use crate::{Cluster, Error, Result};

pub(crate) struct Sql<'a>(pub &'a JsonClient);

impl Cluster {
    pub(crate) fn sql(&self) -> Result<Sql<'_>> {
        require(self.services.sql.as_ref(), "a SQL service", "--sql-url").map(Sql)
    }

    /// The topics of sources and views; `None` if no SQL service can tell.
    pub(crate) async fn owned_topics(&self) -> Option<BTreeSet<String>> {
        let sql = self.services.sql.as_ref()?;
        let owned: Vec<OwnedTopic> = call(sql, "GET", &["owned-topics"], "", None).await.ok()?;
        Some(owned.into_iter().map(|it| it.topic).collect())
    }
}

fn of_this_release<T>(outcome: Result<T>) -> Result<T> {
    found(outcome)?.ok_or_else(|| {
        Error::Refused(
            "SQL scripts need Headwater's SQL service, of release 0.5.0 or later.".to_owned(),
        )
    })
}

impl Sql<'_> {
    pub async fn plan(
        &self,
        definition: &Definition,
        scripts: &Scripts,
        plan: &mut Plan,
    ) -> Result<()> {
        let response =
            call(self.0, "POST", &["definition", "plan"], "", Some(&json!(scripts))).await;
        let steps: Vec<Step> = of_this_release(response)?;

        for Step { statement, script, line, verdict, text } in steps {
            let unexpected =
                || Error::Refused("The SQL service names an unknown script.".to_owned());
            let place = definition.scripts.get(script).ok_or_else(unexpected)?.place.at(line);

            match verdict {
                Verdict::Change | Verdict::Unchecked => {
                    let change = plan.add(&place, "", text, Action::RunStatement(statement));
                    change.is_unchecked = verdict == Verdict::Unchecked;
                }
                Verdict::Replacing => drop(plan.add(&place, "", text, Action::AwaitView)),
                Verdict::Failed => plan.failures.push(place.problem(text)),
                Verdict::Blocked => plan.block(&place, text),
            }
        }
        Ok(())
    }

    /// Returns the statement's warnings.
    pub async fn apply(&self, definition: Scripts, statement: usize) -> Result<Vec<String>> {
        let request = json!(ApplyStatement { definition, statement });
        call(self.0, "POST", &["definition", "apply"], "", Some(&request)).await
    }

    pub async fn export(&self) -> Result<Export> {
        of_this_release(call(self.0, "GET", &["definition"], "", None).await)
    }
}
