//! `StreamsGroupHeartbeatResponse`: key 88, versions 0 to 1.

// Written by `cargo xtask codegen` from the specification.

use crate::{Reader, Writer, message};

message!(StreamsGroupHeartbeatResponse, "StreamsGroupHeartbeatResponse", 88, 0..=1, 0, error_codes);

#[derive(Clone, Debug, PartialEq)]
pub struct StreamsGroupHeartbeatResponse {
    pub throttle_time_ms: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub member_id: String,
    pub member_epoch: i32,
    pub heartbeat_interval_ms: i32,
    pub acceptable_recovery_lag_legacy: i32,
    pub task_offset_interval_ms: i32,
    pub acceptable_recovery_lag: i64,
    pub status: Option<Vec<Status>>,
    pub active_tasks: Option<Vec<TaskIds>>,
    pub standby_tasks: Option<Vec<TaskIds>>,
    pub warmup_tasks: Option<Vec<TaskIds>>,
    pub topology_description_required: bool,
    pub endpoint_information_epoch: i32,
    pub partitions_by_user_endpoint: Option<Vec<EndpointToPartitions>>,
}

impl Default for StreamsGroupHeartbeatResponse {
    fn default() -> Self {
        Self {
            throttle_time_ms: 0,
            error_code: 0,
            error_message: None,
            member_id: String::new(),
            member_epoch: 0,
            heartbeat_interval_ms: 0,
            acceptable_recovery_lag_legacy: 0,
            task_offset_interval_ms: 0,
            acceptable_recovery_lag: -1,
            status: Some(Vec::new()),
            active_tasks: None,
            standby_tasks: None,
            warmup_tasks: None,
            topology_description_required: false,
            endpoint_information_epoch: 0,
            partitions_by_user_endpoint: None,
        }
    }
}

impl StreamsGroupHeartbeatResponse {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m = Self {
            throttle_time_ms: r.i32(),
            error_code: r.i16(),
            error_message: r.nullable_string(true, true),
            member_id: r.string(true),
            member_epoch: r.i32(),
            heartbeat_interval_ms: r.i32(),
            acceptable_recovery_lag_legacy: if v <= 0 { r.i32() } else { 0 },
            task_offset_interval_ms: r.i32(),
            acceptable_recovery_lag: if v >= 1 { r.i64() } else { -1 },
            status: r.nullable_array(true, true, 3, v, Status::get),
            active_tasks: r.nullable_array(true, true, 3, v, TaskIds::get),
            standby_tasks: r.nullable_array(true, true, 3, v, TaskIds::get),
            warmup_tasks: r.nullable_array(true, true, 3, v, TaskIds::get),
            topology_description_required: if v >= 1 { r.bool() } else { false },
            endpoint_information_epoch: r.i32(),
            partitions_by_user_endpoint: r.nullable_array(
                true,
                true,
                7,
                v,
                EndpointToPartitions::get,
            ),
        };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        w.throttle_time(self.throttle_time_ms);
        w.i16(self.error_code);
        w.nullable_string(true, true, self.error_message.as_deref());
        w.string(true, &self.member_id);
        w.i32(self.member_epoch);
        w.i32(self.heartbeat_interval_ms);
        if v <= 0 {
            w.i32(self.acceptable_recovery_lag_legacy);
        }
        w.require(
            v <= 0 || self.acceptable_recovery_lag_legacy == 0,
            "AcceptableRecoveryLagLegacy",
        );
        w.i32(self.task_offset_interval_ms);
        if v >= 1 {
            w.i64(self.acceptable_recovery_lag);
        }
        w.nullable_array(true, true, self.status.as_deref(), v, Status::put);
        w.nullable_array(true, true, self.active_tasks.as_deref(), v, TaskIds::put);
        w.nullable_array(true, true, self.standby_tasks.as_deref(), v, TaskIds::put);
        w.nullable_array(true, true, self.warmup_tasks.as_deref(), v, TaskIds::put);
        if v >= 1 {
            w.bool(self.topology_description_required);
        }
        w.require(v >= 1 || !self.topology_description_required, "TopologyDescriptionRequired");
        w.i32(self.endpoint_information_epoch);
        w.nullable_array(
            true,
            true,
            self.partitions_by_user_endpoint.as_deref(),
            v,
            EndpointToPartitions::put,
        );
        w.no_tags();
    }
}

impl StreamsGroupHeartbeatResponse {
    pub(crate) fn error_codes(&self, visit: &mut dyn FnMut(i16)) {
        visit(self.error_code);
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct EndpointToPartitions {
    pub user_endpoint: Endpoint,
    pub active_partitions: Vec<TopicPartition>,
    pub standby_partitions: Vec<TopicPartition>,
}

impl EndpointToPartitions {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m = Self {
            user_endpoint: Endpoint::get(r, v),
            active_partitions: r.array(true, 3, v, TopicPartition::get),
            standby_partitions: r.array(true, 3, v, TopicPartition::get),
        };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        self.user_endpoint.put(w, v);
        w.array(true, &self.active_partitions, v, TopicPartition::put);
        w.array(true, &self.standby_partitions, v, TopicPartition::put);
        w.no_tags();
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Status {
    pub status_code: i8,
    pub status_detail: String,
}

impl Status {
    pub(crate) fn get(r: &mut Reader<'_>, _v: i16) -> Self {
        let m = Self { status_code: r.i8(), status_detail: r.string(true) };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, _v: i16) {
        w.i8(self.status_code);
        w.string(true, &self.status_detail);
        w.no_tags();
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopicPartition {
    pub topic: String,
    pub partitions: Vec<i32>,
}

impl TopicPartition {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m = Self { topic: r.string(true), partitions: r.array(true, 4, v, |r, _| r.i32()) };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        w.string(true, &self.topic);
        w.array(true, &self.partitions, v, |x, w, _| w.i32(*x));
        w.no_tags();
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TaskIds {
    pub subtopology_id: String,
    pub partitions: Vec<i32>,
}

impl TaskIds {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m = Self {
            subtopology_id: r.string(true),
            partitions: r.array(true, 4, v, |r, _| r.i32()),
        };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        w.string(true, &self.subtopology_id);
        w.array(true, &self.partitions, v, |x, w, _| w.i32(*x));
        w.no_tags();
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Endpoint {
    pub host: String,
    pub port: u16,
}

impl Endpoint {
    pub(crate) fn get(r: &mut Reader<'_>, _v: i16) -> Self {
        let m = Self { host: r.string(true), port: r.u16() };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, _v: i16) {
        w.string(true, &self.host);
        w.u16(self.port);
        w.no_tags();
    }
}
