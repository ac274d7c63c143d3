//! The machines of connections: frames, versions, waiting.

use std::fmt::Debug;

use headwater_client::machine::backoff::Backoff;
use headwater_client::machine::connection::{
    ConnectionMachine, Incoming, MAX_IN_FLIGHT, Outgoing, Versions,
};
use headwater_client::machine::frames::Frames;
use headwater_client::machine::session::{Asked, FetchSession, Key, Wanted};
use headwater_client::messages::api_versions_response::ApiVersionsResponse;
use headwater_client::messages::metadata_request::MetadataRequest;
use headwater_client::messages::metadata_response::MetadataResponse;
use headwater_client::{Error, ErrorCode, Request, Uuid};
use headwater_protocol::{ApiKey, Gap};

pub fn check() -> Result<(), Error> {
    has! {
        Backoff: Clone, Copy, Debug, Eq;
        Versions: Clone, Debug, Default;
        Outgoing: Debug;
        Incoming: Debug;
        ConnectionMachine: Debug;
        Frames: Debug;
        Wanted: Clone, Copy, Debug, Eq;
        FetchSession: Clone, Debug, Default;
        Asked: Clone, Debug, Eq;
    }
    are! {
        fn(u64, u64) -> Backoff = Backoff::new;
        fn(&Backoff, u32, u64) -> u64 = Backoff::after;
        fn(&Versions, ApiKey) -> Option<(i16, i16)> = Versions::offered;
        fn(&Versions, ApiKey, i16, i16) -> Result<i16, Error> = Versions::pick;
        fn(&str) -> ConnectionMachine = ConnectionMachine::new;
        fn(&mut ConnectionMachine, u64) -> Result<Outgoing, Error> = ConnectionMachine::start;
        fn(&ConnectionMachine) -> Option<&Versions> = ConnectionMachine::versions;
        fn(&ConnectionMachine) -> usize = ConnectionMachine::in_flight;
        fn(&mut ConnectionMachine, &[u8]) -> Result<Incoming, Error> = ConnectionMachine::received;
        fn(&ConnectionMachine) -> Option<u64> = ConnectionMachine::next_deadline_ms;
        fn(&ConnectionMachine, u64) -> Option<&'static str> = ConnectionMachine::expired;
        fn(usize) -> Frames = Frames::new;
        fn(&mut Frames) -> (&mut Vec<u8>, usize) = Frames::buffer;
        fn(&mut Frames) -> Result<Option<Vec<u8>>, Error> = Frames::next_frame;
    }
    let mut machine = ConnectionMachine::new("c");
    let Outgoing { bytes, gaps }: Outgoing = machine.start(10)?;
    let _: (Vec<u8>, Vec<Gap>) = (bytes, gaps);
    let asked: Result<Outgoing, Error> =
        ConnectionMachine::request(&mut machine, 1, 12, &MetadataRequest::default(), Some(9));
    assert!(asked.is_ok() && machine.in_flight() < MAX_IN_FLIGHT);
    assert!(machine.received(&[0; 12]).map(kind).is_err());
    let _: ApiVersionsResponse = Versions::default().response;
    assert_eq!(<MetadataRequest as Request>::API, ApiKey::Metadata);
    let _: MetadataResponse = <MetadataRequest as Request>::Response::default();
    let mut frames = Frames::new(100);
    frames.buffer().0.extend([0, 0, 0, 1, 7]);
    assert_eq!(frames.next_frame()?, Some(vec![0, 0, 0, 1, 7]));
    sessions();
    Ok(())
}

fn kind(incoming: Incoming) -> &'static str {
    match incoming {
        Incoming::Answer { token: _, version: _, body: _ } => "answer",
        Incoming::Ready => "ready",
        Incoming::Ask(Outgoing { .. }) => "ask",
    }
}

fn sessions() {
    are! {
        fn(&mut FetchSession, ErrorCode, i32) = FetchSession::answered;
        fn(&mut FetchSession) = FetchSession::lost;
        fn(&FetchSession) -> Option<Asked> = FetchSession::close;
        fn(&FetchSession, Uuid) -> Option<&str> = FetchSession::topic;
    }
    let key: Key = ("t".to_owned(), 0);
    let wanted = Wanted { topic_id: Uuid(1), offset: 3, leader_epoch: 0 };
    let asked = FetchSession::default().ask([(key.clone(), wanted)].into());
    assert_eq!(asked, Asked { id: 0, epoch: 0, named: vec![(key, wanted)], forgotten: Vec::new() });
}
