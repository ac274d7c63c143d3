//! A follower of many partitions against a model of the leader's fetch sessions. Seeds choose the
//! changes, lost responses and session evictions. Each response must cover exactly the partitions
//! that the follower wants.

use std::collections::BTreeMap;

use headwater_base::{ErrorCode, LeaderEpoch, Offset, PartitionIndex, TopicIdPartition, Uuid};
use headwater_replica::{Fetcher, LogEnd, Position, Reset, SessionRequest, Step, reset};

use crate::random::Random;

const BACKOFF_MS: u64 = 100;

fn id(partition: i32) -> TopicIdPartition {
    TopicIdPartition { topic_id: Uuid(9), partition: PartitionIndex(partition) }
}

fn position(epoch: LeaderEpoch, offset: i64) -> Position {
    Position {
        leader_epoch: epoch,
        offset: Offset(offset),
        last_epoch: epoch,
        log_start_offset: Offset(0),
    }
}

/// A model of the leader's fetch session cache (KIP-227).
#[derive(Default)]
struct Sessions {
    last_id: i32,
    open: BTreeMap<i32, (i32, BTreeMap<TopicIdPartition, Position>)>,
}

impl Sessions {
    /// Returns the response's top-level error, session ID and partitions.
    fn fetch(
        &mut self,
        ask: SessionRequest,
        has_room: bool,
    ) -> (ErrorCode, i32, BTreeMap<TopicIdPartition, Position>) {
        if ask.session_epoch == 0 {
            self.open.remove(&ask.session_id);
            assert!(ask.forgotten.is_empty(), "there is nothing to forget in a new session");
            if !has_room {
                return (ErrorCode::None, 0, ask.changed);
            }
            self.last_id += 1;
            self.open.insert(self.last_id, (1, ask.changed.clone()));
            return (ErrorCode::None, self.last_id, ask.changed);
        }
        let Some((epoch, partitions)) = self.open.get_mut(&ask.session_id) else {
            return (ErrorCode::FetchSessionIdNotFound, 0, BTreeMap::new());
        };
        if *epoch != ask.session_epoch {
            return (ErrorCode::InvalidFetchSessionEpoch, 0, BTreeMap::new());
        }
        *epoch += 1;
        for id in &ask.forgotten {
            assert!(partitions.remove(id).is_some(), "it was never asked for");
        }
        partitions.extend(ask.changed);
        (ErrorCode::None, ask.session_id, partitions.clone())
    }
}

fn play(seed: u64) {
    let mut random = Random::new(seed);
    let mut sessions = Sessions::default();
    let mut fetcher = Fetcher::new(BACKOFF_MS);
    let (mut followed, mut ends) = (BTreeMap::new(), BTreeMap::new());
    let mut paused: BTreeMap<TopicIdPartition, u64> = BTreeMap::new();
    let (mut now_ms, mut answers) = (0, 0);

    for _ in 0..300 {
        now_ms += random.below(40) as u64;
        let partition = id(random.below(5) as i32);
        let before = followed.clone();
        match random.below(6) {
            0 => drop(followed.remove(&partition)),
            1 => {
                *followed.entry(partition).or_insert(LeaderEpoch(0)) =
                    LeaderEpoch(random.below(3) as i32)
            }
            2 => {
                *ends.entry(partition).or_insert(0) += 1;
                fetcher.set_due(&partition);
            }
            _ => {}
        }
        if followed != before {
            fetcher.assign(&followed);
            paused.retain(|id, _| followed.get(id) == before.get(id));
        }

        let position_of = |id, epoch| position(epoch, ends.get(&id).copied().unwrap_or(0));
        fetcher.end_pauses(now_ms);
        for (id, epoch) in fetcher.due().collect::<Vec<_>>() {
            fetcher.set_position(id, Some(position_of(id, epoch)));
            if random.below(2) == 0 {
                fetcher.set_idle(&id);
            }
        }

        // The expected partitions come from a scan of all that are followed.
        paused.retain(|_, until_ms| *until_ms > now_ms);
        let ready = followed.iter().filter(|(id, _)| !paused.contains_key(*id));
        let wanted: BTreeMap<_, _> =
            ready.map(|(id, epoch)| (*id, position_of(*id, *epoch))).collect();
        let Some(ask) = fetcher.ask() else {
            assert!(wanted.is_empty(), "seed {seed}: it does not ask for what it wants");
            continue;
        };

        if random.below(12) == 0 {
            sessions.open.clear();
        }
        let (error, session, about) = sessions.fetch(ask, random.below(8) > 0);
        if random.below(10) == 0 {
            fetcher.unanswered(now_ms);
            assert!(fetcher.due().next().is_none(), "seed {seed}: it does not pause");
            paused = followed.keys().map(|id| (*id, now_ms + BACKOFF_MS)).collect();
        } else if fetcher.answered(error, session, now_ms) {
            assert_eq!((&about, fetcher.positions()), (&wanted, &wanted), "seed {seed}");
            answers += 1;
            if let Some(first) = about.keys().next() {
                assert_eq!(fetcher.step(first, ErrorCode::None, None, now_ms), Step::Append);
                if random.below(4) == 0 {
                    fetcher.pause(first, now_ms);
                    paused.insert(*first, now_ms + BACKOFF_MS);
                }
            }
        } else if error != ErrorCode::FetchSessionIdNotFound {
            paused = followed.keys().map(|id| (*id, now_ms + BACKOFF_MS)).collect();
        }
    }

    assert!(answers > 50, "seed {seed}: only {answers} answers");
}

