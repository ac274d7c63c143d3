//! The machines of memberships, and who reads what.

use std::collections::BTreeMap;
use std::fmt::Debug;

use headwater_client::machine::assignor::{Assignor, Member, read_assignment, write_assignment};
use headwater_client::machine::backoff::Backoff;
use headwater_client::machine::member::classic::{self, Ask, ClassicMember};
use headwater_client::machine::member::consumer::{self, ConsumerMember, Interest};
use headwater_client::machine::member::{Effect, Todo};
use headwater_client::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use headwater_client::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;
use headwater_client::messages::join_group_response::JoinGroupResponse;
use headwater_client::messages::leave_group_request::LeaveGroupRequest;
use headwater_client::messages::sync_group_response::SyncGroupResponse;
use headwater_client::{Error, ErrorCode, PartitionIndex, TopicPartition, Uuid};

type Shares = BTreeMap<String, Vec<TopicPartition>>;

pub fn check() {
    assignors();
    classic();
    consumer();
}

fn assignors() {
    has! {
        Assignor: Clone, Copy, Debug, Eq;
        Member: Clone, Debug, Default, Eq;
    }
    are! {
        fn(Assignor) -> &'static str = Assignor::name;
        fn(&str) -> Option<Assignor> = Assignor::from_name;
        fn(Assignor, &[String], &[TopicPartition], i32) -> Vec<u8> = Assignor::subscription;
        fn(Assignor, &str, Option<String>, &[u8]) -> Option<Member> = Assignor::member;
        fn(Assignor, &[Member], &BTreeMap<String, i32>) -> Shares = Assignor::assign;
        fn(&[TopicPartition]) -> Vec<u8> = write_assignment;
        fn(&[u8]) -> Option<Vec<TopicPartition>> = read_assignment;
    }
    let own = vec![TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) }];
    for assignor in
        [Assignor::Range, Assignor::RoundRobin, Assignor::Sticky, Assignor::CooperativeSticky]
    {
        let named = match assignor {
            Assignor::Range => "range",
            Assignor::RoundRobin => "roundrobin",
            Assignor::Sticky => "sticky",
            Assignor::CooperativeSticky => "cooperative-sticky",
        };
        assert_eq!((assignor.name(), Assignor::from_name(named)), (named, Some(assignor)));
        let member = Member {
            id: "m".to_owned(),
            instance_id: None,
            topics: vec!["t".to_owned()],
            owned: Vec::new(),
            generation: -1,
        };
        let shares = assignor.assign(&[member], &[("t".to_owned(), 1)].into());
        assert_eq!(shares["m"], own);
    }
    assert_eq!(read_assignment(&write_assignment(&own)), Some(own));
}

fn classic() {
    has! {
        classic::Settings: Clone, Debug;
        classic::State: Clone, Copy, Debug, Eq;
        Ask: Clone, Debug, PartialEq;
        classic::Due: Clone, Debug, PartialEq;
        ClassicMember: Debug;
        Todo: Clone, Debug, Eq;
        Effect: Clone, Debug, PartialEq;
    }
    are! {
        fn(classic::Settings) -> ClassicMember = ClassicMember::new;
        fn(&ClassicMember) -> classic::State = ClassicMember::state;
        fn(&ClassicMember) -> Option<(i32, &str)> = ClassicMember::identity;
        fn(&ClassicMember) -> bool = ClassicMember::is_losing;
        fn(&mut ClassicMember, Vec<String>, u64) = ClassicMember::subscribe;
        fn(&mut ClassicMember, u64) = ClassicMember::touched, ClassicMember::revoked;
        fn(&mut ClassicMember, u64, &[TopicPartition]) -> Todo = ClassicMember::polled;
        fn(&mut ClassicMember) = ClassicMember::assigned, ClassicMember::released;
        fn(&mut ClassicMember, u64) -> classic::Due = ClassicMember::due;
        fn(
            &mut ClassicMember, u64, u64, u64, Result<JoinGroupResponse, Error>
        ) -> Option<Effect> = ClassicMember::joined;
        fn(
            &mut ClassicMember, u64, u64, u64, Option<BTreeMap<String, i32>>
        ) = ClassicMember::counted;
        fn(
            &mut ClassicMember, u64, u64, u64, Result<SyncGroupResponse, Error>
        ) -> Option<Effect> = ClassicMember::synced;
        fn(
            &mut ClassicMember, u64, u64, u64, Result<i16, Error>
        ) -> Option<Effect> = ClassicMember::beaten;
        fn(&mut ClassicMember, i32, ErrorCode) = ClassicMember::commit_refused;
        fn(&mut ClassicMember) -> Option<LeaveGroupRequest> = ClassicMember::leave;
    }
    let mut member = ClassicMember::new(classic::Settings {
        group: "g".to_owned(),
        instance_id: None,
        assignors: vec![Assignor::Range],
        session_timeout_ms: 10,
        heartbeat_ms: 1,
        max_poll_interval_ms: 10,
        backoff: Backoff::new(1, 1),
    });
    member.subscribe(vec!["t".to_owned()], 0);
    ClassicMember::looked(&mut member, |_: &[String]| BTreeMap::new());
    if let Todo::Revoke(number, _) = member.polled(0, &[]) {
        member.revoked(number);
    }
    let due = match member.due(0) {
        classic::Due::Nothing => "nothing",
        classic::Due::At(_) => "at",
        classic::Due::Ask(_, Ask::Join(_)) => "join",
        classic::Due::Ask(_, Ask::Count(_) | Ask::Sync(_) | Ask::Heartbeat(_)) => "ask",
        classic::Due::Leave(_) => "leave",
    };
    assert_eq!(due, "join");
    let inside = match member.state() {
        classic::State::Outside | classic::State::Lost | classic::State::Failed => false,
        classic::State::Preparing
        | classic::State::Joining
        | classic::State::Leading
        | classic::State::Syncing
        | classic::State::Adopting
        | classic::State::Stable => true,
    };
    assert!(inside);
}

