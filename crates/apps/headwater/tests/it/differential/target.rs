//! A connection to one of the two nodes, which sends requests and records the responses.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use headwater_base::Uuid;
use headwater_base::error_code::ErrorCode;
use headwater_protocol::header::{read_response_header, write_request_header};
use headwater_protocol::messages as m;
use headwater_protocol::messages::list_offsets_request::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic,
};
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::messages::metadata_response::MetadataResponse;
use headwater_protocol::{ApiKey, Message, Reader, Writer};

use super::answers;
use super::flatten::by_identity;
use crate::client::Client;
use crate::propagation::wait_for_brokers;

/// The response timeout, long enough for a busy machine.
const PATIENCE: Duration = Duration::from_secs(30);

/// The maximum number of attempts when a test polls for a condition. They are 10 ms apart, so the
/// test waits at least a minute.
pub const MAX_POLLS: usize = 6_000;

/// The timeout for requests to which Kafka is not expected to respond.
const SHORT_PATIENCE: Duration = Duration::from_secs(2);

/// Timestamps after this time come from the broker's clock and are masked. The test records are
/// dated 2023.
const CLOCK_FROM_MS: i64 = 1_750_000_000_000;

/// The requests to which Kafka responds before its broker has applied the change.
const METADATA_CHANGES: &[ApiKey] = &[
    ApiKey::AlterClientQuotas,
    ApiKey::AlterConfigs,
    ApiKey::AlterUserScramCredentials,
    ApiKey::CreateAcls,
    ApiKey::CreatePartitions,
    ApiKey::CreateTopics,
    ApiKey::DeleteAcls,
    ApiKey::DeleteTopics,
    ApiKey::IncrementalAlterConfigs,
    ApiKey::UpdateFeatures,
];

pub struct Target {
    address: SocketAddr,
    stream: TcpStream,
    /// The broker listener, which [`Self::redirect`] does not change.
    broker: SocketAddr,
    patience: Duration,
    correlation_id: i32,
    /// Each topic id as text, with the stable label (`<id of NAME>`) that replaces it in compared
    /// responses.
    ids: Vec<(String, String)>,
    pub chapter: &'static str,
    pub entries: Vec<(String, Vec<String>)>,
    /// The API keys and versions that were sent.
    pub asked: BTreeSet<(i16, i16)>,
}

/// Encodes a protocol message in the given version.
pub fn body(message: &impl Message, version: i16) -> Vec<u8> {
    let mut writer = Writer::new();
    message.encode_message(&mut writer, version).expect("the corpus fills in what the version has");
    writer.into_bytes()
}

impl Target {
    pub fn new(address: SocketAddr) -> Target {
        let stream = connect(address, PATIENCE);
        Target {
            address,
            stream,
            broker: address,
            patience: PATIENCE,
            correlation_id: 0,
            ids: Vec::new(),
            chapter: "",
            entries: Vec::new(),
            asked: BTreeSet::new(),
        }
    }

    /// The address that requests are sent to.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Sends all further requests to another listener of the node.
    pub fn redirect(&mut self, address: SocketAddr) {
        self.address = address;
        self.stream = connect(address, self.patience);
    }

    /// Sends a request, records the response, and returns it if there was one.
    pub fn ask<M: Message>(
        &mut self,
        name: &str,
        key: ApiKey,
        version: i16,
        message: &impl Message,
    ) -> Option<M> {
        let frame = self.ask_raw(name, key, version, &body(message, version))?;
        let mut reader = Reader::new(&frame);
        read_response_header(&mut reader, key, version).ok()?;
        M::decode_message(&mut reader, version).ok()
    }

    /// Sends a request in each of `versions`, and records the responses.
    pub fn ask_each(
        &mut self,
        name: &str,
        key: ApiKey,
        versions: impl IntoIterator<Item = i16>,
        message: impl Fn(i16) -> Vec<u8>,
    ) {
        for version in versions {
            self.ask_raw(name, key, version, &message(version));
        }
    }

