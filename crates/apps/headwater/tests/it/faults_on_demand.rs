//! Fault injection with `headwater.faults`.

use std::time::{Duration, Instant};

use headwater_base::ErrorCode;

use crate::client::{batch, sequenced};
use crate::node::{Node, TestDir};

#[test]
fn requests_fail_are_delayed_and_are_dropped_as_configured() {
    let folder = TestDir::new();
    let rules =
        "headwater.faults=produce:1x:NOT_ENOUGH_REPLICAS, produce:1x:300ms, produce:1x:drop";
    let node = Node::start_with(&folder, &[rules]);
    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    let refused = client.produce_one("t", batch(&["refused"]));
    assert_eq!(
        (refused.error_code, refused.base_offset),
        (ErrorCode::NotEnoughReplicas.code(), -1)
    );
    let begun = Instant::now();
    let late = client.produce_one("t", batch(&["late"]));
    assert_eq!((late.error_code, late.base_offset), (0, 0), "what was refused was not written");
    assert!(begun.elapsed() >= Duration::from_millis(300));
    // The dropped request gets no response, but its record may be written.
    let request = crate::client::produce_request("t", -1, &[(0, batch(&["dropped"]))]);
    client.send(headwater_protocol::ApiKey::Produce, 9, &request);
    assert!(client.receive().is_none(), "the connection ends");
    let mut client = node.client();
    assert_eq!(client.produce_one("t", batch(&["last"])).error_code, 0, "there are no more faults");
}

#[test]
fn no_batch_overtakes_one_with_an_injected_error() {
    let folder = TestDir::new();
    let rules = "headwater.faults=produce:1x:LEADER_NOT_AVAILABLE, produce:1x:MESSAGE_TOO_LARGE";
    let node = Node::start_with(&folder, &[rules]);
    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    let producer = client.new_producer();

    let send = |sequence| client.produce_one("t", sequenced(producer, 0, sequence, &["value"]));
    assert_eq!([0, 1, 2, 0, 1].map(send).map(|answer| answer.base_offset), [-1, -1, -1, 0, 1]);
}

#[cfg(feature = "services")]
#[test]
fn the_registry_does_not_use_up_a_fault() {
    use std::io::Write as _;

    use crate::membership::{User, ended};

    let user = User::with_own_address();
    user.ok("start --background --data node --listen HOST:9092 --services HOST:9021 --topic t \
             --fault produce:1x:INVALID_RECORD");
    std::fs::write(user.folder.path().join("t.avsc"), r#""int""#).unwrap();
    user.ok("schemas register t-value t.avsc");

    for is_written in [false, true] {
        let mut producer = user.spawn("produce t --schema t-value");
        writeln!(producer.stdin.take().unwrap(), "1").unwrap();
        let (is_ok, output) = ended(producer);
        assert_eq!(is_ok, is_written, "{output}");
    }
}
