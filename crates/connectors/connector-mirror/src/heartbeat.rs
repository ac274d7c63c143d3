//! `MirrorHeartbeatConnector`: writes a record to the `heartbeats` topic every second. The arrival
//! of these records in another cluster shows that mirroring works.

use headwater_connect_data::ConfigDef;
use headwater_connector_api::{
    Connector, Context, Fields, Problem, Properties, Result, SourceBatch, SourceConnector,
    SourceOffsets, SourceTask, async_trait, now_ms,
};

use crate::cluster::Cluster;
use crate::flow::{Flow, Timer, internal_record};
use crate::formats;
use crate::naming::{HEARTBEATS_TOPIC, Naming};
use crate::settings::{self, HeartbeatConfig};

/// Writes heartbeats to the target.
pub struct MirrorHeartbeat;

fn flow(properties: &Properties, context: &Context) -> Result<Flow> {
    Ok(Flow::new(&HeartbeatConfig::declaration().parse(properties)?.flow, context))
}

#[async_trait]
impl Connector for MirrorHeartbeat {
    fn class(&self) -> &'static str {
        "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector"
    }

    fn task_class(&self) -> &'static str {
        "org.apache.kafka.connect.mirror.MirrorHeartbeatTask"
    }

    fn passes_on(&self, setting: &str) -> bool {
        settings::is_client_setting(setting)
    }

    fn config_def(&self) -> ConfigDef {
        HeartbeatConfig::declaration().config_def()
    }

    fn default_converter(&self) -> Option<&'static str> {
        Some(settings::BYTES_CONVERTER)
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Flow::validate(flow(properties, context), &[Cluster::Target])
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Flow::check(flow(properties, context), &[Cluster::Target]).await
    }

    /// Returns one task configuration if a heartbeat interval is set. As in Kafka, the replication
    /// flow's `enabled` setting is ignored, so even a flow that mirrors nothing emits heartbeats.
    async fn task_configs(
        &self,
        properties: &Properties,
        _: usize,
        _: &Context,
    ) -> Result<Vec<Properties>> {
        let interval = HeartbeatConfig::declaration().parse(properties)?.interval;
        Ok(Vec::from_iter(interval.map(|_| Properties::new())))
    }
}

#[async_trait]
impl SourceConnector for MirrorHeartbeat {
    async fn start(
        &self,
        properties: &Properties,
        _: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        let config = HeartbeatConfig::declaration().parse(properties)?;
        let flow = Flow::new(&config.flow, &context);
        flow.ensure_internal_topic(Cluster::Target, HEARTBEATS_TOPIC, &config.replicas).await?;
        tracing::info!(topic = HEARTBEATS_TOPIC, "writing heartbeats");
        let timer = Timer::new(config.interval);
        Ok(Box::new(HeartbeatTask { naming: flow.naming, timer }))
    }
}

struct HeartbeatTask {
    naming: Naming,
    timer: Timer,
}

#[async_trait]
impl SourceTask for HeartbeatTask {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let mut batch = SourceBatch::default();
        self.timer.wait().await;
        if self.timer.take() {
            let source = self.naming.source_alias.as_str();
            let target = self.naming.target_alias.as_str();
            let now_ms = now_ms();
            let (key, value) = formats::heartbeat(source, target, now_ms);
            batch.records.push(internal_record(HEARTBEATS_TOPIC, key, value, now_ms));
            let partition =
                Fields::new().with("sourceClusterAlias", source).with("targetClusterAlias", target);
            batch.offsets.set(partition, Fields::new().with("offset", 0));
        }
        Ok(batch)
    }
}
