//! The group coordinator's test harness: one coordinator shard with an in-memory log, a manually
//! advanced clock, and clients that remember their member ids.

use std::collections::BTreeMap;

use headwater_base::{Offset, ProducerId};
use headwater_coordinator::{ChangedTopics, Machine, Operation, Reply, Ticket};
use headwater_group::consumer::RegexJob;
use headwater_group::{Context, Decision, Event, GroupConfig, GroupEvent, GroupRecord, Shard};
use headwater_metadata::Image;

use crate::asked::Answer;

/// An entry in the test's simulated coordinator log: a group record or a transaction marker.
#[expect(clippy::large_enum_variant, reason = "nearly every entry is the large one")]
pub enum Logged {
    /// A group record in the test log, with the producer id if it was written in a transaction.
    Record(Option<ProducerId>, GroupRecord),
    /// A producer's transaction was committed, or aborted.
    End(ProducerId, bool),
}

type ToAnswer = Box<dyn Fn(Reply) -> Answer>;

pub struct World {
    pub shard: Shard,
    pub log: Vec<Logged>,
    pub now_ms: i64,
    /// The offset of the wall clock from the monotonic clock.
    pub wall_ahead_ms: i64,
    pub config: GroupConfig,
    pub image: Image,
    pub jobs: Vec<RegexJob>,
    /// The number of deleted topics, used to give a recreated topic a new id.
    pub dropped: u128,
    /// The requests that await a response, by request number: the client's name, and the function
    /// that converts the response.
    asked: BTreeMap<u64, (String, ToAnswer)>,
    /// Whether the test skips comparing the coordinator's state before and after each operation,
    /// which is slow for large states.
    pub large: bool,
    /// While set, appends to the coordinator's log fail.
    pub broken: bool,
    tickets: u64,
    random: u128,
}

/// The wall-clock time at the start of a test.
const WALL_BASE_MS: i64 = 1_000_000;

/// The responses, events and records of one coordinator operation.
#[derive(Default)]
pub struct Outcome {
    pub answers: Vec<(String, Answer)>,
    pub events: Vec<GroupEvent>,
    pub records: Vec<GroupRecord>,
    pub refused: bool,
}

impl World {
    pub fn new() -> Self {
        Self {
            shard: Shard::default(),
            log: Vec::new(),
            now_ms: 0,
            wall_ahead_ms: WALL_BASE_MS,
            config: GroupConfig {
                initial_rebalance_delay_ms: 0,
                offsets_retention_check_interval_ms: i64::MAX,
                ..GroupConfig::default()
            },
            image: Image::default(),
            jobs: Vec::new(),
            dropped: 0,
            asked: BTreeMap::new(),
            large: false,
            broken: false,
            tickets: 0,
            random: 0,
        }
    }

