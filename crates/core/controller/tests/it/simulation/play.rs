//! The simulated actions of brokers, leaders and operators.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{NodeId, PartitionIndex, PlantedBug, Uuid};
use headwater_controller::features::ELIGIBLE_LEADER_REPLICAS;
use headwater_controller::{
    AlterConfigs, AlterMode, BalanceLeaders, Bootstrap, ConfigReplacement, ElectMissingLeaders,
    FenceDeadBroker, FenceStaleBroker, Operation,
};
use headwater_metadata::{ConfigResource, MetadataVersion};
use headwater_protocol::messages::alter_partition_reassignments_request::{
    AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic,
};
use headwater_protocol::messages::alter_partition_request::{
    AlterPartitionRequest, BrokerState, PartitionData, TopicData,
};
use headwater_protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;

use super::invariants::{Checked, Truth, candidates, ensure};
use super::quorum::Quorum;
use crate::random::Random;
use crate::requests::create_request;
use crate::script::words;
use crate::world::registration;

const BROKERS: usize = 4;
const STEPS: usize = 400;
const SESSION_MS: i64 = 9_000;
const MIN_ISR: &str = "min.insync.replicas";
const TOPICS: [&str; 3] = [
    "create",
    "safe partitions=3 factor=3",
    "available partitions=1 factor=2 unclean.leader.election.enable=true",
];

/// The state of a simulated broker's current process, or of its next one while the broker is down.
#[derive(Default)]
struct Process {
    incarnation: u32,
    /// The broker epoch, once registered.
    epoch: Option<i64>,
    /// The previous broker epoch, after a clean shutdown.
    previous_epoch: Option<i64>,
    is_stopping: bool,
    heard_ms: i64,
}

struct Replicated {
    topic: Uuid,
    index: PartitionIndex,
    truth: Truth,
    /// In-flight AlterPartition requests, with the id and broker epoch of each sender.
    proposals: Vec<(NodeId, i64, PartitionData)>,
}

impl Replicated {
    /// The ISR proposal that the controller may still accept.
    fn pending(&self) -> Option<&PartitionData> {
        self.proposals
            .iter()
            .map(|it| &it.2)
            .find(|it| it.partition_epoch == self.truth.known.partition_epoch)
    }
}

pub struct Play {
    quorum: Quorum,
    random: Random,
    processes: [Process; BROKERS],
    partitions: Vec<Replicated>,
    /// Brokers that have lost records since their registration.
    crashed: BTreeSet<NodeId>,
}

fn brokers() -> impl Iterator<Item = NodeId> {
    (0..BROKERS as i32).map(NodeId)
}

impl Play {
    pub fn run(seed: u64, planted: PlantedBug) -> Checked {
        let features =
            BTreeMap::from([(ELIGIBLE_LEADER_REPLICAS.to_owned(), i16::from(seed % 4 != 3))]);
        let configs = BTreeMap::from([(MIN_ISR.to_owned(), "2".to_owned())]);
        let quorum = Quorum::new(
            seed,
            planted,
            Bootstrap::new(MetadataVersion::DEFAULT, &features, &configs),
        );
        let (processes, partitions, crashed) = Default::default();
        let mut play = Self { quorum, random: Random::new(seed), processes, partitions, crashed };
        brokers().try_for_each(|id| play.live(id))?;
        play.create_topics()?;
        play.quorum.is_failing = true;
        (0..STEPS).try_for_each(|_| play.step())?;
        play.quorum.is_failing = false;
        play.rest()
    }

    fn create_topics(&mut self) -> Checked {
        self.ask(&create_request(&TOPICS.map(words)))?;
        for topic in self.quorum.image().topics.iter() {
            for (index, known) in topic.partitions() {
                let complete = known.isr.iter().copied().collect();
                let may_lose = &*topic.name == "available";
                let truth = Truth { known: (**known).clone(), complete, may_lose };
                self.partitions.push(Replicated {
                    topic: topic.id,
                    index,
                    truth,
                    proposals: Vec::new(),
                });
            }
        }
        Ok(())
    }

    fn step(&mut self) -> Checked {
        let broker = NodeId(self.random.below(BROKERS) as i32);
        let partition = self.random.below(self.partitions.len());
        match self.random.below(100) {
            0..28 => self.live(broker)?,
            28..31 => self.crash(broker)?,
            31..33 => self.process(broker).is_stopping = true,
            33..58 => self.propose(partition),
            58..78 => self.deliver(partition)?,
            78..88 => self.commit()?,
            88..94 => self.wait(2_000)?,
            94..97 => self.reassign(partition)?,
            97 => self.set_min_isr()?,
            98 => self.ask(&BalanceLeaders).map(drop)?,
            _ => self.ask(&ElectMissingLeaders).map(drop)?,
        }
        Ok(())
    }