#[test]
fn a_session_holds_the_followers_partitions() {
    (1..=500).for_each(play);
}

#[test]
fn a_partition_backs_off_according_to_its_error() {
    let mut fetcher = Fetcher::new(BACKOFF_MS);
    let followed = |epoch| BTreeMap::from([(id(0), LeaderEpoch(epoch))]);
    fetcher.assign(&followed(1));
    let diverging = LogEnd { offset: Offset(3), epoch: LeaderEpoch(0) };
    assert_eq!(
        fetcher.step(&id(0), ErrorCode::None, Some(diverging), 0),
        Step::Truncate(diverging)
    );
    assert_eq!(fetcher.step(&id(0), ErrorCode::OffsetOutOfRange, None, 0), Step::FindOffsets);
    assert_eq!(fetcher.due().count(), 1);
    for ms in [10, 20, 40, 80, BACKOFF_MS, BACKOFF_MS] {
        assert_eq!(fetcher.step(&id(0), ErrorCode::UnknownTopicId, None, 0), Step::Rest);
        fetcher.end_pauses(ms - 1);
        assert_eq!(fetcher.due().count(), 0);
        assert_eq!((fetcher.pause_ends_ms(), fetcher.max_wait_ms(500, ms - 3)), (Some(ms), 3));
        fetcher.end_pauses(ms);
        assert_eq!(fetcher.due().count(), 1);
        assert_eq!((fetcher.pause_ends_ms(), fetcher.max_wait_ms(500, ms)), (None, 500));
    }
    assert_eq!(fetcher.step(&id(0), ErrorCode::FencedLeaderEpoch, None, 0), Step::Rest);
    fetcher.pause(&id(0), 0);
    fetcher.assign(&followed(1));
    fetcher.end_pauses(u64::MAX);
    assert_eq!((fetcher.due().count(), fetcher.pause_ends_ms()), (0, None), "the metadata are old");
    fetcher.assign(&followed(2));
    assert_eq!(fetcher.due().collect::<Vec<_>>(), [(id(0), LeaderEpoch(2))]);
}

#[test]
fn an_out_of_range_follower_resumes_within_the_leaders_log() {
    let after = |end, leader_start, leader_end| {
        reset(Offset(end), Offset(leader_start), Offset(leader_end))
    };
    assert_eq!(after(10, 0, 7), Reset::TruncateTo(Offset(7)));
    assert_eq!(after(10, 12, 20), Reset::StartAt(Offset(12)));
    assert_eq!(after(10, 10, 20), Reset::Keep);
    assert_eq!(after(10, 0, 10), Reset::Keep);
}