    /// Sends a raw body, which may be malformed, and records the response.
    pub fn ask_raw(
        &mut self,
        name: &str,
        key: ApiKey,
        version: i16,
        body: &[u8],
    ) -> Option<Vec<u8>> {
        let frame = self.frame(key, version, body);
        self.send(name, key, version, &frame)
    }

    /// Builds a request frame: the length prefix, the request header and `body`.
    pub fn frame(&mut self, key: ApiKey, version: i16, body: &[u8]) -> Vec<u8> {
        self.correlation_id += 1;
        let mut writer = Writer::new();
        let at = writer.begin_frame();
        write_request_header(&mut writer, key, version, self.correlation_id, Some("corpus"))
            .expect("a header");
        writer.raw(body);
        writer.end_frame(at);
        writer.into_bytes()
    }

    /// Sends a whole frame, and records the response, decoded for `key` and `version`.
    pub fn send(&mut self, name: &str, key: ApiKey, version: i16, frame: &[u8]) -> Option<Vec<u8>> {
        self.asked.insert((key.code(), version));
        let answer = self.exchange(frame);
        let lines = match &answer {
            Ok(frame) => self.shown(key, version, frame),
            Err(why) => vec![(*why).to_owned()],
        };
        self.note(format!("{name} v{version}"), lines);
        self.wait_for_effect(key);
        answer.ok()
    }

    /// After a request that can change metadata, waits until the broker has the change.
    fn wait_for_effect(&self, key: ApiKey) {
        if METADATA_CHANGES.contains(&key) {
            wait_for_brokers(&mut [Client::connect(self.broker)]);
        }
    }

    /// Sends a request that normally has no response, followed by an ApiVersions probe, and records
    /// the outcome.
    pub fn ask_silent(&mut self, name: &str, key: ApiKey, version: i16, body: &[u8]) {
        let mut frames = self.frame(key, version, body);
        let probe = m::api_versions_request::ApiVersionsRequest::default();
        frames.extend(self.frame(ApiKey::ApiVersions, 0, &self::body(&probe, 0)));
        let outcome = match self.exchange(&frames) {
            Err(why) => why,
            Ok(frame) if frame[..4] == self.correlation_id.to_be_bytes() => "silent",
            Ok(_) => {
                self.stream = connect(self.address, self.patience);
                "answered"
            }
        };
        self.note(format!("{name} v{version}"), vec![outcome.to_owned()]);
    }

    /// Switches between the normal timeout and the short one for requests without a response.
    pub fn expect_answers(&mut self, expected: bool) {
        self.patience = if expected { PATIENCE } else { SHORT_PATIENCE };
        self.stream.set_read_timeout(Some(self.patience)).expect("a timeout");
    }

    /// Sends a setup request, whose response is not recorded.
    pub fn call<M: Message>(&mut self, key: ApiKey, version: i16, message: &impl Message) -> M {
        let frame = self.frame(key, version, &body(message, version));
        let answer = self.exchange(&frame).expect("the node closed the connection");
        self.wait_for_effect(key);

        let mut reader = Reader::new(&answer);
        read_response_header(&mut reader, key, version).expect("a header");
        M::decode_message(&mut reader, version).expect("an answer")
    }

    /// Waits until the topics exist and every partition has a leader, because Kafka responds to
    /// CreateTopics earlier. Afterwards topic ids are recorded as names.
    pub fn learn_topics(&mut self, expected: &[&str]) {
        let request = MetadataRequest { topics: None, ..MetadataRequest::default() };
        for _ in 0..MAX_POLLS {
            let answer: MetadataResponse = self.call(ApiKey::Metadata, 12, &request);
            let there =
                |name: &&str| answer.topics.iter().any(|topic| topic.name.as_deref() == Some(name));
            if !expected.iter().all(there) || !self.all_led(&answer) {
                std::thread::sleep(Duration::from_millis(10));
                continue;
            }
            for topic in answer.topics {
                let text = topic.topic_id.to_string();
                if !self.ids.iter().any(|(known, _)| *known == text) {
                    self.ids.push((text, format!("<id of {}>", topic.name.unwrap_or_default())));
                }
            }
            return;
        }
        panic!("{}: partitions are without a leader", self.chapter);
    }