    fn ask<O: Operation>(&mut self, operation: &O) -> Checked<Option<O::Answer>> {
        let answer = self.quorum.ask(operation)?;
        self.check().map(|()| answer)
    }

    fn check(&mut self) -> Checked {
        let image = self.quorum.image();
        self.partitions.iter_mut().try_for_each(|it| {
            let now = image.topics.partition(it.topic, it.index).expect("no topic is deleted");
            it.truth.follow(now, image, &self.crashed)
        })
    }

    fn process(&mut self, id: NodeId) -> &mut Process {
        &mut self.processes[id.0 as usize]
    }

    /// The broker epoch; `None` unless the broker is running and registered.
    fn epoch(&self, id: NodeId) -> Option<i64> {
        self.processes.get(usize::try_from(id.0).ok()?)?.epoch
    }

    /// Registers the simulated broker if necessary, then sends its heartbeat.
    fn live(&mut self, id: NodeId) -> Checked {
        if self.epoch(id).is_none() {
            self.register(id)?;
        }
        let Some(broker_epoch) = self.epoch(id) else { return Ok(()) };
        self.process(id).heard_ms = self.quorum.now_ms;
        let request = BrokerHeartbeatRequest {
            broker_id: id.0,
            broker_epoch,
            current_metadata_offset: self.quorum.image().provenance.offset.0,
            want_shut_down: self.process(id).is_stopping,
            ..BrokerHeartbeatRequest::default()
        };
        if self.ask(&request)?.is_some_and(|answer| answer.should_shut_down) {
            self.end(id, Some(broker_epoch));
        }
        Ok(())
    }

    fn register(&mut self, id: NodeId) -> Checked {
        let mut request = registration(id.0, self.process(id).incarnation, &[id.0]);
        request.previous_broker_epoch = self.process(id).previous_epoch.unwrap_or(-1);
        let before = self
            .quorum
            .image()
            .cluster
            .broker(id)
            .filter(|it| it.incarnation_id != request.incarnation_id)
            .map(|it| it.epoch);
        let Some(answer) = self.ask(&request)?.filter(|answer| answer.error_code == 0) else {
            return Ok(());
        };
        self.process(id).epoch = Some(answer.broker_epoch);
        self.crashed.remove(&id);
        ensure(Some(answer.broker_epoch) > before, "epochs_grow", answer)
    }

    fn end(&mut self, id: NodeId, previous_epoch: Option<i64>) {
        let process = self.process(id);
        *process = Process {
            incarnation: process.incarnation + 1,
            epoch: None,
            previous_epoch,
            is_stopping: false,
            ..*process
        };
    }

    /// Simulates a broker crash. Records are lost only if eligible leader replicas (ELR) are
    /// enabled, because otherwise the controller gives no guarantee for that case.
    fn crash(&mut self, broker: NodeId) -> Checked {
        let noticed = self.epoch(broker).filter(|_| !self.random.one_in(4));
        self.end(broker, None);
        if self.quorum.image().features.level(ELIGIBLE_LEADER_REPLICAS) > 0 {
            self.crashed.insert(broker);
            for partition in &mut self.partitions {
                partition.truth.complete.remove(&broker);
            }
        }
        noticed.map_or(Ok(()), |epoch| self.ask(&FenceDeadBroker { broker, epoch }).map(drop))
    }

    /// Simulates a partition leader that proposes an ISR change because a random follower has
    /// caught up or is lagging.
    fn propose(&mut self, partition: usize) {
        let known = &self.partitions[partition].truth.known;
        let leader = known.leader;
        let follower = known.replicas[self.random.below(known.replicas.len())];
        let joins = !known.isr.contains(&follower);
        let Some(epoch) = self.epoch(leader) else { return };
        if follower == leader
            || self.partitions[partition].pending().is_some()
            || !(joins || self.random.one_in(3))
        {
            return;
        }
        let isr =
            known.isr.iter().copied().filter(|id| *id != follower).chain(joins.then_some(follower));
        let member = |id| Some(BrokerState { broker_epoch: self.epoch(id)?, broker_id: id.0 });
        let Some(new_isr_with_epochs) = isr.map(member).collect() else { return };
        let proposal = PartitionData {
            partition_index: self.partitions[partition].index.0,
            leader_epoch: known.leader_epoch.0,
            partition_epoch: known.partition_epoch,
            new_isr_with_epochs,
            ..PartitionData::default()
        };
        self.partitions[partition].truth.complete.extend(joins.then_some(follower));
        self.partitions[partition].proposals.push((leader, epoch, proposal));
    }

