//! `IncrementalAlterConfigsRequest`: key 44, versions 0 to 1.

// Written by `cargo xtask codegen` from the specification.

use crate::messages::incremental_alter_configs_response::IncrementalAlterConfigsResponse;
use crate::{Reader, Writer, message, request};

message!(IncrementalAlterConfigsRequest, "IncrementalAlterConfigsRequest", 44, 0..=1, 1);
request!(IncrementalAlterConfigsRequest, IncrementalAlterConfigs, IncrementalAlterConfigsResponse);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct IncrementalAlterConfigsRequest {
    pub resources: Vec<AlterConfigsResource>,
    pub validate_only: bool,
}

impl IncrementalAlterConfigsRequest {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let flex = v >= 1;
        let m = Self {
            resources: r.array(flex, 4, v, AlterConfigsResource::get),
            validate_only: r.bool(),
        };
        if flex {
            r.skip_tags();
        }
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        let flex = v >= 1;
        w.array(flex, &self.resources, v, AlterConfigsResource::put);
        w.bool(self.validate_only);
        if flex {
            w.no_tags();
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct AlterConfigsResource {
    pub resource_type: i8,
    pub resource_name: String,
    pub configs: Vec<AlterableConfig>,
}

impl AlterConfigsResource {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let flex = v >= 1;
        let m = Self {
            resource_type: r.i8(),
            resource_name: r.string(flex),
            configs: r.array(flex, 4, v, AlterableConfig::get),
        };
        if flex {
            r.skip_tags();
        }
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        let flex = v >= 1;
        w.i8(self.resource_type);
        w.string(flex, &self.resource_name);
        w.array(flex, &self.configs, v, AlterableConfig::put);
        if flex {
            w.no_tags();
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct AlterableConfig {
    pub name: String,
    pub config_operation: i8,
    pub value: Option<String>,
}

impl Default for AlterableConfig {
    fn default() -> Self {
        Self { name: String::new(), config_operation: 0, value: Some(String::new()) }
    }
}

impl AlterableConfig {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let flex = v >= 1;
        let m = Self {
            name: r.string(flex),
            config_operation: r.i8(),
            value: r.nullable_string(flex, true),
        };
        if flex {
            r.skip_tags();
        }
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        let flex = v >= 1;
        w.string(flex, &self.name);
        w.i8(self.config_operation);
        w.nullable_string(flex, true, self.value.as_deref());
        if flex {
            w.no_tags();
        }
    }
}
