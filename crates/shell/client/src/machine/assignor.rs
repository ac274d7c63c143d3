//! The assignors of the classic protocol, and the encoding of subscriptions and assignments.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_protocol::data::consumer_protocol_assignment::{self, ConsumerProtocolAssignment};
use headwater_protocol::data::consumer_protocol_subscription::{
    self, ConsumerProtocolSubscription,
};
use headwater_protocol::{Reader, Writer};

/// A partition assignment strategy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Assignor {
    /// Assigns each topic's partitions in contiguous ranges (`RangeAssignor`, without racks).
    Range,
    /// Assigns all partitions to the members in turn (`RoundRobinAssignor`).
    RoundRobin,
    /// Assigns partitions evenly, moving as few as possible (`StickyAssignor`).
    Sticky,
    /// As `Sticky`, but a partition is revoked before it is reassigned
    /// (`CooperativeStickyAssignor`).
    CooperativeSticky,
}

/// A group member's subscription and owned partitions, as input for the group leader's assignor.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Member {
    /// The member id.
    pub id: String,
    /// `group.instance.id`.
    pub instance_id: Option<String>,
    /// The subscribed topics.
    pub topics: Vec<String>,
    /// The partitions that the member owns.
    pub owned: Vec<TopicPartition>,
    /// The generation in which `owned` was assigned; −1 if not reported.
    pub generation: i32,
}

/// The highest version of subscriptions and assignments that is written.
const VERSION: i16 = 3;

impl Assignor {
    /// The assignor's protocol name in JoinGroup, such as `range`.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Assignor::Range => "range",
            Assignor::RoundRobin => "roundrobin",
            Assignor::Sticky => "sticky",
            Assignor::CooperativeSticky => "cooperative-sticky",
        }
    }

    /// Finds an assignor by Java class name or protocol name.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Assignor> {
        let short = name.strip_prefix("org.apache.kafka.clients.consumer.").unwrap_or(name);
        Some(match short {
            "RangeAssignor" | "range" => Assignor::Range,
            "RoundRobinAssignor" | "roundrobin" => Assignor::RoundRobin,
            "StickyAssignor" | "sticky" => Assignor::Sticky,
            "CooperativeStickyAssignor" | "cooperative-sticky" => Assignor::CooperativeSticky,
            _ => return None,
        })
    }

    /// Encodes a member's subscription for this assignor, without a rack.
    #[must_use]
    pub fn subscription(
        self,
        topics: &[String],
        owned: &[TopicPartition],
        generation: i32,
    ) -> Vec<u8> {
        self.subscription_in(None, topics, owned, generation)
    }

    /// Encodes a member's subscription like [`Assignor::subscription`], including its rack
    /// (`client.rack`, KIP-881).
    #[must_use]
    pub fn subscription_in(
        self,
        rack: Option<&str>,
        topics: &[String],
        owned: &[TopicPartition],
        generation: i32,
    ) -> Vec<u8> {
        let user_data = match self {
            Assignor::Range | Assignor::RoundRobin => None,
            Assignor::Sticky if owned.is_empty() => None,
            Assignor::Sticky => Some(sticky_data(owned, generation)),
            Assignor::CooperativeSticky => Some(generation.to_be_bytes().to_vec()),
        };

        // Report owned partitions only for the cooperative assignor; eager members revoke all
        // partitions before they join.
        let kept = if self == Assignor::CooperativeSticky { owned } else { &[] };
        let part = |(topic, partitions)| consumer_protocol_subscription::TopicPartition {
            topic,
            partitions,
        };
        let message = ConsumerProtocolSubscription {
            topics: topics.to_vec(),
            user_data,
            owned_partitions: by_topic(kept).into_iter().map(part).collect(),
            generation_id: generation,
            rack_id: rack.map(str::to_owned),
        };

        let mut writer = Writer::new();
        writer.i16(VERSION);
        // Ignore the result. Encoding the subscription cannot fail: topic names are short, and this
        // version has all its fields.
        let _ = message.encode(&mut writer, VERSION);
        writer.into_bytes()
    }

    /// Decodes a member's subscription; `None` if it is malformed.
    #[must_use]
    pub fn member(self, id: &str, instance_id: Option<String>, bytes: &[u8]) -> Option<Member> {
        let mut reader = Reader::new(bytes);
        let version = reader.i16().clamp(0, VERSION);
        let message = ConsumerProtocolSubscription::decode(&mut reader, version).ok()?;
        let mut owned = Vec::new();
        for it in &message.owned_partitions {
            owned.extend(it.partitions.iter().map(|index| at(&it.topic, *index)));
        }
        let mut generation = message.generation_id;
        if let Some(data) = &message.user_data {
            match self {
                Assignor::Sticky => {
                    (owned, generation) = read_sticky_data(data).unwrap_or((owned, generation))
                }
                Assignor::CooperativeSticky if generation < 0 => {
                    generation =
                        data.first_chunk::<4>().map_or(-1, |bytes| i32::from_be_bytes(*bytes));
                }
                _ => {}
            }
        }
        Some(Member { id: id.to_owned(), instance_id, topics: message.topics, owned, generation })
    }

    /// Assigns partitions to members. `topics` maps topic names to partition counts.
    #[must_use]
    pub fn assign(
        self,
        members: &[Member],
        topics: &BTreeMap<String, i32>,
    ) -> BTreeMap<String, Vec<TopicPartition>> {
        let mut sorted: Vec<&Member> = members.iter().collect();
        sorted.sort_by(|a, b| order(a).cmp(&order(b)));
        let mut result: BTreeMap<String, Vec<TopicPartition>> =
            members.iter().map(|member| (member.id.clone(), Vec::new())).collect();
        match self {
            Assignor::Range => range(&sorted, topics, &mut result),
            Assignor::RoundRobin => round_robin(&sorted, topics, &mut result),
            Assignor::Sticky => sticky(&sorted, topics, &mut result),
            Assignor::CooperativeSticky => {
                sticky(&sorted, topics, &mut result);
                give_up_first(&sorted, &mut result);
            }
        }
        result
    }
}

