//! Compares the classic assignors with Apache Kafka's classes on random groups
//! (`conformance/clients/native/ClientAssign.java`). Those classes also decode this client's
//! subscriptions.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::process::Command;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::machine::assignor::{Assignor, Member};
use headwater_testkit::CpuTimer;

const ASSIGNORS: [Assignor; 4] =
    [Assignor::Range, Assignor::RoundRobin, Assignor::Sticky, Assignor::CooperativeSticky];

/// A seeded random number generator (SplitMix64).
struct Rng(u64);

impl Rng {
    fn below(&mut self, limit: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % limit
    }
}

/// A simulated consumer group that the test changes between rounds of assignment.
#[derive(Clone)]
struct Group {
    assignor: Assignor,
    /// All members are subscribed to all topics.
    same: bool,
    topics: BTreeMap<String, i32>,
    members: Vec<Member>,
    generation: i32,
    joined: usize,
}

type Shares = BTreeMap<String, Vec<TopicPartition>>;

impl Group {
    fn subscription(&self, rng: &mut Rng) -> Vec<String> {
        let mut names: Vec<String> = self.topics.keys().cloned().collect();
        names.retain(|_| self.same || rng.below(3) > 0);
        if rng.below(8) == 0 && !self.same {
            // Occasionally subscribe to a topic that does not exist.
            names.push("zz".to_owned());
        }
        if names.is_empty() {
            // Avoid empty subscriptions, because Kafka's sticky assignors give partitions to such
            // members.
            names.push("a".to_owned());
        }
        names
    }

    fn change(&mut self, rng: &mut Rng) {
        if self.topics.len() < 5 && (self.topics.is_empty() || rng.below(3) == 0) {
            let name = char::from(b'a' + self.topics.len() as u8).to_string();
            self.topics.insert(name, 1 + rng.below(9) as i32);
        }
        if rng.below(4) == 0 {
            self.topics.values_mut().for_each(|count| *count += rng.below(3) as i32);
        }

        for _ in 0..rng.below(3) {
            self.joined += 1;
            let id = format!("m{}-{}", rng.below(100), self.joined);
            let instance_id =
                (rng.below(4) == 0).then(|| format!("i{}-{}", rng.below(100), self.joined));
            let topics = self.subscription(rng);
            self.members.push(Member {
                id,
                instance_id,
                topics,
                owned: Vec::new(),
                generation: -1,
            });
        }

        if self.members.len() > 1 && rng.below(2) == 0 {
            let gone = rng.below(self.members.len() as u64) as usize;
            self.members.remove(gone);
        }

        for index in 0..self.members.len() {
            let fresh = self.subscription(rng);
            if self.same || rng.below(4) == 0 {
                self.members[index].topics = fresh;
            }
        }
    }

    fn text(&self, out: &mut String) {
        writeln!(out, "group {}", self.assignor.name()).unwrap();
        // Omit topics without subscribers, as a group leader does.
        let wanted = |name: &&String| self.members.iter().any(|it| it.topics.contains(*name));
        for (name, count) in self.topics.iter().filter(|(name, _)| wanted(name)) {
            writeln!(out, "topic {name} {count}").unwrap();
        }
        for it in &self.members {
            let bytes = self.assignor.subscription(&it.topics, &it.owned, it.generation);
            let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
            writeln!(out, "member {} {} {hex}", it.id, it.instance_id.as_deref().unwrap_or("-"))
                .unwrap();
        }
        out.push_str("end\n");
    }

    /// Computes the assignment from the encoded subscriptions, as a group leader does.
    fn shares(&self) -> Shares {
        let seen: Vec<Member> = self
            .members
            .iter()
            .map(|it| {
                let bytes = self.assignor.subscription(&it.topics, &it.owned, it.generation);
                self.assignor.member(&it.id, it.instance_id.clone(), &bytes).expect("our own bytes")
            })
            .collect();
        self.assignor.assign(&seen, &self.topics)
    }

