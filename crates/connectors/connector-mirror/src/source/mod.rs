//! The `MirrorSourceConnector`. The connector creates target topics and partitions and assigns the
//! partitions to tasks, which copy the records.

mod acls;
pub(crate) mod limits;
mod loops;
pub(crate) mod position;
pub(crate) mod processes;
mod space;
mod syncs;
mod task;
pub(crate) mod topic_settings;
pub(crate) mod topics;

use std::time::Duration;

use headwater_client::TopicPartition;
use headwater_connect_data::ConfigDef;
use headwater_connector_api::{
    ConnectError, Connector, Context, Fields, Problem, Properties, Result, SourceConnector,
    SourceOffsets, SourceTask, async_trait,
};

use crate::cluster::Cluster;
use crate::flow::{Flow, client_settings};
use crate::settings::{self, ASSIGNED_PARTITIONS, SourceConfig};
use topics::Admins;

/// A Headwater-specific task setting with the topic ids. It changes, and so restarts the task, when
/// a source or target topic is recreated.
const TOPIC_IDS: &str = "task.topic.ids";
const CLUSTERS: [Cluster; 2] = [Cluster::Source, Cluster::Target];

/// Copies topics from the source to the target.
pub struct MirrorSource;

fn flow(properties: &Properties, context: &Context) -> Result<Flow> {
    Ok(Flow::new(&SourceConfig::declaration().parse(properties)?.flow, context))
}

/// Builds the Connect source partition under which the offset of the last copied record is stored.
/// Its fields are in the same order as in Java's MirrorMaker 2.
pub(crate) fn source_partition(flow: &Flow, partition: &TopicPartition) -> Fields {
    let cluster = Fields::new().with("cluster", flow.naming.source_alias.as_str());
    cluster.with("partition", partition.partition.0).with("topic", partition.topic.as_str())
}

#[async_trait]
impl Connector for MirrorSource {
    fn class(&self) -> &'static str {
        "org.apache.kafka.connect.mirror.MirrorSourceConnector"
    }

    fn task_class(&self) -> &'static str {
        "org.apache.kafka.connect.mirror.MirrorSourceTask"
    }

    fn passes_on(&self, setting: &str) -> bool {
        settings::is_client_setting(setting)
    }

    fn config_def(&self) -> ConfigDef {
        SourceConfig::declaration().config_def()
    }

    fn default_converter(&self) -> Option<&'static str> {
        Some(settings::BYTES_CONVERTER)
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let mut problems = Flow::validate(flow(properties, context), &CLUSTERS);
        let is_required =
            properties.get("exactly.once.support").is_some_and(|it| it.trim() == "required");
        if is_required && !self.supports_exactly_once(properties) {
            let message = "Exactly once needs source.consumer.isolation.level=read_committed; \
                           otherwise aborted records are copied.";
            problems.push(Problem::error("exactly.once.support", message));
        }
        problems
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Flow::check(flow(properties, context), &CLUSTERS).await
    }

    async fn task_configs(
        &self,
        properties: &Properties,
        max_tasks: usize,
        context: &Context,
    ) -> Result<Vec<Properties>> {
        let config = SourceConfig::declaration().parse(properties)?;
        let flow = Flow::new(&config.flow, context);
        if !flow.config.is_enabled {
            return Ok(Vec::new());
        }

        let admins = Admins::new(&flow)?;
        if flow.naming.is_identity {
            admins.refuse_same_cluster().await?;
        }
        if flow.config.topics.emits_syncs.value {
            let (cluster, topic) = flow.offset_syncs();
            flow.ensure_internal_topic(cluster, &topic, &config.sync_replicas).await?;
        }

        let topics = topics::prepare_target(&flow, &config, &admins).await?;
        let names = Vec::from_iter(topics.iter().map(|topic| topic.name.clone()));
        let copies = topics::list_copies(&flow, &admins, &names).await?;

        let ids = |topic: &topics::Topic| match copies.get(&flow.naming.remote(&topic.name)) {
            Some(copy) if flow.is_migration() => format!("{}:{}", topic.id, copy.id),
            _ => topic.id.to_string(),
        };
        let partitions = Vec::from_iter(
            topics.iter().flat_map(|topic| topic.partitions().map(|it| (it, ids(topic)))),
        );

        let task_count = max_tasks.min(partitions.len());
        let task = |index: usize| {
            let own = partitions.iter().skip(index).step_by(task_count);
            let (names, mut ids): (Vec<_>, Vec<_>) =
                own.map(|(partition, id)| (partition.to_string(), id.as_str())).unzip();
            ids.dedup();

            let settings = [
                (ASSIGNED_PARTITIONS, names.join(",")),
                (TOPIC_IDS, ids.join(",")),
                ("task.index", index.to_string()),
            ];
            settings.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
        };

        Ok((0..task_count).map(task).collect())
    }

    fn reconfigure_interval(&self, properties: &Properties) -> Option<Duration> {
        SourceConfig::declaration().parse(properties).ok()?.refresh_interval
    }
}

#[async_trait]
impl SourceConnector for MirrorSource {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        let config = SourceConfig::declaration().parse(properties)?;
        Ok(Box::new(task::MirrorTask::start(&config, &context, offsets).await?))
    }

    fn supports_exactly_once(&self, properties: &Properties) -> bool {
        let consumer = client_settings(properties, Cluster::Source, "consumer");
        consumer.get("isolation.level").is_some_and(|level| level.trim() == "read_committed")
    }

    async fn alter_offsets(
        &self,
        _: &Properties,
        offsets: &SourceOffsets,
        _: &Context,
    ) -> Result<bool> {
        let is_count =
            |fields: &Fields, name| fields.integer(name).is_some_and(|number| number >= 0);
        for (partition, offset) in
            offsets.iter().filter_map(|(partition, offset)| Some((partition, offset?)))
        {
            let has_names = partition.text("cluster").and(partition.text("topic")).is_some();
            if !(has_names && is_count(partition, "partition") && is_count(offset, "offset")) {
                return Err(ConnectError::config(format!(
                    "Invalid offset {offset} for partition {partition}: a partition has cluster, \
                     topic and partition, and an offset has offset. Numbers cannot be negative."
                )));
            }
        }
        Ok(true)
    }
}
