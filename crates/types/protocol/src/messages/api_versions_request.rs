//! `ApiVersionsRequest`: key 18, versions 0 to 5.

// Written by `cargo xtask codegen` from the specification.

use crate::messages::api_versions_response::ApiVersionsResponse;
use crate::{Reader, Writer, message, request};

message!(ApiVersionsRequest, "ApiVersionsRequest", 18, 0..=5, 3);
request!(ApiVersionsRequest, ApiVersions, ApiVersionsResponse);

#[derive(Clone, Debug, PartialEq)]
pub struct ApiVersionsRequest {
    pub client_software_name: String,
    pub client_software_version: String,
    pub cluster_id: Option<String>,
    pub node_id: i32,
}

impl Default for ApiVersionsRequest {
    fn default() -> Self {
        Self {
            client_software_name: String::new(),
            client_software_version: String::new(),
            cluster_id: None,
            node_id: -1,
        }
    }
}

impl ApiVersionsRequest {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let flex = v >= 3;
        let m = Self {
            client_software_name: if v >= 3 { r.string(flex) } else { String::new() },
            client_software_version: if v >= 3 { r.string(flex) } else { String::new() },
            cluster_id: if v >= 5 { r.nullable_string(flex, true) } else { None },
            node_id: if v >= 5 { r.i32() } else { -1 },
        };
        if flex {
            r.skip_tags();
        }
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        let flex = v >= 3;
        if v >= 3 {
            w.string(flex, &self.client_software_name);
        }
        if v >= 3 {
            w.string(flex, &self.client_software_version);
        }
        if v >= 5 {
            w.nullable_string(flex, true, self.cluster_id.as_deref());
        }
        if v >= 5 {
            w.i32(self.node_id);
        }
        if flex {
            w.no_tags();
        }
    }
}
