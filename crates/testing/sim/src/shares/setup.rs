//! Runs the share group workload: creates its settings and topics, starts producers and consumers,
//! and reads the final state.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use headwater_base::Uuid;
use headwater_metadata::ResourceType;
use headwater_protocol::Records;
use headwater_protocol::messages::{
    delete_records_request as delete, delete_records_response::DeleteRecordsResponse,
    describe_share_group_offsets_request as offsets,
    describe_share_group_offsets_response::DescribeShareGroupOffsetsResponse,
    fetch_request as fetch, fetch_response::FetchResponse,
    find_coordinator_request::FindCoordinatorRequest,
    find_coordinator_response::FindCoordinatorResponse,
    incremental_alter_configs_request as configs,
    incremental_alter_configs_response::IncrementalAlterConfigsResponse,
    list_offsets_request as list, list_offsets_response::ListOffsetsResponse,
    produce_request as produce, produce_response::ProduceResponse,
};
use headwater_records::{BatchBuilder, BatchOptions, Header};
use headwater_runtime::Random;
use headwater_share::DELIVER_AT_HEADER;

use super::consumer::{consume, each_record};
use super::history::{End, RecordId};
use super::{DEAD_LETTER_TOPIC, GROUP, TOPIC, Workload};
use crate::client::{Client, Lost};
use crate::routes::Destination;
use crate::workload::topics::{NewTopic, create, grow};
use crate::workload::{Stage, Topic};

const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// The maximum number of acknowledged batches per partition, so that the consumers eventually catch
/// up.
const MAX_BATCHES: u64 = 80;
const KEYS: u64 = 12;
const MAX_DELAY_MS: u64 = 5_000;

pub(super) async fn run(mut workload: Workload) {
    // Configure the share group before creating its topics, so that any broker that knows the
    // topics also has the settings.
    retry(&workload.client, async || configure(&workload).await).await;

    let dead_letter_topic = create_topic(&workload, DEAD_LETTER_TOPIC, 1).await.id;
    let mut topic = create_topic(&workload, TOPIC, workload.plan.partitions).await;
    workload.topic_id = topic.id;
    let workload = Rc::new(workload);
    let client = &workload.client;
    let runtime = &workload.client.runtime;
    retry(client, async || find_coordinator(client).await).await;

    for number in 0..workload.plan.consumers {
        runtime.spawn_detached("share consumer", consume(Rc::clone(&workload), number));
    }
    let producer =
        |partition| runtime.spawn_local("share producer", produce(Rc::clone(&workload), partition));
    let mut producers: Vec<_> = (0..workload.plan.partitions).map(producer).collect();
    let partitions = add_partitions(&workload, &mut topic).await;
    producers.extend((workload.plan.partitions..partitions).map(producer));

    for producer in producers {
        producer.await.expect("producers are not aborted");
    }
    while workload.switch.stage() == Stage::Running {
        runtime.sleep(RETRY_PAUSE).await;
    }

    let mut end_offsets = BTreeMap::new();
    for partition in 0..partitions {
        end_offsets
            .insert(partition, retry(client, async || end_offset(client, partition).await).await);
    }
    retry(client, async || has_no_lag(&workload, partitions).await).await;

    workload.switch.set(Stage::Over);
    let dead_letters = retry(client, async || dead_letters(client, dead_letter_topic).await).await;
    workload.history.borrow_mut().end = Some(End { end_offsets, dead_letters });
}

/// Adds `plan.added_partitions` partitions to the topic at a random time after the first delivery.
/// Returns the topic's partition count.
async fn add_partitions(workload: &Workload, topic: &mut Topic) -> i32 {
    let Workload { client, plan, switch, .. } = workload;
    while !workload.has_begun() && switch.stage() == Stage::Running {
        client.runtime.sleep(RETRY_PAUSE).await;
    }
    if plan.added_partitions == 0 || !workload.has_begun() {
        return plan.partitions;
    }
    client.runtime.sleep(Duration::from_millis(client.runtime.random_u64() % MAX_DELAY_MS)).await;
    let count = plan.partitions + plan.added_partitions;
    assert!(grow(client, switch, topic, count).await, "the workload is not over");
    count
}

