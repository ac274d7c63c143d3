//! A wire-level member of a consumer group (KIP-848): ConsumerGroupHeartbeat 0,
//! ConsumerGroupDescribe 0.
//!
//! This benchmark member behaves like a client without rebalance callbacks: it releases revoked
//! partitions and acknowledges that immediately.

use std::thread;
use std::time::{Duration, Instant};

use crate::group::find;
use crate::wire::{Connection, Request, ResponseReader};

const CONSUMER_GROUP_HEARTBEAT: i16 = 68;
const CONSUMER_GROUP_DESCRIBE: i16 = 69;

/// The retriable coordinator errors: COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE and
/// NOT_COORDINATOR.
const PASSING: [i16; 3] = [14, 15, 16];
/// UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH: the member must rejoin.
const FENCED: [i16; 2] = [25, 110];
const PATIENCE: Duration = Duration::from_secs(60);
const RETRY: Duration = Duration::from_millis(5);
const REBALANCE_TIMEOUT_MS: i32 = 60_000;
const JOINS: i32 = 0;
const LEAVES: i32 = -1;

/// A topic's id, and its partitions.
type Partitions = Vec<([u8; 16], Vec<i32>)>;

pub struct Member {
    pub connection: Connection,
    pub group: String,
    pub id: String,
    pub epoch: i32,
    pub topic: String,
    has: Partitions,
    /// The owned partitions have changed since the member last reported them.
    has_news: bool,
}

impl Member {
    pub fn open(broker: &str, group: &str, topic: &str) -> Result<Self, String> {
        let mut connection = Connection::open(broker)?;
        find(&mut connection, group)?;
        Ok(Self {
            connection,
            group: group.to_owned(),
            id: String::new(),
            epoch: JOINS,
            topic: topic.to_owned(),
            has: Vec::new(),
            has_news: false,
        })
    }

    /// The number of owned partitions.
    pub fn partitions(&self) -> usize {
        self.has.iter().map(|(_, partitions)| partitions.len()).sum()
    }

    /// Whether the member should send a heartbeat early to acknowledge a new assignment.
    pub fn has_news(&self) -> bool {
        self.has_news
    }

    /// Joins the group, with retries.
    pub fn enter(&mut self) -> Result<(), String> {
        let begun = Instant::now();
        (self.epoch, self.has) = (JOINS, Vec::new());
        loop {
            match self.heartbeat()? {
                0 => return Ok(()),
                code if FENCED.contains(&code) => self.id.clear(),
                code if PASSING.contains(&code) && begun.elapsed() < PATIENCE => {
                    thread::sleep(RETRY)
                }
                code => return Err(format!("ConsumerGroupHeartbeat: error {code}")),
            }
        }
    }

    /// Sends a heartbeat, applies any new assignment and returns the error code.
    pub fn heartbeat(&mut self) -> Result<i16, String> {
        let joins = self.epoch == JOINS;
        let mut request = Request::compact(CONSUMER_GROUP_HEARTBEAT, 0);
        request.word(&self.group).word(&self.id).i32(self.epoch).null().null();
        if joins {
            request.i32(REBALANCE_TIMEOUT_MS).length(1).word(&self.topic).null();
        } else {
            request.i32(-1).null().null();
        }

        if joins || self.has_news {
            request.length(self.has.len());
            for (topic, partitions) in &self.has {
                request.raw(topic).length(partitions.len());
                for partition in partitions {
                    request.i32(*partition);
                }
                request.tags();
            }
        } else {
            request.null();
        }
        request.tags();

        let mut answer = ResponseReader(self.connection.ask(request)?);
        answer.tags()?;
        answer.i32()?;
        let code = answer.i16()?;
        answer.word()?;
        let id = String::from_utf8_lossy(answer.word()?).into_owned();
        let epoch = answer.i32()?;
        answer.i32()?;
        if code != 0 {
            return Ok(code);
        }

        let given = if answer.i8()? < 0 { None } else { Some(read_partitions(&mut answer)?) };
        (self.id, self.epoch, self.has_news) = (id, epoch, false);
        if let Some(given) = given
            && given != self.has
        {
            (self.has, self.has_news) = (given, true);
        }
        Ok(0)
    }

    pub fn leave(&mut self) -> Result<(), String> {
        self.epoch = LEAVES;
        match self.heartbeat()? {
            0 => Ok(()),
            code => Err(format!("ConsumerGroupHeartbeat: error {code}")),
        }
    }

    /// Whether an error means that the member must rejoin.
    pub fn is_fenced(code: i16) -> bool {
        FENCED.contains(&code)
    }
}

fn read_partitions(answer: &mut ResponseReader<'_>) -> Result<Partitions, String> {
    let mut all = Vec::new();
    for _ in 0..answer.length()?.unwrap_or(0) {
        let topic = answer.take(16)?.try_into().map_err(|_| "sixteen bytes")?;
        let mut partitions = Vec::new();
        for _ in 0..answer.length()?.unwrap_or(0) {
            partitions.push(answer.i32()?);
        }
        answer.tags()?;
        partitions.sort_unstable();
        all.push((topic, partitions));
    }
    answer.tags()?;
    all.sort_unstable();
    Ok(all)
}

/// Returns a consumer group's state and member count.
pub fn describe(connection: &mut Connection, group: &str) -> Result<(String, i32), String> {
    let mut request = Request::compact(CONSUMER_GROUP_DESCRIBE, 0);
    request.length(1).word(group).i8(0).tags();
    let mut answer = ResponseReader(connection.ask(request)?);
    answer.tags()?;
    answer.i32()?;
    answer.length()?;
    match answer.i16()? {
        0 => {}
        code => return Err(format!("ConsumerGroupDescribe: error {code}")),
    }
    answer.word()?;
    answer.word()?;
    let state = String::from_utf8_lossy(answer.word()?).into_owned();
    answer.i32()?;
    answer.i32()?;
    answer.word()?;
    let members = answer.length()?.unwrap_or(0);
    Ok((state, i32::try_from(members).unwrap_or(i32::MAX)))
}