fn at(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

/// The sort key of a member. Static members come first, by instance id (`MemberInfo.compareTo`).
fn order(member: &Member) -> (bool, &str) {
    (member.instance_id.is_none(), member.instance_id.as_deref().unwrap_or(&member.id))
}

fn by_topic(partitions: &[TopicPartition]) -> BTreeMap<String, Vec<i32>> {
    let mut topics: BTreeMap<String, Vec<i32>> = BTreeMap::new();
    for it in partitions {
        topics.entry(it.topic.clone()).or_default().push(it.partition.0);
    }
    topics
}

/// Encodes the subscription user data of `StickyAssignor`: the owned partitions by topic, and the
/// generation.
fn sticky_data(owned: &[TopicPartition], generation: i32) -> Vec<u8> {
    let mut writer = Writer::new();
    let topics = by_topic(owned);
    writer.i32(topics.len() as i32);
    for (topic, partitions) in topics {
        writer.string(false, &topic);
        writer.i32(partitions.len() as i32);
        partitions.into_iter().for_each(|index| writer.i32(index));
    }
    writer.i32(generation);
    writer.into_bytes()
}

fn read_sticky_data(bytes: &[u8]) -> Option<(Vec<TopicPartition>, i32)> {
    let mut reader = Reader::new(bytes);
    let mut owned = Vec::new();
    for _ in 0..reader.i32() {
        let topic = reader.string(false);
        for _ in 0..reader.i32() {
            owned.push(at(&topic, reader.i32()));
            // Stop as soon as the input ends, because the encoded topic and partition counts are
            // untrusted.
            if reader.error().is_some() {
                return None;
            }
        }
        if reader.error().is_some() {
            return None;
        }
    }
    let generation = if reader.remaining() >= 4 { reader.i32() } else { -1 };
    Some((owned, generation))
}

/// Encodes a member's assignment.
#[must_use]
pub fn write_assignment(partitions: &[TopicPartition]) -> Vec<u8> {
    let part =
        |(topic, partitions)| consumer_protocol_assignment::TopicPartition { topic, partitions };
    let message = ConsumerProtocolAssignment {
        assigned_partitions: by_topic(partitions).into_iter().map(part).collect(),
        user_data: None,
    };
    let mut writer = Writer::new();
    writer.i16(VERSION);
    let _ = message.encode(&mut writer, VERSION);
    writer.into_bytes()
}

/// Decodes an assignment; `None` if it is malformed. Empty input is an empty assignment.
#[must_use]
pub fn read_assignment(bytes: &[u8]) -> Option<Vec<TopicPartition>> {
    if bytes.is_empty() {
        return Some(Vec::new());
    }
    let mut reader = Reader::new(bytes);
    let version = reader.i16().clamp(0, VERSION);
    let message = ConsumerProtocolAssignment::decode(&mut reader, version).ok()?;
    let mut partitions = Vec::new();
    for it in message.assigned_partitions {
        partitions.extend(it.partitions.iter().map(|index| at(&it.topic, *index)));
    }
    Some(partitions)
}

type Shares = BTreeMap<String, Vec<TopicPartition>>;

fn range(members: &[&Member], topics: &BTreeMap<String, i32>, result: &mut Shares) {
    for (topic, count) in topics {
        let readers: Vec<&&Member> =
            members.iter().filter(|it| it.topics.contains(topic)).collect();
        let many = readers.len() as i32;
        let mut next = 0;
        for (index, reader) in readers.iter().enumerate() {
            let share = count / many + i32::from((index as i32) < count % many);
            let partitions = (next..next + share).map(|index| at(topic, index));
            result.entry(reader.id.clone()).or_default().extend(partitions);
            next += share;
        }
    }
}

fn round_robin(members: &[&Member], topics: &BTreeMap<String, i32>, result: &mut Shares) {
    let mut turn = 0;
    for (topic, count) in topics {
        if !members.iter().any(|it| it.topics.contains(topic)) {
            continue;
        }
        for index in 0..*count {
            while !members[turn % members.len()].topics.contains(topic) {
                turn += 1;
            }
            result
                .entry(members[turn % members.len()].id.clone())
                .or_default()
                .push(at(topic, index));
            turn += 1;
        }
    }
}

/// For each partition, the members that claim to own it in the highest claimed generation. Older
/// claims are invalid, and so are conflicting claims of the same generation.
fn claims<'a>(members: &[&'a Member]) -> BTreeMap<&'a TopicPartition, Vec<usize>> {
    let mut claims: BTreeMap<&TopicPartition, (i32, Vec<usize>)> = BTreeMap::new();
    for (index, member) in members.iter().enumerate() {
        for key in &member.owned {
            let claim = claims.entry(key).or_insert((member.generation, Vec::new()));
            if member.generation > claim.0 {
                *claim = (member.generation, Vec::new());
            }
            if member.generation == claim.0 {
                claim.1.push(index);
            }
        }
    }
    claims.into_iter().map(|(key, (_, owners))| (key, owners)).collect()
}