    fn lines(&self, shares: &Shares) -> Vec<String> {
        let line = |it: &Member| {
            let words: BTreeSet<String> = shares[&it.id]
                .iter()
                .map(|key| format!("{}{}", key.topic, key.partition.0))
                .collect();
            let mut words: Vec<String> = words.into_iter().collect();
            words.sort_by_key(|word| (word[..1].to_owned(), word[1..].parse::<i32>().unwrap()));
            if words.is_empty() { "-".to_owned() } else { words.join(" ") }
        };
        self.members.iter().map(line).collect()
    }

    /// Applies an assignment to most members. The others miss the rebalance and rejoin with their
    /// old partitions.
    fn take(&mut self, shares: &Shares, rng: &mut Rng) {
        self.generation += 1;
        let generation = self.generation;
        for it in &mut self.members {
            if rng.below(10) > 0 {
                it.owned = shares[&it.id].clone();
                it.generation = generation;
            }
        }
    }
}

fn rounds(seed: u64, count: usize) -> Vec<(Group, Shares)> {
    let mut rng = Rng(seed);
    let mut all = Vec::new();
    for index in 0..count {
        let topics = BTreeMap::new();
        let members = Vec::new();
        let assignor = ASSIGNORS[index % ASSIGNORS.len()];
        let same = rng.below(2) == 0;
        let mut group = Group { assignor, same, topics, members, generation: 0, joined: 0 };
        for _ in 0..6 {
            group.change(&mut rng);
            if group.members.is_empty() {
                continue;
            }
            let shares = group.shares();
            all.push((group.clone(), shares.clone()));
            group.take(&shares, &mut rng);
        }
    }
    all
}

/// The imbalance of an assignment: the sum of the size differences between all pairs of members.
fn unevenness(lines: &[&str]) -> usize {
    let sizes: Vec<usize> = lines.iter().map(|line| words(line).len()).collect();
    let pairs = sizes.iter().flat_map(|one| sizes.iter().map(move |other| one.abs_diff(*other)));
    pairs.sum()
}

fn words(line: &str) -> BTreeSet<&str> {
    line.split(' ').filter(|word| *word != "-").collect()
}

/// How many partitions stay with a member that read them in the generation before.
fn kept(group: &Group, lines: &[&str]) -> usize {
    let stays = |(it, line): (&Member, &&str)| {
        let words = words(line);
        let owned = it.owned.iter().map(|key| format!("{}{}", key.topic, key.partition.0));
        if it.generation < group.generation {
            0
        } else {
            owned.filter(|word| words.contains(word.as_str())).count()
        }
    };
    group.members.iter().zip(lines).map(stays).sum()
}

#[test]
fn cooperative_members_get_nothing_that_another_still_reads() {
    for (group, shares) in
        rounds(9, 200).iter().filter(|(it, _)| it.assignor == Assignor::CooperativeSticky)
    {
        let mut given = BTreeSet::new();
        for it in &group.members {
            for key in &shares[&it.id] {
                assert!(it.topics.contains(&key.topic) && given.insert(key), "{key}");
                let reads = |other: &Member| other.id != it.id && other.owned.contains(key);
                assert!(
                    it.owned.contains(key) || !group.members.iter().any(reads),
                    "{key} is still read"
                );
            }
        }
    }
}

/// Checks the sticky assignor's speed with 1,000 members and 10,000 partitions, for the initial
/// assignment and after one more member joins.
#[test]
fn a_large_group_is_assigned_quickly() {
    let topics: BTreeMap<String, i32> =
        (0..100).map(|index| (format!("t{index:02}"), 100)).collect();
    for same in [true, false] {
        let member = |index: usize| {
            let mut names: Vec<String> = topics.keys().cloned().collect();
            if !same {
                names.remove(index % 100);
            }
            Member { id: format!("m{index:04}"), topics: names, generation: 1, ..Member::default() }
        };
        let mut members: Vec<Member> = (0..1_000).map(member).collect();
        let begin = CpuTimer::start();
        let shares = Assignor::Sticky.assign(&members, &topics);
        let first = begin.elapsed();
        members.iter_mut().for_each(|it| it.owned = shares[&it.id].clone());
        members.push(member(1_000));
        let begin = CpuTimer::start();
        let shares = Assignor::Sticky.assign(&members, &topics);
        let sizes: Vec<usize> = shares.values().map(Vec::len).collect();
        assert!(sizes.iter().all(|size| (9..=10).contains(size)), "even");
        assert!(
            first.as_secs() < 30 && begin.elapsed().as_secs() < 30,
            "{first:?} {:?}",
            begin.elapsed()
        );
    }
}

