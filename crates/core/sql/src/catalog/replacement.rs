//! The catalog's part of CREATE OR REPLACE MATERIALIZED VIEW (decision 129).

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Catalog, Change, Command, PersistentQuery, TopicState};
use crate::error::{Error, Result};
use crate::plan::Step;

/// The phase of a query that is going to replace that of a view.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Replacement {
    /// The query writes a staging topic, and the earlier one still keeps the view.
    Building,
    /// The query of a new view writes a staging topic, because the view's topic still has the rows
    /// of a dropped one.
    Inheriting,
    /// Neither query runs, and one server copies the staging topic to the view's topic.
    Switching(Switch),
}

/// One server's attempt to switch a view. Only the latest attempt may complete.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Switch {
    pub server: String,
    pub attempt: u64,
    /// The Streams application of the earlier query, which has to stop before the copy.
    pub earlier_application: String,
}

impl PersistentQuery {
    pub fn switch(&self) -> Option<&Switch> {
        if let Some(Replacement::Switching(switch)) = &self.replacement {
            Some(switch)
        } else {
            None
        }
    }

    pub fn inherits_topic(&self) -> bool {
        self.replacement == Some(Replacement::Inheriting)
    }

    /// Whether the servers should run the query now.
    pub fn is_active(&self) -> bool {
        !self.paused && self.switch().is_none()
    }

    /// Whether a view would be left without a query if this one were terminated.
    pub fn keeps_view(&self) -> bool {
        self.plan.is_view() && self.replacement != Some(Replacement::Building)
    }
}

impl Catalog {
    /// The query that is going to replace that of a view.
    pub fn next_query(&self, view: &str) -> Option<&PersistentQuery> {
        self.queries().find(|it| it.owner.as_deref() == Some(view) && it.replacement.is_some())
    }

    /// The [materializer](Catalog::materializer) of a table or view, or during a switch the query that
    /// becomes it.
    pub fn keeper(&self, name: &str) -> Option<&PersistentQuery> {
        self.materializer(name).or_else(|| self.next_query(name))
    }

    /// A copy in which any two rows of a view can be equal. Its columns keep their types.
    pub(crate) fn without_unique_key(&self, view: &str) -> Catalog {
        let mut catalog = self.clone();
        for query in catalog.queries.values_mut().filter(|it| it.owner.as_deref() == Some(view)) {
            if let [Step::View(plan)] = &mut Arc::make_mut(query).plan.pipeline.steps[..] {
                plan.unique_key = None;
            }
        }
        catalog
    }

    /// Refuses a new reader of a view whose columns are about to change.
    pub(super) fn require_settled(&self, view: &str) -> Result<()> {
        self.next_query(view).map_or(Ok(()), |next| {
            Err(Error::new(format!(
                "The view {view} is being replaced by the query {}. Try again after the switch.",
                next.id
            )))
        })
    }

    pub(super) fn check_replacements(&self, command: &Command) -> Result<()> {
        for input in command.query().iter().flat_map(|query| query.plan.sources()) {
            self.require_settled(&input.name)?;
        }

        match &command.change {
            Change::BuildView(next)
                if let Some(view) = &next.owner
                    && self.materializer(view).is_none() =>
            {
                self.require_settled(view)
            }
            Change::SwitchView(id, _) | Change::ReplaceView(id, _)
                if self.queries.get(id).is_none_or(|it| it.replacement.is_none()) =>
            {
                Err(Error::new(format!("The query {id} replaces no view.")))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn build_view(&mut self, next: &PersistentQuery) {
        self.queries
            .retain(|id, it| *id == next.id || it.owner != next.owner || it.replacement.is_none());
    }

    pub(super) fn switch_view(&mut self, id: &str, switch: &Switch) {
        let next = self.checked_query(id);
        next.replacement = Some(Replacement::Switching(switch.clone()));

        let view = next.owner.clone();
        self.queries.retain(|_, query| query.id == id || query.owner != view);
    }

    pub(super) fn replace_view(&mut self, id: &str, start: &TopicState) {
        let query = self.checked_query(id);
        query.replacement = None;

        if let Some(view) = query.plan.sink.clone() {
            query.topics.insert(view.topic.clone(), start.clone());
            self.collections.insert(view.name.clone(), Arc::new(view));
        }
    }

    fn checked_query(&mut self, id: &str) -> &mut PersistentQuery {
        Arc::make_mut(self.queries.get_mut(id).expect("the command was checked"))
    }
}