/// Computes a sticky assignment. Members keep their partitions, and unowned ones go to the least
/// loaded members. Partitions then move from more loaded to less loaded members for as long as that
/// improves the balance.
fn sticky(members: &[&Member], topics: &BTreeMap<String, i32>, result: &mut Shares) {
    let mut free: BTreeSet<TopicPartition> = topics
        .iter()
        .flat_map(|(topic, count)| (0..*count).map(|index| at(topic, index)))
        .collect();
    let mut shares: Vec<BTreeSet<TopicPartition>> = vec![BTreeSet::new(); members.len()];
    for (key, owners) in claims(members) {
        if let [owner] = owners[..]
            && members[owner].topics.contains(&key.topic)
            && free.remove(key)
        {
            shares[owner].insert(key.clone());
        }
    }

    let readers = |topic: &str| -> Vec<usize> {
        (0..members.len())
            .filter(|index| members[*index].topics.iter().any(|it| it == topic))
            .collect()
    };
    let by_name: BTreeMap<&String, Vec<usize>> =
        topics.keys().map(|topic| (topic, readers(topic))).collect();

    let kept = shares.clone();
    let mut free: Vec<TopicPartition> = free.into_iter().collect();
    // Assign the partitions with the fewest subscribers first, preferring members with few
    // alternatives.
    free.sort_by_key(|key| by_name.get(&key.topic).map_or(0, Vec::len));
    let reach: Vec<i32> = members
        .iter()
        .map(|it| it.topics.iter().filter_map(|topic| topics.get(topic)).sum())
        .collect();
    for key in free {
        let readers = by_name.get(&key.topic).map_or(&[][..], Vec::as_slice);
        let least = readers.iter().min_by_key(|index| (shares[**index].len(), reach[**index]));
        if let Some(least) = least {
            shares[*least].insert(key);
        }
    }

    while let Some(moves) = improvement(&shares, &kept, &by_name, &reach) {
        for (key, from, to) in moves {
            shares[from].remove(&key);
            shares[to].insert(key);
        }
    }

    for (member, share) in members.iter().zip(shares) {
        result.insert(member.id.clone(), share.into_iter().collect());
    }
}

