//! Tests that a broker registers again if a delayed BrokerRegistration request from its killed
//! predecessor reaches the controller after its own.

use std::time::Duration;

use headwater_base::{PlantedBug, Uuid};
use headwater_protocol::messages::broker_registration_request::{
    BrokerRegistrationRequest, Feature,
};
use headwater_sim::server::Server;

use crate::three::{ThreeNodes, start};

#[test]
fn b3_a_starting_broker_whose_registration_was_replaced_registers_again() {
    registers_again(|three, restarted| {
        let epoch = || three.image().unwrap().cluster.broker(restarted.id()).unwrap().epoch;
        let before = epoch();
        // Delay the restarted broker's link, so that the stale BrokerRegistration reaches the
        // controller before its first heartbeat.
        three.sim.set_link_delay(
            three.nodes[0].node(),
            restarted.node(),
            Duration::from_millis(100),
        );
        start(restarted);
        three.until(|_| epoch() > before);
    });
}

#[test]
fn b3_a_running_broker_whose_registration_was_replaced_registers_again() {
    registers_again(|three, running| {
        three.sim.set_frozen(running.node(), true);
        three.until(|it| it.image().unwrap().cluster.broker(running.id()).unwrap().fenced);
    });
}

/// Tests that a broker registers again after a delayed BrokerRegistration request. `end_session`
/// ends the broker's session first, so that the controller accepts the delayed request.
fn registers_again(end_session: impl FnOnce(&ThreeNodes, &Server)) {
    let three = ThreeNodes::with_voters(1, &[], PlantedBug::Nothing, vec![1]);
    let [controller, _, restarted] = &three.nodes[..] else { panic!("three nodes") };
    three.create_topic();
    let registration = || three.image().unwrap().cluster.broker(restarted.id()).unwrap().clone();
    let old = registration();
    end_session(&three, restarted);

    let broker = controller.broker().unwrap();
    let features = headwater_controller::features::stated().map(|(name, range)| Feature {
        name: name.to_owned(),
        min_supported_version: range.min,
        max_supported_version: range.max,
    });
    let late = BrokerRegistrationRequest {
        broker_id: restarted.id().0,
        cluster_id: broker.cluster_id.clone(),
        incarnation_id: Uuid(0xdead),
        features: features.collect(),
        log_dirs: old.directories.to_vec(),
        ..BrokerRegistrationRequest::default()
    };
    let response = three.sim.run_until(async move { broker.quorum.ask(late).await.unwrap() });
    assert_eq!(response.error_code, 0);

    three.sim.set_frozen(restarted.node(), false);
    three.until(|it| it.all_in_sync() && !registration().fenced);
    assert!(registration().epoch > response.broker_epoch);
}
