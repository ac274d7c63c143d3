//! The reasons for which a prune leaves a table as it is.

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::destination::DestinationTable;

use super::Prune;
use super::routes::Route;
use crate::task::verification::archive_gap;
use crate::task::verification::writers::other_sources;

#[derive(Debug, thiserror::Error)]
pub(super) enum Refusal {
    #[error("Its source table cannot be compared: {0}.")]
    Incomparable(&'static str),
    #[error("The settings or transforms do not pass deletes on, so it is meant to keep its rows.")]
    KeepsDeletedRows,
    #[error("It is shared: connector {connector} also writes rows to it through {topic}.")]
    Shared { connector: String, topic: String },
    #[error(
        "Some tables of connector {0} cannot be identified. If nothing else writes to this one, \
         repeat with --force."
    )]
    MaybeShared(String),
    #[error(
        "It is an archive, because gap {id} of {connector} was acknowledged. To remove its extra \
         rows anyway, name it with --table, and add --force."
    )]
    Archive { connector: String, id: String },
    #[error("Most of its rows are extra. If that is right, repeat with --force.")]
    MostlyExtra,
}

impl From<Refusal> for ConnectError {
    fn from(refusal: Refusal) -> Self {
        Self::from_source(ErrorKind::Config, refusal)
    }
}

impl Prune {
    pub(super) async fn require_only_writer(
        &self,
        route: &Route,
        table: &DestinationTable,
        routes: &[Route],
    ) -> Result<()> {
        let shared = |connector: &str, topic: &str| {
            Err(Refusal::Shared { connector: connector.to_owned(), topic: topic.to_owned() }.into())
        };

        let sources = other_sources(&self.worker, self.source.name()).await?;
        if let Some((other, _)) = sources.iter().find(|(_, topics)| topics.contains(&*route.topic))
        {
            return shared(other, &route.topic);
        }

        for other in routes.iter().filter(|it| !std::ptr::eq(*it, route)) {
            match &other.table {
                Ok(it) if it.identity == table.identity => {
                    return shared(&other.sink, &other.topic);
                }
                Err(_) if !self.request.force => {
                    return Err(Refusal::MaybeShared(other.sink.clone()).into());
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Force overrides an operator's decision only for a table that the request names.
    pub(super) fn require_no_archive(
        &self,
        captured: &str,
        topic: &str,
        table: &str,
    ) -> Result<()> {
        if self.request.force && !self.request.tables.is_empty() {
            return Ok(());
        }

        for (connector, table) in [(self.source.name(), captured), (self.sink.name(), table)] {
            if let Some(gap) = archive_gap(&self.worker, connector, table, topic) {
                return Err(Refusal::Archive { connector: connector.to_owned(), id: gap.id }.into());
            }
        }
        Ok(())
    }
}