/// Finds moves that improve the balance of two members. A partition goes to the less loaded member
/// directly, or to an intermediate member that passes another one on. Shorter chains are found
/// first.
fn improvement(
    shares: &[BTreeSet<TopicPartition>],
    kept: &[BTreeSet<TopicPartition>],
    readers: &BTreeMap<&String, Vec<usize>>,
    reach: &[i32],
) -> Option<Vec<(TopicPartition, usize, usize)>> {
    let least = shares.iter().map(BTreeSet::len).min()?;
    let mut by_size: Vec<usize> =
        (0..shares.len()).filter(|index| shares[*index].len() > least + 1).collect();
    by_size.sort_by_key(|index| std::cmp::Reverse(shares[*index].len()));
    by_size.into_iter().find_map(|from| shortest_move_chain(from, shares, kept, readers, reach))
}

/// Finds the shortest sequence of partition moves between members whose net effect is that member
/// `from` has one partition less, and a member that had at least two fewer partitions has one more.
fn shortest_move_chain(
    from: usize,
    shares: &[BTreeSet<TopicPartition>],
    kept: &[BTreeSet<TopicPartition>],
    readers: &BTreeMap<&String, Vec<usize>>,
    reach: &[i32],
) -> Option<Vec<(TopicPartition, usize, usize)>> {
    // Maps each reached member to its predecessor in the chain and the partition that would move.
    let mut reached: BTreeMap<usize, (usize, TopicPartition)> = BTreeMap::new();
    let mut topics: BTreeSet<&str> = BTreeSet::new();
    let mut level = vec![from];

    while !level.is_empty() {
        let mut next = Vec::new();
        for giver in level {
            // Move newly assigned partitions first, then the highest ones, so that a member keeps
            // its lowest partitions.
            let mut keys: Vec<&TopicPartition> = shares[giver].iter().rev().collect();
            keys.sort_by_key(|key| kept[giver].contains(*key));
            for key in keys {
                if !topics.insert(&key.topic) {
                    continue;
                }
                for reader in readers.get(&key.topic)? {
                    if *reader != from && !reached.contains_key(reader) {
                        reached.insert(*reader, (giver, key.clone()));
                        next.push(*reader);
                    }
                }
            }
        }

        let light = next.iter().filter(|index| shares[**index].len() + 1 < shares[from].len());
        if let Some(mut to) =
            light.min_by_key(|index| (shares[**index].len(), reach[**index])).copied()
        {
            let mut moves = Vec::new();
            while to != from {
                let (giver, key) = reached.remove(&to)?;
                moves.push((key, giver, to));
                to = giver;
            }
            return Some(moves);
        }
        level = next;
    }

    None
}