async fn retry<T>(client: &Client, attempt: impl AsyncFn() -> Result<T, Lost>) -> T {
    loop {
        match attempt().await {
            Ok(outcome) => return outcome,
            Err(lost) => client.tell(format_args!("the share group: {lost}")),
        }
        client.pause(RETRY_PAUSE).await;
    }
}

fn succeeded(api: &str, code: i16) -> Result<(), Lost> {
    if code == 0 { Ok(()) } else { Err(Lost(format!("{api}: error {code}"))) }
}

async fn configure(Workload { client, plan, .. }: &Workload) -> Result<(), Lost> {
    let settings = [
        (
            "share.auto.offset.reset",
            if plan.starts_at_latest { "latest" } else { "earliest" }.to_owned(),
        ),
        ("share.delivery.count.limit", plan.delivery_limit.to_string()),
        ("headwater.share.retry.backoff.ms", plan.backoff_ms.to_string()),
        ("headwater.share.ordering", if plan.order_by_key { "key" } else { "none" }.to_owned()),
        ("headwater.share.deliver.at.enable", plan.deliver_at.to_string()),
        (
            "errors.deadletterqueue.topic.name",
            if plan.dead_letters { DEAD_LETTER_TOPIC } else { "" }.to_owned(),
        ),
        ("errors.deadletterqueue.copy.record.enable", "true".to_owned()),
    ];

    let set = |(name, value): (&str, String)| configs::AlterableConfig {
        name: name.to_owned(),
        config_operation: 0,
        value: Some(value),
    };
    let resource = configs::AlterConfigsResource {
        resource_type: ResourceType::GROUP.0,
        resource_name: GROUP.to_owned(),
        configs: settings.map(set).into(),
    };
    let request =
        configs::IncrementalAlterConfigsRequest { resources: vec![resource], validate_only: false };

    let response: IncrementalAlterConfigsResponse = client.ask(1, &request).await?;
    succeeded("IncrementalAlterConfigs", response.responses[0].error_code)
}

async fn create_topic(workload: &Workload, name: &str, partitions: i32) -> Topic {
    let configs = [
        ("min.insync.replicas", "2"),
        ("cleanup.policy", "delete"),
        ("segment.ms", "700"),
        ("errors.deadletterqueue.group.enable", "true"),
    ];
    let configs =
        configs.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    let topic = NewTopic { name: name.to_owned(), partitions, configs };
    create(&workload.client, &workload.switch, &topic).await.expect("the workload is not over")
}

/// Sends FindCoordinator for the group, which creates `__consumer_offsets`.
async fn find_coordinator(client: &Client) -> Result<(), Lost> {
    let request =
        FindCoordinatorRequest { coordinator_keys: vec![GROUP.to_owned()], ..Default::default() };
    let response: FindCoordinatorResponse = client.ask(4, &request).await?;
    succeeded("FindCoordinator", response.coordinators[0].error_code)
}

/// Produces batches to one partition. Failed batches are not retried, because the invariants check
/// every offset in the log, acknowledged or not.
async fn produce(workload: Rc<Workload>, partition: i32) {
    let client = &workload.client;
    let mut random = Random::new(workload.client.runtime.random_u64());
    let delete_at = workload.plan.deletes_records.then(|| random.between(5, 30));
    let mut batches = 0;

    // With `share.auto.offset.reset=latest`, keep producing until the first delivery, because the
    // group gets only records written after its first fetch.
    let awaits_group = || workload.plan.starts_at_latest && !workload.has_begun();
    while batches == 0
        || ((batches < MAX_BATCHES || awaits_group()) && workload.switch.stage() == Stage::Running)
    {
        let records = Records::Bytes(batch(client.runtime.wall_clock_ms(), &mut random));
        let partition_data = vec![produce::PartitionProduceData { index: partition, records }];
        let topic_data = vec![produce::TopicProduceData {
            name: TOPIC.to_owned(),
            topic_id: workload.topic_id,
            partition_data,
        }];
        let request = produce::ProduceRequest {
            transactional_id: None,
            acks: -1,
            timeout_ms: 1_000,
            topic_data,
        };

        let response: Result<ProduceResponse, Lost> = client.ask(13, &request).await;
        let result =
            response.as_ref().ok().map(|response| &response.responses[0].partition_responses[0]);
        if let Some(result) = result.filter(|result| result.error_code == 0) {
            batches += 1;
            if delete_at == Some(batches) {
                delete_records(&workload, partition, result.base_offset).await;
            }
        }

        client.pause(Duration::from_millis(80)).await;
    }
}

