//! One request for each API of share groups.

use headwater_protocol::ApiKey;
use headwater_protocol::messages::{
    alter_share_group_offsets_request as alter, delete_share_group_offsets_request as delete,
    delete_share_group_state_request as delete_state,
    describe_share_group_offsets_request as offsets,
    initialize_share_group_state_request as initialize, read_share_group_state_request as read,
    read_share_group_state_summary_request as summary, share_acknowledge_request as acknowledge,
    share_fetch_request as fetch, share_group_describe_request as describe,
    share_group_heartbeat_request as heartbeat, write_share_group_state_request as write,
};

use super::node::Client;
use super::requests::{TestResources, message};
use crate::request::Response;

pub(super) async fn ask(
    client: &Client,
    key: ApiKey,
    version: i16,
    named: TestResources,
) -> Response {
    let group_id = named.group.to_owned();
    let topic_name = named.topic.to_owned();
    let topic_id = named.topic_id;
    let group = Some(group_id.clone());
    let member_id = Some("member".to_owned());

    macro_rules! state {
        ($module:ident::{$request:ident, $topic:ident}) => {{
            let topics = vec![$module::$topic { topic_id, partitions: vec![Default::default()] }];
            client.answer(version, &$module::$request { group_id, topics }).await
        }};
    }

    match key {
        ApiKey::ShareGroupHeartbeat => {
            let member_id = "member".to_owned();
            let subscribed_topic_names = Some(vec![topic_name]);
            let request = message!(heartbeat::ShareGroupHeartbeatRequest {
                group_id,
                member_id,
                subscribed_topic_names
            });
            client.answer(version, &request).await
        }
        ApiKey::ShareGroupDescribe => {
            client
                .answer(
                    version,
                    &message!(describe::ShareGroupDescribeRequest { group_ids: vec![group_id] }),
                )
                .await
        }
        ApiKey::ShareFetch => {
            let topics = vec![fetch::FetchTopic { topic_id, partitions: vec![Default::default()] }];
            let request = message!(fetch::ShareFetchRequest {
                group_id: group,
                member_id,
                max_records: 1,
                topics
            });
            client.answer(version, &request).await
        }
        ApiKey::ShareAcknowledge => {
            client
                .answer(
                    version,
                    &message!(acknowledge::ShareAcknowledgeRequest { group_id: group, member_id }),
                )
                .await
        }
        ApiKey::DescribeShareGroupOffsets => {
            let topics = Some(vec![offsets::DescribeShareGroupOffsetsRequestTopic {
                topic_name,
                partitions: vec![],
            }]);
            let groups = vec![offsets::DescribeShareGroupOffsetsRequestGroup { group_id, topics }];
            client.answer(version, &offsets::DescribeShareGroupOffsetsRequest { groups }).await
        }
        ApiKey::AlterShareGroupOffsets => {
            let topics =
                vec![alter::AlterShareGroupOffsetsRequestTopic { topic_name, partitions: vec![] }];
            client.answer(version, &alter::AlterShareGroupOffsetsRequest { group_id, topics }).await
        }
        ApiKey::DeleteShareGroupOffsets => {
            let topics = vec![delete::DeleteShareGroupOffsetsRequestTopic { topic_name }];
            client
                .answer(version, &delete::DeleteShareGroupOffsetsRequest { group_id, topics })
                .await
        }
        ApiKey::InitializeShareGroupState => {
            state!(initialize::{InitializeShareGroupStateRequest, InitializeStateData})
        }
        ApiKey::ReadShareGroupState => state!(read::{ReadShareGroupStateRequest, ReadStateData}),
        ApiKey::WriteShareGroupState => {
            state!(write::{WriteShareGroupStateRequest, WriteStateData})
        }
        ApiKey::DeleteShareGroupState => {
            state!(delete_state::{DeleteShareGroupStateRequest, DeleteStateData})
        }
        ApiKey::ReadShareGroupStateSummary => {
            state!(summary::{ReadShareGroupStateSummaryRequest, ReadStateSummaryData})
        }
        other => panic!("{other:?} has no request here: add one"),
    }
}
