//! ApiVersions (key 18), versions 0–5: the supported API versions and the finalized features.
//!
//! Version 3 adds the client software name and version, the features, and the flexible encoding
//! (except for the response header). Version 4 allows feature ranges that begin at 0. Version 5
//! adds the cluster id and node id that the client expects (KIP-1242).
//!
//! An unsupported version gets a version 0 response with UNSUPPORTED_VERSION and the version range
//! of ApiVersions, so that the client can retry.

use headwater_base::error_code::ErrorCode;
use headwater_controller::features;
use headwater_metadata::Image;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::api_versions_request::ApiVersionsRequest;
use headwater_protocol::messages::api_versions_response::{
    ApiVersion, ApiVersionsResponse, FinalizedFeatureKey, SupportedFeatureKey,
};

use super::{ApiHandler, Close, ControllerRequest, ROWS, Reply, ResponseEncoder, Row, Scope};

pub const ROW: Row = Row { key: ApiKey::ApiVersions, decides: ApiHandler::Both(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ApiVersionsRequest = request.decode(body)?;
    request.peer.library.identify(
        request.version,
        &message.client_software_name,
        &message.client_software_version,
    );
    if let Err(error) = check(request, &message) {
        let error_code = error.code();
        return Ok(request
            .answerer
            .now(&ApiVersionsResponse { error_code, ..ApiVersionsResponse::default() }));
    }

    request.peer.metric_labels.note_software(
        &request.server.metrics,
        &request.peer.listener,
        &message.client_software_name,
        &message.client_software_version,
    );

    let image = request.server.image();
    let quorum = &request.server.quorum;
    let mut answer =
        answer(request.peer.scope, request.version, &image, quorum.status().kraft_version);
    if let Some(controller) = quorum.controller().filter(|_| request.peer.scope == Scope::Broker) {
        let forwarded = ROWS.iter().filter(|row| row.is_for_controller());
        for key in forwarded.map(|row| row.key) {
            if let Some(offered) = controller.offered(key) {
                limit(&mut answer.api_keys, key, offered);
            } else if key == ApiKey::UnregisterController
                && controller.offered(ApiKey::ApiVersions).is_some()
            {
                // Do not advertise UnregisterController if the active controller is too old to
                // support it.
                answer.api_keys.retain(|api| api.api_key != key.code());
            }
        }
    }

    if request.server.client_metrics.is_none() {
        let hidden = [ApiKey::GetTelemetrySubscriptions.code(), ApiKey::PushTelemetry.code()];
        answer.api_keys.retain(|api| !hidden.contains(&api.api_key));
    }
    Ok(request.answerer.now(&answer))
}

fn check(request: &ControllerRequest<'_>, message: &ApiVersionsRequest) -> Result<(), ErrorCode> {
    let named = |name: &str| request.version < 3 || is_software_name(name);
    if !named(&message.client_software_name)
        || !named(&message.client_software_version)
        || message.cluster_id.is_some() != (message.node_id != -1)
    {
        return Err(ErrorCode::InvalidRequest);
    }
    let is_misrouted = message.cluster_id.as_ref().is_some_and(|cluster_id| {
        *cluster_id != request.server.cluster_id || message.node_id != request.server.node_id.0
    });
    // Reject an unexpected cluster id or node id only on broker listeners, because Kafka's
    // controllers do not check them.
    if is_misrouted && request.peer.scope == Scope::Broker {
        Err(ErrorCode::RebootstrapRequired)
    } else {
        Ok(())
    }
}

/// Limits a forwarded API to the versions that the controller also supports
/// (`DefaultApiVersionManager`).
fn limit(served: &mut Vec<ApiVersion>, key: ApiKey, (min, max): (i16, i16)) {
    served.retain_mut(|api| {
        if api.api_key == key.code() {
            api.min_version = api.min_version.max(min);
            api.max_version = api.max_version.min(max);
        }
        api.min_version <= api.max_version
    });
}

/// The response to an unsupported request version.
pub(super) fn unsupported_version(answerer: ResponseEncoder) -> Reply {
    let answer = ApiVersionsResponse {
        error_code: ErrorCode::UnsupportedVersion.code(),
        api_keys: vec![advertised(&ROW)],
        ..ApiVersionsResponse::default()
    };
    ResponseEncoder { version: 0, ..answerer }.now(&answer)
}

fn advertised(row: &Row) -> ApiVersion {
    let (_, max_version) = row.versions();
    ApiVersion {
        api_key: row.key.code(),
        min_version: row.key.advertised_min_version(),
        max_version,
    }
}

fn answer(scope: Scope, version: i16, image: &Image, kraft_version: i16) -> ApiVersionsResponse {
    let supported = features::stated().map(|(name, range)| SupportedFeatureKey {
        name: name.to_owned(),
        // Report a minimum feature level of at least 1 before version 4, because those clients
        // reject a range that begins at 0.
        min_version: if version < 4 { range.min.max(1) } else { range.min },
        max_version: range.max,
    });
    let levels = image.features.iter().chain([(features::KRAFT_VERSION, kraft_version)]);
    let finalized =
        levels.filter(|(_, level)| *level > 0).map(|(name, level)| FinalizedFeatureKey {
            name: name.to_owned(),
            max_version_level: level,
            min_version_level: level,
        });
    ApiVersionsResponse {
        api_keys: ROWS.iter().filter(|row| row.serves(scope)).map(advertised).collect(),
        supported_features: supported.collect(),
        finalized_features_epoch: image.provenance.offset.0,
        finalized_features: finalized.collect(),
        ..ApiVersionsResponse::default()
    }
}

/// Checks a client software name or version against Kafka's rule
/// (`ApiVersionsRequest.SOFTWARE_NAME_VERSION_PATTERN`): only letters, digits, dots and dashes,
/// starting and ending with a letter or digit.
fn is_software_name(text: &str) -> bool {
    let bytes = text.as_bytes();
    let inner = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-');
    matches!((bytes.first(), bytes.last()), (Some(first), Some(last))
        if first.is_ascii_alphanumeric() && last.is_ascii_alphanumeric() && bytes.iter().all(inner))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_apis_with_a_handler_are_advertised() {
        let answer = answer(Scope::Broker, 4, &Image::default(), 1);
        let keys: Vec<i16> = answer.api_keys.iter().map(|api| api.api_key).collect();
        let served = ROWS.iter().filter(|row| row.serves(Scope::Broker)).map(|row| row.key.code());
        assert_eq!(keys, served.collect::<Vec<_>>());
        assert!(keys.is_sorted());
        assert!(!keys.iter().any(|key| (4..=7).contains(key)));
        let produce = answer.api_keys.iter().find(|api| api.api_key == 0).expect("Produce");
        assert_eq!((produce.min_version, produce.max_version), (0, 13));
        let init = answer.api_keys.iter().find(|api| api.api_key == 22).expect("InitProducerId");
        assert_eq!(init.max_version, 5, "6 is unstable");
        let finalized =
            answer.finalized_features.iter().map(|it| (it.name.as_str(), it.max_version_level));
        assert_eq!(finalized.collect::<Vec<_>>(), [("kraft.version", 1)]);
    }

    #[test]
    fn forwarded_apis_are_limited_to_what_the_controller_serves() {
        let mut served = answer(Scope::Broker, 4, &Image::default(), 1).api_keys;
        let range = |served: &[ApiVersion], key: ApiKey| {
            served
                .iter()
                .find(|api| api.api_key == key.code())
                .map(|api| (api.min_version, api.max_version))
        };
        let all = served.len();
        limit(&mut served, ApiKey::CreateTopics, (3, 6));
        limit(&mut served, ApiKey::ElectLeaders, (7, 9));
        assert_eq!(range(&served, ApiKey::CreateTopics), Some((3, 6)));
        assert_eq!(range(&served, ApiKey::ElectLeaders), None, "no version is common to both");
        assert_eq!(served.len(), all - 1);
    }

    #[test]
    fn software_names_follow_kafkas_pattern() {
        for good in ["a", "librdkafka", "2.16.1", "apache-kafka-java"] {
            assert!(is_software_name(good), "{good}");
        }
        for bad in ["", "-a", "a.", "a b", "a_b"] {
            assert!(!is_software_name(bad), "{bad}");
        }
    }
}