/// For a cooperative rebalance, removes from each new assignment the partitions that another member
/// must revoke first. Ownership reported for an older generation is ignored.
fn give_up_first(members: &[&Member], result: &mut Shares) {
    let claims = claims(members);
    for (id, share) in result {
        share.retain(|key| {
            let owners = claims.get(key).map_or(&[][..], Vec::as_slice);
            owners.iter().all(|owner| members[*owner].id == *id)
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(id: &str, topics: &[&str], owned: &[(&str, i32)], generation: i32) -> Member {
        Member {
            id: id.to_owned(),
            topics: topics.iter().map(|it| (*it).to_owned()).collect(),
            owned: owned.iter().map(|(topic, index)| at(topic, *index)).collect(),
            generation,
            ..Member::default()
        }
    }

    fn show(shares: &Shares) -> String {
        let one = |(id, share): (&String, &Vec<TopicPartition>)| {
            let parts: Vec<String> = share.iter().map(ToString::to_string).collect();
            format!("{id}: {}", parts.join(" "))
        };
        shares.iter().map(one).collect::<Vec<_>>().join("; ")
    }

    fn counts(pairs: &[(&str, i32)]) -> BTreeMap<String, i32> {
        pairs.iter().map(|(topic, count)| ((*topic).to_owned(), *count)).collect()
    }

    #[test]
    fn range_and_round_robin_assignments() {
        let members = [member("b", &["t", "u"], &[], -1), member("a", &["t", "u"], &[], -1)];
        let topics = counts(&[("t", 3), ("u", 3)]);
        assert_eq!(
            show(&Assignor::Range.assign(&members, &topics)),
            "a: t-0 t-1 u-0 u-1; b: t-2 u-2"
        );
        assert_eq!(
            show(&Assignor::RoundRobin.assign(&members, &topics)),
            "a: t-0 t-2 u-1; b: t-1 u-0 u-2"
        );
        let mixed = [
            member("a", &["t"], &[], -1),
            member("b", &["t", "u"], &[], -1),
            member("c", &["v"], &[], -1),
        ];
        let shares = Assignor::RoundRobin.assign(&mixed, &counts(&[("t", 2), ("u", 2)]));
        assert_eq!(show(&shares), "a: t-0; b: t-1 u-0 u-1; c: ");
    }

    #[test]
    fn sticky_members_keep_what_they_can() {
        let members = [
            member("a", &["t"], &[("t", 0), ("t", 1), ("t", 2), ("t", 3)], 4),
            member("b", &["t"], &[], -1),
            // Member `c` reports that it owned partition 0 in an older generation, which the
            // assignor must ignore.
            member("c", &["t"], &[("t", 0)], 3),
        ];
        let topics = counts(&[("t", 6)]);
        assert_eq!(
            show(&Assignor::Sticky.assign(&members, &topics)),
            "a: t-0 t-1; b: t-3 t-4; c: t-2 t-5"
        );
        let shares = Assignor::CooperativeSticky.assign(&members, &topics);
        let given: BTreeSet<&TopicPartition> = shares.values().flatten().collect();
        assert!(
            !given.contains(&at("t", 3)) && !given.contains(&at("t", 2)),
            "given up first: {shares:?}"
        );
    }

    #[test]
    fn random_assignments_are_complete_and_balanced() {
        let mut random = headwater_runtime::Random::new(3);
        for seed in 0..400 {
            let topics = counts(&[("a", random.below(6) as i32), ("b", random.below(9) as i32)]);
            let members: Vec<Member> = (0..=random.below(5))
                .map(|index| {
                    let owned =
                        (0..random.below(5)).map(|_| at("b", random.below(9) as i32)).collect();
                    let generation = random.below(3) as i32;
                    Member {
                        owned,
                        generation,
                        ..member(&format!("m{index}"), &["a", "b"], &[], 0)
                    }
                })
                .collect();

            let total: i32 = topics.values().sum();
            for assignor in [Assignor::Range, Assignor::RoundRobin, Assignor::Sticky] {
                let shares = assignor.assign(&members, &topics);
                let given: BTreeSet<&TopicPartition> = shares.values().flatten().collect();
                let sizes: Vec<usize> = shares.values().map(Vec::len).collect();
                assert_eq!(
                    (given.len(), sizes.iter().sum::<usize>()),
                    (total as usize, total as usize),
                    "{seed}"
                );

                let most = sizes.iter().max().unwrap();
                let least = sizes.iter().min().unwrap();
                assert!(
                    most - least <= 1 + usize::from(assignor == Assignor::Range),
                    "{seed} {assignor:?} {sizes:?}"
                );
            }
        }
    }

    #[test]
    fn subscriptions_and_assignments_round_trip() {
        let owned = vec![at("t", 1), at("t", 2), at("u", 0)];
        let topics = vec!["t".to_owned(), "u".to_owned()];
        for assignor in [Assignor::Sticky, Assignor::CooperativeSticky] {
            let bytes = assignor.subscription(&topics, &owned, 7);
            let read = assignor.member("m", None, &bytes).unwrap();
            assert_eq!((&read.topics, &read.owned, read.generation), (&topics, &owned, 7));
            for cut in 0..bytes.len() {
                let _ = assignor.member("m", None, &bytes[..cut]);
            }
        }
        assert_eq!(read_assignment(&write_assignment(&owned)), Some(owned));
        assert_eq!(read_assignment(&[]), Some(Vec::new()));
    }
}