    /// Delivers an ISR proposal to the controller, and sometimes keeps a duplicate for later.
    fn deliver(&mut self, partition: usize) -> Checked {
        let Replicated { topic, proposals, .. } = &mut self.partitions[partition];
        if proposals.is_empty() {
            return Ok(());
        }
        let which = self.random.below(proposals.len());
        let (leader, broker_epoch, proposal) =
            if self.random.one_in(3) { proposals[which].clone() } else { proposals.remove(which) };
        let topics = vec![TopicData { topic_id: *topic, partitions: vec![proposal] }];
        self.ask(&AlterPartitionRequest { broker_id: leader.0, broker_epoch, topics }).map(drop)
    }

    /// Commits records on every partition whose ISR is large enough and whose current and proposed
    /// members are running.
    fn commit(&mut self) -> Checked {
        let min_isr = self.quorum.image().configs.value(&ConfigResource::cluster(), MIN_ISR);
        let min_isr: usize = min_isr.and_then(|text| text.parse().ok()).expect("it is always set");
        let running: BTreeSet<NodeId> = brokers().filter(|id| self.epoch(*id).is_some()).collect();
        for partition in &mut self.partitions {
            let known = &partition.truth.known;
            let proposed = partition.pending().into_iter().flat_map(|it| &it.new_isr_with_epochs);
            let maximal: BTreeSet<NodeId> =
                proposed.map(|it| NodeId(it.broker_id)).chain(known.isr.iter().copied()).collect();
            if known.has_leader()
                && known.isr.len() >= min_isr.min(known.replicas.len())
                && maximal.is_subset(&running)
            {
                partition.truth.complete = maximal;
            }
        }
        self.check()
    }

    fn wait(&mut self, ms: i64) -> Checked {
        let before = self.quorum.image().cluster.clone();
        let since_ms = self.quorum.active_since_ms;
        self.quorum.now_ms += ms;
        while self.ask(&FenceStaleBroker)? == Some(true) {}
        for id in before.brokers().filter(|it| !it.fenced).map(|it| it.id) {
            let heard_ms = self.process(id).heard_ms;
            let now_ms = self.quorum.now_ms;
            let is_silent = |since_ms: i64| now_ms - heard_ms.max(since_ms) > SESSION_MS;
            match self.quorum.image().cluster.broker(id).is_some_and(|it| it.fenced) {
                true => ensure(is_silent(since_ms), "the_heard_stay", id)?,
                false => {
                    ensure(!is_silent(self.quorum.active_since_ms), "the_silent_are_fenced", id)?
                }
            }
        }
        Ok(())
    }

    /// Randomly starts or cancels a partition reassignment, even if one is already in progress.
    fn reassign(&mut self, partition: usize) -> Checked {
        let Replicated { topic, index, .. } = self.partitions[partition];
        let first = self.random.below(BROKERS);
        let count = 2 + self.random.below(2);
        let replicas = (!self.random.one_in(4))
            .then(|| (first..first + count).map(|id| (id % BROKERS) as i32).collect());
        let name =
            self.quorum.image().topics.by_id(topic).expect("no topic is deleted").name.to_string();
        let topics = vec![ReassignableTopic {
            name,
            partitions: vec![ReassignablePartition { partition_index: index.0, replicas }],
        }];
        self.ask(&AlterPartitionReassignmentsRequest { topics, ..Default::default() }).map(drop)
    }

    fn set_min_isr(&mut self) -> Checked {
        let configs =
            BTreeMap::from([(MIN_ISR.to_owned(), (1 + self.random.below(3)).to_string())]);
        let replacements = vec![ConfigReplacement { resource: ConfigResource::cluster(), configs }];
        self.ask(&AlterConfigs { replacements, mode: AlterMode::default() }).map(drop)
    }

    /// Runs all brokers for longer than a session timeout, then the controller's periodic
    /// elections.
    fn rest(&mut self) -> Checked {
        for _ in 0..12 {
            self.wait(2_000)?;
            brokers().try_for_each(|id| self.live(id))?;
        }
        self.ask(&ElectMissingLeaders)?;
        brokers().try_for_each(|id| {
            ensure(self.quorum.image().cluster.is_active(id), "comes_to_rest", id)
        })?;
        for Truth { known, may_lose, .. } in self.partitions.iter().map(|it| &it.truth) {
            let has_candidate = *may_lose
                || candidates(known)
                    .chain(&known.last_known_elr)
                    .any(|id| known.replicas.contains(id));
            ensure(known.has_leader() || !has_candidate, "comes_to_rest", known)?;
        }
        self.quorum.fail_over()
    }
}
