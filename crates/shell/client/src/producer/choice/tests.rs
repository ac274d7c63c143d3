//! Tests of the partitioner, including a comparison with the Java client.

use std::io::Write as _;
use std::process::{Command, Stdio};

use headwater_base::Uuid;
use headwater_runtime::Random;

use super::*;
use crate::machine::metadata::Partition;

fn topic(leaders: &[Option<i32>]) -> Topic {
    let partition = |(index, leader): (usize, &Option<i32>)| Partition {
        index: index as i32,
        leader: *leader,
        leader_epoch: 0,
        replicas: vec![1],
        isr: vec![1],
        offline: Vec::new(),
    };
    let partitions = leaders.iter().enumerate().map(partition).collect();
    Topic { name: "t".to_owned(), id: Uuid(1), internal: false, partitions }
}

/// Chooses a partition and counts the append. `open` is whether the batch stays open.
fn place(
    choice: &mut PartitionChooser,
    topic: &Topic,
    random: u64,
    bytes: usize,
    open: bool,
) -> i32 {
    let chosen = choice.partition(topic, None, random, |_| open);
    assert!(chosen.sticky);
    if choice.placed(&topic.name, bytes, open) {
        choice.switch(topic, random);
    }
    chosen.partition
}

#[test]
fn keys_go_where_the_reference_sends_them() {
    let topic = topic(&[Some(1); 100]);
    let mut choice = PartitionChooser::new(Partitioner::Default, false, 100);
    let chosen = choice.partition(&topic, Some(b"21"), 5, |_| false);
    // Expect the partition that the Java client chooses:
    // `Utils.toPositive(Utils.murmur2("21".getBytes())) % 100`.
    assert_eq!(chosen, PartitionChoice { partition: (-973932308 & i32::MAX) % 100, sticky: false });
    let mut deaf = PartitionChooser::new(Partitioner::Default, true, 100);
    assert_eq!(
        deaf.partition(&topic, Some(b"21"), 5, |_| false),
        PartitionChoice { partition: 5, sticky: true }
    );
}

#[test]
fn keyless_records_stick_for_a_batch_and_avoid_leaderless_partitions() {
    let topic = topic(&[Some(1), None, Some(1)]);
    let mut choice = PartitionChooser::new(Partitioner::Default, false, 100);
    // Three records fill the batch, and the fourth goes to another partition.
    let chosen: Vec<i32> =
        [1, 1, 0, 0].map(|random| place(&mut choice, &topic, random, 40, false)).to_vec();
    assert_eq!(chosen, [2, 2, 2, 0]);
    // With an open batch the partition stays the same, up to twice `batch.size`.
    let mut choice = PartitionChooser::new(Partitioner::Default, false, 100);
    let chosen: Vec<i32> =
        [1, 1, 1, 1, 0, 0].map(|random| place(&mut choice, &topic, random, 40, true)).to_vec();
    assert_eq!(chosen, [2, 2, 2, 2, 2, 0]);
    // The partition changes once its open batch has been sent.
    let mut choice = PartitionChooser::new(Partitioner::Default, false, 100);
    assert_eq!(place(&mut choice, &topic, 1, 120, true), 2);
    assert_eq!(choice.partition(&topic, None, 0, |_| false).partition, 0);
}

#[test]
fn round_robin_ignores_the_key() {
    let topic = topic(&[Some(1), None, Some(1)]);
    let mut turns = PartitionChooser::new(Partitioner::RoundRobin, false, 100);
    let chosen: Vec<i32> =
        (0..4).map(|_| turns.partition(&topic, Some(b"k"), 0, |_| false).partition).collect();
    assert_eq!(chosen, [0, 2, 0, 2]);
}

#[test]
fn fewer_records_go_where_many_batches_wait() {
    let topic = topic(&[Some(1); 3]);
    let mut choice = PartitionChooser::new(Partitioner::Default, false, 1);
    let count = |choice: &mut PartitionChooser| {
        let mut counts = [0; 3];
        for random in 0..120 {
            choice.switch(&topic, random);
            counts[choice.partition(&topic, None, 0, |_| true).partition as usize] += 1;
        }
        counts
    };
    place(&mut choice, &topic, 0, 10, true);
    assert_eq!(count(&mut choice), [40; 3]);
    choice.set_loads("t", Some(&[(0, 0), (1, 3), (2, 1)]), 3);
    assert_eq!(count(&mut choice), [120 * 4 / 8, 120 / 8, 120 * 3 / 8]);
    // Omit partition 1 from the queue lengths, as if it were unreachable; it must then get no
    // records.
    choice.set_loads("t", Some(&[(0, 2), (2, 2)]), 3);
    assert_eq!(count(&mut choice), [60, 0, 60]);
    choice.set_loads("t", Some(&[(0, 2), (1, 2), (2, 2)]), 3);
    assert_eq!(count(&mut choice), [40; 3]);
    choice.set_loads("t", None, 3);
    assert_eq!(count(&mut choice), [40; 3]);
}

