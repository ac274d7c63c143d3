//! Runs many members of one consumer group for a benchmark. Like real applications, each member has
//! its own thread and connection.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crate::arguments::Arguments;
use crate::group::{Member, REBALANCE_IN_PROGRESS};
use crate::modern;

/// The stack size in bytes of each group member's thread, which needs only a small stack.
const STACK: usize = 128 << 10;

/// The group protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// JoinGroup and SyncGroup; the group leader assigns.
    Classic,
    /// Members use the KIP-848 protocol. The group counts as stable once all `partitions` of the
    /// topic are assigned.
    Consumer { partitions: usize },
}

impl Protocol {
    /// Parses the group protocol from `--protocol classic|consumer`. The consumer protocol also
    /// reads `--partitions`.
    pub fn given(given: &Arguments) -> Result<Self, String> {
        match given.text("protocol", "classic") {
            "classic" => Ok(Self::Classic),
            "consumer" => Ok(Self::Consumer { partitions: given.count("partitions", 1)? }),
            other => Err(format!("--protocol: {other} is neither classic nor consumer")),
        }
    }
}

/// Each member's generation and number of assigned partitions.
#[derive(Default)]
struct MemberStates {
    generations: BTreeMap<usize, (i32, usize)>,
    failed: Option<String>,
}

pub struct GroupMembers {
    broker: String,
    group: String,
    topic: String,
    interval: Duration,
    protocol: Protocol,
    standing: Arc<(Mutex<MemberStates>, Condvar)>,
    members: BTreeMap<usize, (Arc<AtomicBool>, JoinHandle<()>)>,
    next: usize,
}

impl GroupMembers {
    /// An empty group whose members will send a heartbeat every `interval`.
    pub fn new(
        broker: &str,
        group: &str,
        topic: &str,
        interval: Duration,
        protocol: Protocol,
    ) -> Self {
        Self {
            broker: broker.to_owned(),
            group: group.to_owned(),
            topic: topic.to_owned(),
            interval,
            protocol,
            standing: Arc::default(),
            members: BTreeMap::new(),
            next: 0,
        }
    }

    /// Starts `count` additional consumer group members concurrently.
    pub fn come(&mut self, count: usize) -> Result<(), String> {
        for _ in 0..count {
            let number = self.next;
            self.next += 1;
            let ends = Arc::new(AtomicBool::new(false));

            let protocol = self.protocol;
            let broker = self.broker.clone();
            let group = self.group.clone();
            let topic = self.topic.clone();
            let interval = self.interval;
            let standing = Arc::clone(&self.standing);
            let ending = Arc::clone(&ends);

            let life = move || {
                let of = MemberConfig {
                    broker: &broker,
                    group: &group,
                    topic: &topic,
                    interval,
                    ends: &ending,
                };
                let done = match protocol {
                    Protocol::Classic => live(number, &of, &standing),
                    Protocol::Consumer { .. } => live_modern(number, &of, &standing),
                };
                if let Err(why) = done {
                    let mut known = standing.0.lock().unwrap_or_else(PoisonError::into_inner);
                    known.failed.get_or_insert(format!("member {number}: {why}"));
                    standing.1.notify_all();
                }
            };

            let thread = thread::Builder::new().stack_size(STACK).spawn(life);
            let thread =
                thread.map_err(|error| format!("a thread for member {number}: {error}"))?;
            self.members.insert(number, (ends, thread));
        }

        Ok(())
    }

    /// Stops the `count` oldest members and waits until they have left.
    pub fn leave(&mut self, count: usize) -> Result<(), String> {
        let mut going = Vec::new();
        for _ in 0..count {
            let Some((number, (ends, thread))) = self.members.pop_first() else { break };
            ends.store(true, Ordering::Release);
            going.push((number, thread));
        }
        for (number, thread) in going {
            thread.join().map_err(|_| "a member panicked")?;
            let mut known = self.standing.0.lock().unwrap_or_else(PoisonError::into_inner);
            known.generations.remove(&number);
        }
        Ok(())
    }

    /// Waits until all members are in the same generation, newer than `before`, and returns it.
    pub fn together(&self, before: i32, patience: Duration) -> Result<i32, String> {
        let deadline = Instant::now() + patience;
        let (lock, changed) = &*self.standing;
        let mut known = lock.lock().unwrap_or_else(PoisonError::into_inner);

        loop {
            if let Some(why) = &known.failed {
                return Err(why.clone());
            }

            let newest =
                known.generations.values().map(|(generation, _)| *generation).max().unwrap_or(-1);
            let all = known.generations.len() == self.members.len();
            // With KIP-848, also wait until the partitions are spread evenly, because it reconciles
            // incrementally. The classic protocol assigns all at once.
            let has = || known.generations.values().map(|(_, partitions)| *partitions);
            let shared = match self.protocol {
                Protocol::Classic => true,
                Protocol::Consumer { partitions } => {
                    let least = partitions / self.members.len().max(1);
                    has().sum::<usize>() == partitions
                        && has().all(|one| one == least || one == least + 1)
                }
            };
            let same = known.generations.values().all(|(generation, _)| *generation == newest);
            if all && newest > before && same && shared {
                return Ok(newest);
            }

            let left = deadline.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return Err(format!(
                    "{} of {} members came together",
                    known.generations.len(),
                    self.members.len()
                ));
            }
            known = changed.wait_timeout(known, left).unwrap_or_else(PoisonError::into_inner).0;
        }
    }
}

/// The parameters of a member's thread.
struct MemberConfig<'a> {
    broker: &'a str,
    group: &'a str,
    topic: &'a str,
    interval: Duration,
    ends: &'a AtomicBool,
}

type Shared = (Mutex<MemberStates>, Condvar);

fn tell(number: usize, now: (i32, usize), standing: &Shared) {
    let mut known = standing.0.lock().unwrap_or_else(PoisonError::into_inner);
    if known.generations.insert(number, now) != Some(now) {
        standing.1.notify_all();
    }
}

fn live(number: usize, of: &MemberConfig<'_>, standing: &Shared) -> Result<(), String> {
    let mut member = Member::open(of.broker, of.group, of.topic)?;
    loop {
        member.enter()?;
        tell(number, (member.generation, 0), standing);
        loop {
            if of.ends.load(Ordering::Acquire) {
                return member.leave();
            }
            thread::sleep(of.interval);
            match member.heartbeat()? {
                0 => {}
                REBALANCE_IN_PROGRESS | 22 => break,
                25 => {
                    member.id.clear();
                    break;
                }
                code => return Err(format!("Heartbeat: error {code}")),
            }
        }
    }
}

fn live_modern(number: usize, of: &MemberConfig<'_>, standing: &Shared) -> Result<(), String> {
    let mut member = modern::Member::open(of.broker, of.group, of.topic)?;
    loop {
        member.enter()?;
        loop {
            tell(number, (member.epoch, member.partitions()), standing);
            if of.ends.load(Ordering::Acquire) {
                return member.leave();
            }
            if !member.has_news() {
                thread::sleep(of.interval);
            }
            match member.heartbeat()? {
                0 => {}
                code if modern::Member::is_fenced(code) => break,
                code => return Err(format!("ConsumerGroupHeartbeat: error {code}")),
            }
        }
    }
}