fn consumer() {
    has! {
        consumer::Settings: Clone, Debug;
        consumer::State: Clone, Copy, Debug, Eq;
        consumer::Due: Clone, Debug, PartialEq;
        Interest: Clone, Debug, Default, Eq;
        ConsumerMember: Debug;
    }
    are! {
        fn(consumer::Settings, Uuid) -> ConsumerMember = ConsumerMember::new;
        fn(&ConsumerMember) -> consumer::State = ConsumerMember::state;
        fn(&ConsumerMember) -> Option<(i32, &str)> = ConsumerMember::identity;
        fn(&ConsumerMember) -> bool = ConsumerMember::is_losing;
        fn(&mut ConsumerMember, Interest, u64) = ConsumerMember::subscribe;
        fn(&mut ConsumerMember, u64) = ConsumerMember::touched, ConsumerMember::revoked;
        fn(&mut ConsumerMember) = ConsumerMember::assigned, ConsumerMember::released;
        fn(&mut ConsumerMember, u64) -> consumer::Due = ConsumerMember::due;
        fn(
            &mut ConsumerMember, u64, u64, u64, &ConsumerGroupHeartbeatResponse
        ) -> Option<Effect> = ConsumerMember::answered;
        fn(&mut ConsumerMember, u64, u64, u64, Error) -> Option<Effect> = ConsumerMember::unanswered;
        fn(&mut ConsumerMember) -> Option<ConsumerGroupHeartbeatRequest> = ConsumerMember::leave;
    }
    let settings = consumer::Settings {
        group: "g".to_owned(),
        instance_id: None,
        rack: None,
        assignor: None,
        max_poll_interval_ms: 10,
        backoff: Backoff::new(1, 1),
    };
    let mut member = ConsumerMember::new(settings, Uuid(1));
    member.subscribe(Interest { topics: vec!["t".to_owned()], pattern: None }, 0);
    match ConsumerMember::polled(&mut member, 0, |_: Uuid| None) {
        Todo::Nothing => {}
        Todo::Lose | Todo::Revoke(_, _) | Todo::Assign(_) => panic!("nothing is there to give up"),
    }
    assert!(ConsumerMember::nameless(&member, |_: Uuid| None).is_empty());
    match member.due(0) {
        consumer::Due::Send(_, _) => {}
        consumer::Due::Nothing | consumer::Due::At(_) | consumer::Due::Leave(_) => {
            panic!("it joins")
        }
    }
    match member.state() {
        consumer::State::Joining => {}
        consumer::State::Outside
        | consumer::State::Reconciling
        | consumer::State::Acknowledging
        | consumer::State::Stable
        | consumer::State::Fenced
        | consumer::State::Stale
        | consumer::State::Failed => panic!("it joins"),
    }
    let effect = member.unanswered(0, 0, 0, Error::api(ErrorCode::None, None));
    match effect {
        None | Some(Effect::FindCoordinator | Effect::Tell(_)) => {}
    }
}
