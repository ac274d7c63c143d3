//! `topics config` and `groups config`: show or change the settings of a topic or a group.

use std::process::ExitCode;

use headwater_client::Admin;
use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_tools::table::{Screen, Table};
use serde_json::json;

use super::outcomes;
use crate::failure::Failure;
use crate::remote::admin::about_topic;
use crate::terminal::OutputFormat;

/// The DescribeConfigs `ConfigSource` codes for a value that is set directly on a topic (1) or on a
/// group (8).
const OWN_SOURCES: [i8; 2] = [1, 8];

#[derive(Debug, clap::Args)]
pub struct ConfigArguments {
    name: String,
    /// The settings to change. Without changes, all settings are shown.
    #[arg(value_name = "SETTING=VALUE", value_parser = assignment)]
    settings: Vec<(String, String)>,
    /// Return a setting to its default; can be repeated.
    #[arg(long, value_name = "SETTING")]
    unset: Vec<String>,
}

pub fn assignment(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text.split_once('=').ok_or("expected SETTING=VALUE")?;
    Ok((name.trim().to_owned(), value.to_owned()))
}

impl ConfigArguments {
    pub async fn run(
        &self,
        admin: &Admin,
        kind: ResourceType,
        format: OutputFormat,
    ) -> Result<ExitCode, Failure> {
        let resource = ConfigResource::new(kind, &self.name);
        let noun = if kind == ResourceType::Topic { "topic" } else { "group" };
        let failure = |error| match kind {
            ResourceType::Topic => about_topic(&self.name, &error),
            _ => Failure::about(format!("{noun} {}", self.name), error),
        };

        let changes = self.changes();
        if !changes.is_empty() {
            let altered =
                admin.incremental_alter_configs(vec![(resource, changes)], false).await.into_iter();
            let altered = altered.map(|(_, outcome)| (self.name.clone(), outcome.map_err(failure)));
            return outcomes::report("Configured", noun, format, altered);
        }

        let (_, described) =
            admin.describe_configs(vec![(resource, None)], false, false).await.swap_remove(0);
        let mut settings = described.map_err(failure)?;
        settings.sort_by_key(|it| (!OWN_SOURCES.contains(&it.config_source), it.name.clone()));

        let mut table = Table::new(&["SETTING", "VALUE", "SOURCE"]);
        let mut listed = Vec::new();
        for setting in settings {
            let source =
                if OWN_SOURCES.contains(&setting.config_source) { noun } else { "default" };
            listed
                .push(json!({ "setting": setting.name, "value": setting.value, "source": source }));
            table.row([setting.name, setting.value.unwrap_or_default(), source.to_owned()]);
        }

        format.print(&table.render(Screen::of_process()), &listed.into())?;
        Ok(ExitCode::SUCCESS)
    }

    fn changes(&self) -> Vec<AlterConfig> {
        let set = self
            .settings
            .iter()
            .map(|(name, value)| (name, AlterOperation::Set, Some(value.clone())));
        let unset = self.unset.iter().map(|name| (name, AlterOperation::Delete, None));
        set.chain(unset)
            .map(|(name, operation, value)| AlterConfig { name: name.clone(), operation, value })
            .collect()
    }
}