    /// Waits until the topics and their partitions are deleted, because Kafka responds to
    /// DeleteTopics earlier.
    pub fn wait_until_gone(&mut self, topics: &[&str]) {
        let topic = |name: &&str| ListOffsetsTopic {
            name: (*name).to_owned(),
            partitions: vec![ListOffsetsPartition { timestamp: -1, ..Default::default() }],
        };
        let request =
            ListOffsetsRequest { topics: topics.iter().map(topic).collect(), ..Default::default() };
        let unknown = ErrorCode::UnknownTopicOrPartition.code();
        for _ in 0..MAX_POLLS {
            let answer: m::list_offsets_response::ListOffsetsResponse =
                self.call(ApiKey::ListOffsets, 5, &request);
            if answer.topics.iter().all(|topic| topic.partitions[0].error_code == unknown) {
                return;
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        panic!("{}: {topics:?} do not go", self.chapter);
    }

    fn all_led(&mut self, metadata: &MetadataResponse) -> bool {
        let partition = |index| ListOffsetsPartition {
            partition_index: index,
            timestamp: -1,
            ..Default::default()
        };
        let topics = metadata.topics.iter().map(|topic| ListOffsetsTopic {
            name: topic.name.clone().unwrap_or_default(),
            partitions: topic
                .partitions
                .iter()
                .map(|part| partition(part.partition_index))
                .collect(),
        });
        let request =
            ListOffsetsRequest { topics: topics.collect(), ..ListOffsetsRequest::default() };
        let answer: m::list_offsets_response::ListOffsetsResponse =
            self.call(ApiKey::ListOffsets, 5, &request);
        answer.topics.iter().flat_map(|topic| &topic.partitions).all(|part| part.error_code == 0)
    }

    /// The id of a topic that [`Self::learn_topics`] has seen.
    pub fn topic_id(&self, name: &str) -> Uuid {
        let wanted = format!("<id of {name}>");
        let found = self.ids.iter().rev().find(|(_, word)| *word == wanted);
        found.unwrap_or_else(|| panic!("{name} is not known")).0.parse().expect("an id")
    }

    fn note(&mut self, name: String, lines: Vec<String>) {
        let name = format!("{}: {name}", self.chapter);
        assert!(
            !self.entries.iter().any(|(known, _)| *known == name),
            "two pairs are called {name}"
        );
        self.entries.push((name, lines));
    }

    /// Sends a frame and returns the response. If there is none, reconnects and returns the reason.
    fn exchange(&mut self, frame: &[u8]) -> Result<Vec<u8>, &'static str> {
        let answer = self.stream.write_all(frame).and_then(|()| {
            let mut length = [0; 4];
            self.stream.read_exact(&mut length)?;
            let length = usize::try_from(i32::from_be_bytes(length)).expect("a length");
            let mut answer = vec![0; length];
            self.stream.read_exact(&mut answer)?;
            Ok(answer)
        });
        answer.map_err(|error| {
            self.stream = connect(self.address, self.patience);
            match error.kind() {
                io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut => {
                    "neither answered nor closed"
                }
                io::ErrorKind::UnexpectedEof
                | io::ErrorKind::BrokenPipe
                | io::ErrorKind::ConnectionReset => "closed",
                _ => panic!("{}: {error}", self.chapter),
            }
        })
    }

    fn shown(&self, key: ApiKey, version: i16, frame: &[u8]) -> Vec<String> {
        match self.decoded(key, version, frame) {
            Ok(lines) => {
                let lines = lines.into_iter().map(|line| self.masked(&line)).collect();
                // Keep the array order of DescribeTopicPartitions, because it is significant in a
                // paginated response.
                if key == ApiKey::DescribeTopicPartitions { lines } else { by_identity(lines) }
            }
            Err(why) => vec![format!("not readable: {why}")],
        }
    }

    fn decoded(&self, key: ApiKey, version: i16, frame: &[u8]) -> Result<Vec<String>, String> {
        let mut reader = Reader::new(frame);
        let correlation_id =
            read_response_header(&mut reader, key, version).map_err(|error| error.to_string())?;
        let lines = answers::read(key, &mut reader, version)?;
        if correlation_id != self.correlation_id {
            return Err(format!(
                "correlation id {correlation_id} instead of {}",
                self.correlation_id
            ));
        }
        match reader.remaining() {
            0 => Ok(lines),
            left => Err(format!("{left} bytes behind the answer")),
        }
    }

    /// Masks the values in a response line that differ between any two nodes, such as ids, paths
    /// and timestamps, with fixed labels.
    fn masked(&self, line: &str) -> String {
        let mut line = line.to_owned();
        for (id, word) in &self.ids {
            line = line.replace(id, word);
        }
        line = without_member_ids(&line);
        if let Some((head, rest)) = line.split_once("within [") {
            let tail = rest.split_once(']').map_or("", |(_, tail)| tail);
            line = format!("{head}within <its clock's bounds>{tail}");
        }

        let Some((path, value)) = line.split_once(" = ") else { return line };
        let field = path.rsplit('.').next().unwrap_or(path);
        let number: Option<i64> = value.parse().ok();
        let word = match (field, number) {
            ("documentation", _) if value.len() > 2 && value.starts_with('"') => "<a sentence>",
            ("log_dir", _) if !value.is_empty() => "<a path>",
            ("total_bytes" | "usable_bytes", Some(bytes)) if bytes > 0 => "<of the disk>",
            ("last_timestamp" | "transaction_start_time_ms", Some(time))
                if time > CLOCK_FROM_MS =>
            {
                "<now>"
            }
            ("port", Some(_)) if path.contains("listeners") => "<a controller's port>",
            ("port", Some(port)) if port == i64::from(self.address.port()) => "<its port>",
            ("session_id", Some(id)) if id > 0 => "<a session>",
            // Mask only broker-assigned producer ids; the fixed ids in the test requests start
            // at 5000.
            ("producer_id", Some(id)) if (0..1000).contains(&id) => "<a producer>",
            ("finalized_features_epoch", Some(epoch)) if epoch >= 0 => "<an offset>",
            ("topic_id", _) if !value.starts_with('<') && value != Uuid::ZERO.to_string() => {
                "<an id>"
            }
            // Mask only generated member ids, which encode 16 random bytes, and not those of the
            // corpus.
            ("member_id", _) if value.len() == 24 && !value.contains('<') => "<a member>",
            ("cluster_id", _) if !matches!(value, "None" | "\"\"") => "<a cluster>",
            ("high_watermark" | "log_end_offset", Some(offset))
                if offset > 0 && matches!(self.chapter, "cluster" | "controllers") =>
            {
                "<an offset>"
            }
            ("leader_epoch", Some(epoch))
                if epoch > 0 && matches!(self.chapter, "cluster" | "controllers") =>
            {
                "<an epoch>"
            }
            ("replica_directory_id", _) if value != Uuid::ZERO.to_string() => "<a directory>",
            ("last_fetch_timestamp" | "last_caught_up_timestamp", Some(time))
                if time > CLOCK_FROM_MS =>
            {
                "<now>"
            }
            (
                "log_append_time_ms" | "timestamp" | "base_timestamp" | "max_timestamp",
                Some(time),
            ) if time > CLOCK_FROM_MS => "<now>",
            _ => return line,
        };

        format!("{path} = {word}")
    }
}

fn connect(address: SocketAddr, patience: Duration) -> TcpStream {
    let stream = TcpStream::connect(address).expect("the node listens");
    stream.set_nodelay(true).expect("a socket");
    stream.set_read_timeout(Some(patience)).expect("a timeout");
    stream
}

/// Masks classic member ids, which consist of the client id and a random UUID.
fn without_member_ids(line: &str) -> String {
    const RANDOM: usize = 36;
    let mut parts = line.split("corpus-");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.get(RANDOM..) {
            Some(rest) => text = text + "<a member>" + rest,
            None => text = text + "corpus-" + part,
        }
    }
    text
}
