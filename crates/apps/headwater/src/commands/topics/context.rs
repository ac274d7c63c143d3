//! The clients and options that the subcommands of `topics` share.

use headwater_client::admin::{IsolationLevel, TopicDescription};
use headwater_client::config::Properties;
use headwater_client::{Admin, Consumer, Runtime};
use headwater_tools::diagnosis::Topics;
use headwater_topic_profile::{Ranges, whole_ranges};

use crate::failure::Failure;
use crate::remote::open_transactions::hidden_records;
use crate::remote::ownership::{ForceOption, OwnerLookup};
use crate::remote::servers::ServerOption;
use crate::remote::topic;
use crate::remote::watch::Watch;
use crate::terminal::OutputFormat;

pub struct Context<'a> {
    pub runtime: Runtime,
    pub given: Properties,
    pub admin: Admin,
    pub server: &'a ServerOption,
    pub format: OutputFormat,
}

impl Context<'_> {
    /// A watchdog for requests that need the leaders of a topic.
    pub fn watch(&self, name: &str) -> Result<Watch, Failure> {
        Watch::new(&self.runtime, &self.given, Topics::Named(vec![name.to_owned()]))
    }

    /// Refuses the topic of a source or a view, unless the user insists.
    pub async fn require_no_owner(&self, name: &str, force: &ForceOption) -> Result<(), Failure> {
        let Self { runtime, given, admin, server, .. } = self;
        OwnerLookup { runtime, given, admin, server }.require_free(name, force).await
    }

    /// A consumer, and the offsets that it can read of a topic now.
    pub async fn open(
        &self,
        topic: &TopicDescription,
        isolation: IsolationLevel,
    ) -> Result<(Consumer, Ranges), Failure> {
        let consumer = topic::consumer(&self.runtime, &self.given, isolation)?;
        let list =
            async { Ok(whole_ranges(&consumer, &topic.name, &topic::indexes(topic)).await?) };
        let ranges = self.watch(&topic.name)?.run(list).await?;
        Ok((consumer, ranges))
    }

    /// As [`hidden_records`], for committed records that are read in these ranges.
    pub async fn hidden_records(
        &self,
        name: &str,
        ranges: &Ranges,
    ) -> Result<Option<String>, Failure> {
        let ends = ranges.iter().map(|(index, range)| (*index, range.end)).collect();
        hidden_records(&self.runtime, &self.given, &self.admin, name, ends).await
    }
}