    fn context(&self, random: u128) -> Context<'_> {
        let wall_ms = self.now_ms + self.wall_ahead_ms;
        Context { now_ms: self.now_ms, wall_ms, random, config: &self.config, image: &self.image }
    }

    /// Runs an operation for `client`, then appends and applies its records.
    pub fn operate<O: Operation<Shard>>(
        &mut self,
        client: &str,
        operation: O,
        wrap: fn(O::Answer) -> Answer,
    ) -> Outcome {
        self.tickets += 1;
        let ticket = self.tickets;
        let wrap = move |reply: Reply| wrap(reply.into_answer());
        self.asked.insert(ticket, (client.to_owned(), Box::new(wrap)));
        let outcome =
            self.decide(|shard, context| operation.decide(shard, context, Ticket::new(ticket)));
        if outcome.refused {
            self.asked.remove(&ticket);
        }
        outcome
    }

    /// Runs `decide` against the test coordinator's state, then appends the records that it returns
    /// to the log and applies them.
    pub fn decide(&mut self, decide: impl FnOnce(&Shard, &Context<'_>) -> Decision) -> Outcome {
        self.random += 1;

        let look = |shard: &Shard| if self.large { String::new() } else { format!("{shard:?}") };
        let before = look(&self.shard);
        let decision = decide(&self.shard, &self.context(self.random));
        assert_eq!(before, look(&self.shard), "a decision changes nothing");

        if self.broken && !decision.records.is_empty() {
            return Outcome { refused: true, ..Outcome::default() };
        }

        for record in &decision.records {
            let (key, value) = record.encode().expect("short strings");
            let read = GroupRecord::decode(&key, value.as_deref())
                .expect("what was written")
                .expect("a kind of ours");
            assert_eq!(&read, record);
            self.write(Logged::Record(
                decision.transaction.map(|it| it.producer_id),
                record.clone(),
            ));
        }

        self.jobs.extend(decision.effects);
        decision.soft.into_iter().for_each(|soft| self.shard.apply_soft(soft));

        let answers = decision.replies.into_iter().map(|reply| {
            let (client, wrap) =
                self.asked.remove(&reply.ticket).expect("each request is answered once");
            (client, wrap(reply))
        });
        let events = decision.events.into_iter().filter_map(|event| match event {
            Event::Group(event) => Some(event),
            _ => None,
        });
        Outcome {
            answers: answers.collect(),
            events: events.collect(),
            records: decision.records,
            refused: false,
        }
    }

    /// Notifies the coordinator that topics have changed.
    pub fn topics_changed(&mut self, changed: &ChangedTopics) {
        self.random += 1;
        let mut shard = std::mem::take(&mut self.shard);
        shard.topics_changed(&self.context(self.random), changed);
        self.shard = shard;
    }

    /// Appends an entry to the test's coordinator log, and replays it into the coordinator's state.
    pub fn write(&mut self, logged: Logged) {
        replay(&mut self.shard, self.log.len(), &logged);
        self.log.push(logged);
    }

    /// Simulates a restart, which loses all state that is not in the log.
    pub fn restart(&mut self) {
        let mut shard = self.reloaded();
        shard.loaded(&self.context(0));
        self.shard = shard;
        self.asked.clear();
        self.jobs.clear();
    }

    /// Runs the pending regex jobs.
    pub fn run_jobs(&mut self) -> Vec<Outcome> {
        let mut outcomes = Vec::new();
        for job in std::mem::take(&mut self.jobs) {
            let result = job.run(&self.image, self.now_ms + self.wall_ahead_ms, |_, topic| {
                !topic.starts_with("hidden")
            });
            outcomes
                .push(self.decide(|shard, context| result.decide(shard, context, Ticket::new(0))));
        }
        outcomes
    }

    /// Advances the clock, and returns the time and outcome of each timer that fires.
    pub fn pass(&mut self, ms: i64) -> Vec<(i64, Outcome)> {
        let until = self.now_ms + ms;
        let mut outcomes = Vec::new();
        while let Some(deadline) =
            self.shard.next_deadline_ms().filter(|deadline| *deadline <= until)
        {
            self.now_ms = self.now_ms.max(deadline);
            let outcome = self.decide(|shard, context| shard.expire(context));
            if outcome.refused {
                self.shard.postpone(self.now_ms + 1_000);
            }
            outcomes.push((self.now_ms, outcome));
        }
        self.now_ms = until;
        outcomes
    }

    /// Checks that replaying the log reproduces the state.
    pub fn check_law(&self) {
        assert_eq!(
            self.reloaded().replicated(),
            self.shard.replicated(),
            "the log alone tells the same"
        );
    }

    /// Rebuilds the group coordinator's state by replaying the test's log, as after a failover.
    pub fn reloaded(&self) -> Shard {
        let mut shard = Shard::default();
        self.log.iter().enumerate().for_each(|(offset, logged)| replay(&mut shard, offset, logged));
        shard
    }
}

fn replay(shard: &mut Shard, offset: usize, logged: &Logged) {
    match logged {
        Logged::Record(transaction, record) => {
            shard.apply(Offset(offset as i64), *transaction, record)
        }
        Logged::End(producer, committed) => shard.apply_transaction_end(*producer, *committed),
    }
}