fn batch(now_ms: i64, random: &mut Random) -> Vec<u8> {
    let mut builder = BatchBuilder::new(BatchOptions::default());
    for _ in 0..random.between(1, 5) {
        let due =
            random.chance(10).then(|| (now_ms + random.below(MAX_DELAY_MS) as i64).to_string());
        let header = due
            .as_ref()
            .map(|due| Header { key: DELIVER_AT_HEADER.as_bytes(), value: Some(due.as_bytes()) });
        builder.append(now_ms, Some(&[random.below(KEYS) as u8]), Some(b"job"), header.as_slice());
    }
    builder.build()
}

async fn delete_records(workload: &Workload, partition_index: i32, offset: i64) {
    workload.history.borrow_mut().deleted_before.insert(partition_index, offset);
    let partitions = vec![delete::DeleteRecordsPartition { partition_index, offset }];
    let topics = vec![delete::DeleteRecordsTopic { name: TOPIC.to_owned(), partitions }];
    // Ignore the DeleteRecords result: the invariants allow the records to be either deleted or
    // kept.
    let _: Result<DeleteRecordsResponse, Lost> =
        workload.client.ask(2, &delete::DeleteRecordsRequest { topics, timeout_ms: 1_000 }).await;
}

async fn has_no_lag(workload: &Workload, partition_count: i32) -> Result<(), Lost> {
    let mut connection = workload.client.connect().await?;
    connection.turn_to(Destination::Group(GROUP)).await?;
    let groups = vec![offsets::DescribeShareGroupOffsetsRequestGroup {
        group_id: GROUP.to_owned(),
        topics: None,
    }];
    let response: DescribeShareGroupOffsetsResponse =
        connection.ask(1, &offsets::DescribeShareGroupOffsetsRequest { groups }).await?;
    let partitions =
        response.groups.iter().flat_map(|group| &group.topics).flat_map(|topic| &topic.partitions);
    let finished = partitions.filter(|partition| partition.lag == 0).count();
    if finished == partition_count as usize { Ok(()) } else { Err(Lost(format!("{response:?}"))) }
}

async fn end_offset(client: &Client, partition_index: i32) -> Result<i64, Lost> {
    let partitions =
        vec![list::ListOffsetsPartition { partition_index, timestamp: -1, ..Default::default() }];
    let topics = vec![list::ListOffsetsTopic { name: TOPIC.to_owned(), partitions }];
    let request = list::ListOffsetsRequest { replica_id: -1, topics, ..Default::default() };
    let response: ListOffsetsResponse = client.ask(7, &request).await?;
    let found = &response.topics[0].partitions[0];
    succeeded("ListOffsets", found.error_code).map(|()| found.offset)
}

async fn dead_letters(client: &Client, topic_id: Uuid) -> Result<BTreeSet<RecordId>, Lost> {
    let mut letters = BTreeSet::new();
    let mut fetch_offset = 0;

    loop {
        let partitions = vec![fetch::FetchPartition {
            fetch_offset,
            partition_max_bytes: 1 << 20,
            ..Default::default()
        }];
        let topics = vec![fetch::FetchTopic { topic_id, partitions, ..Default::default() }];
        let response: FetchResponse =
            client.ask(13, &fetch::FetchRequest { topics, ..Default::default() }).await?;
        let data = &response.responses[0].partitions[0];
        succeeded("Fetch", data.error_code)?;

        each_record(&data.records, |record| {
            let number = |name: &str| -> Option<i64> {
                str::from_utf8(record.headers().find(|it| it.key == name.as_bytes())?.value?)
                    .ok()?
                    .parse()
                    .ok()
            };
            let source = number("__dlq.errors.partition").zip(number("__dlq.errors.offset"));
            letters.extend(source.map(|(partition, offset)| (partition as i32, offset)));
            fetch_offset = record.offset.0 + 1;
        })?;

        if fetch_offset >= data.high_watermark {
            return Ok(letters);
        }
    }
}