/// Runs `conformance/clients/native/Choices.java` on the input lines.
fn ask(questions: &str) -> Vec<String> {
    let jars = headwater_testkit::kafka_jars();

    let program =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../../../conformance/clients/native/Choices.java");
    let folder = headwater_testkit::TempDir::new("choices");
    // Compile `Choices.java` and load it together with Kafka's classes, so that it can override
    // package-private methods.
    let classes = jars.join("*");
    let compiled = Command::new("javac")
        .arg("-d")
        .arg(&*folder)
        .arg("-cp")
        .arg(&classes)
        .arg(program)
        .output();
    let compiled = compiled.expect("javac runs");
    assert!(compiled.status.success(), "{}", String::from_utf8_lossy(&compiled.stderr));

    let class_path = format!("{}:{}", folder.display(), classes.display());
    let mut child = Command::new("java")
        .args([
            "-Xmx256m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData",
            "-cp",
            &class_path,
        ])
        .arg("org.apache.kafka.clients.producer.internals.Choices")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("java runs");

    let mut input = child.stdin.take().unwrap();
    let questions = questions.to_owned();
    let writer = std::thread::spawn(move || input.write_all(questions.as_bytes()).unwrap());
    let output = child.wait_with_output().unwrap();
    writer.join().unwrap();

    assert!(output.status.success());
    String::from_utf8(output.stdout).unwrap().lines().map(str::to_owned).collect()
}

#[test]
#[ignore = "needs Apache Kafka"]
fn reference_chooses_the_same_partitions() {
    let mut random = Random::new(20_261_121);
    let mut questions = String::new();
    let mut expected = Vec::new();

    for _ in 0..200 {
        let leaders: Vec<Option<i32>> =
            (0..1 + random.below(6)).map(|_| (!random.chance(4)).then_some(1)).collect();
        let topic = topic(&leaders);
        let batch_size = 50 + random.below(300) as usize;
        let mut sticky = PartitionChooser::new(Partitioner::Default, false, batch_size);
        let mut turns = PartitionChooser::new(Partitioner::RoundRobin, false, batch_size);
        let shown: String =
            leaders.iter().map(|leader| if leader.is_some() { '1' } else { '-' }).collect();
        questions += &format!("topic {batch_size} {shown}\n");

        for _ in 0..60 {
            let dice = random.below(1 << 31);
            match random.below(10) {
                0 => {
                    let waiting: Vec<(i32, usize)> = (0..leaders.len() as i32)
                        .map(|index| (index, random.below(4) as usize))
                        .collect();
                    let waiting = &waiting[..random.between(1, leaders.len() as u64) as usize];
                    let known = sticky.topics().next().is_some();
                    let shown: Vec<String> = waiting.iter().map(|it| it.1.to_string()).collect();
                    if known {
                        sticky.set_loads("t", Some(waiting), leaders.len());
                        questions += &format!("loads {} {}\n", leaders.len(), shown.join(" "));
                    }
                }
                1 => {
                    let key: Vec<u8> =
                        (0..random.below(12)).map(|_| random.next_u64() as u8).collect();
                    let hex: String = key.iter().map(|byte| format!("{byte:02x}")).collect();
                    questions += &format!("key .{hex}\n");
                    expected.push(sticky.partition(&topic, Some(&key), dice, |_| true).partition);
                }
                2 => {
                    questions += "turn\n";
                    expected.push(turns.partition(&topic, None, dice, |_| true).partition);
                }
                _ => {
                    let bytes = random.below(200) as usize;
                    let before = random.chance(2);
                    let after = random.chance(2);
                    questions += &format!("send {dice} {bytes} {before} {after}\n");
                    expected.push(sticky.partition(&topic, None, dice, |_| before).partition);
                    if sticky.placed("t", bytes, after) {
                        sticky.switch(&topic, dice);
                    }
                }
            }
        }
    }

    let found = ask(&questions);
    let asked: Vec<&str> = questions
        .lines()
        .filter(|line| !line.starts_with("topic") && !line.starts_with("loads"))
        .collect();
    assert_eq!(found.len(), expected.len());
    for (at, (found, expected)) in found.iter().zip(&expected).enumerate() {
        assert_eq!(*found, expected.to_string(), "answer {at}: {}", asked[at]);
    }
}
