//! The `quorum` row of `headwater status`, which shows the leader of the metadata quorum.

use super::{Row, line};
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, null, object, value};
use crate::commands::status::metrics::Metrics;
use crate::commands::status::paint::Paint;
use crate::commands::status::text::number;

pub const ROW: Row = Row { read, lines, fields, findings };

#[derive(Debug)]
pub struct Quorum {
    pub leader: i64,
    pub epoch: i64,
    pub high_watermark: i64,
    /// Whether a controller is active.
    pub is_active: bool,
}

fn read(health: &mut Health, metrics: &Metrics<'_>) {
    let of = |name: &str| {
        let value = metrics.second.plain(&format!("kafka_server_raft_metrics_{name}"));
        value.map_or(-1, |value| value as i64)
    };
    let active = metrics.second.plain("kafka_controller_kafkacontroller_activecontrollercount");
    let leader = of("current_leader");
    health.quorum = Some(Quorum {
        leader,
        epoch: of("current_epoch"),
        high_watermark: of("high_watermark"),
        is_active: active == Some(1.0) || leader >= 0 && health.node_id != Some(leader.to_string()),
    });
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let quorum = health.quorum.iter();
    let text = quorum.map(|Quorum { leader, epoch, high_watermark, .. }| {
        if *leader < 0 {
            return "no leader".to_owned();
        }
        format!("leader {leader}   epoch {epoch}   offset {}", number(*high_watermark as f64))
    });
    text.map(|text| line(paint, "quorum", &text)).collect()
}

fn fields(health: &Health, out: &mut Object) {
    out.insert(
        "quorum",
        health.quorum.as_ref().map_or_else(null, |quorum| {
            object([
                ("leader", value(quorum.leader)),
                ("epoch", value(quorum.epoch)),
                ("high_watermark", value(quorum.high_watermark)),
            ])
        }),
    );
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let inactive = health.quorum.iter().filter(|quorum| !quorum.is_active);
    inactive.map(|_| (Severity::Problem, "there is no active controller".to_owned())).collect()
}