#[test]
#[ignore = "needs Apache Kafka"]
fn reference_assigns_the_same() {
    let jars = headwater_testkit::kafka_jars();

    let cases = rounds(5, 600);
    let mut text = String::new();
    cases.iter().for_each(|(group, _)| group.text(&mut text));

    let directory = headwater_testkit::TempDir::new("client-assignors");
    let file = directory.join("input");
    std::fs::write(&file, text).unwrap();
    let output = Command::new("java")
        .args([
            "-Xmx512m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData",
            "-cp",
        ])
        .arg(jars.join("*"))
        .arg(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../../conformance/clients/native/ClientAssign.java"
        ))
        .arg(&file)
        .output()
        .expect("java runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let theirs = String::from_utf8_lossy(&output.stdout);
    let mut theirs = theirs.lines();
    let mut equal = 0;
    let mut cooperative = 0;
    let mut better = 0;
    let mut more_moves = 0;

    for (group, shares) in &cases {
        let ours = group.lines(shares);
        let ours: Vec<&str> = ours.iter().map(String::as_str).collect();
        let theirs: Vec<&str> = theirs.by_ref().take(ours.len()).collect();
        let mut case = String::new();
        group.text(&mut case);

        if ours == theirs {
            equal += 1;
            continue;
        }

        let sticky = matches!(group.assignor, Assignor::Sticky | Assignor::CooperativeSticky);
        assert!(sticky, "{case}ours {ours:#?}\ntheirs {theirs:#?}");

        let cost = |lines: &[&str]| (unevenness(lines), usize::MAX - kept(group, lines));
        let (our_cost, their_cost) = (cost(&ours), cost(&theirs));
        if group.assignor == Assignor::CooperativeSticky {
            // Skip the cost comparison for the cooperative assignor, which leaves moving partitions
            // unassigned in this round.
            cooperative += 1;
            continue;
        }

        let shown = format!("{case}ours {ours:?} {our_cost:?}\ntheirs {theirs:?} {their_cost:?}");
        assert!(our_cost.0 <= their_cost.0, "less even: {shown}");
        assert!(!group.same || our_cost <= their_cost, "more moves: {shown}");
        more_moves += usize::from(our_cost.0 == their_cost.0 && our_cost > their_cost);
        better += usize::from(our_cost < their_cost);
    }

    assert!(theirs.next().is_none());
    // Tolerate a few cases with more moves than Kafka's assignor: with differing subscriptions,
    // neither implementation guarantees the fewest.
    let counts = format!(
        "{equal} equal, {cooperative} cooperative, {better} better, {more_moves} with more moves"
    );
    assert!(
        equal > 2_500 && better > more_moves && more_moves < 20 && cooperative < 400,
        "{counts}"
    );
}

#[test]
fn a_stale_claim_takes_nothing_from_the_rightful_owner() {
    let at = |index| TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(index) };
    let member = |id: &str, owned: &[i32], generation| Member {
        id: id.to_owned(),
        topics: vec!["t".to_owned()],
        owned: owned.iter().map(|index| at(*index)).collect(),
        generation,
        ..Member::default()
    };
    let shares = |other| {
        let members = [member("a", &[0, 1], 4), member("b", &[0, 2], other)];
        let shares = Assignor::CooperativeSticky.assign(&members, &[("t".to_owned(), 3)].into());
        shares
            .into_values()
            .map(|share| share.iter().map(|it| it.partition.0).collect())
            .collect::<Vec<Vec<_>>>()
    };
    assert_eq!(shares(3), [vec![0, 1], vec![2]], "`b` was away for a generation");
    assert_eq!(shares(4), [vec![1], vec![2]], "both say that they read it: both give it up first");
}
