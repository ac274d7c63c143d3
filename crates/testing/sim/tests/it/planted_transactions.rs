//! Tests that inject deliberate bugs into the broker's transaction handling, and check that the
//! expected simulation invariant detects each one.

use headwater_base::PlantedBug;
use headwater_sim::Planted;

use crate::planted::finds;

#[test]
fn responses_sent_before_the_decision_is_committed() {
    finds("all_or_nothing", Planted::InProduct(PlantedBug::AnswersBeforeDecision));
}

#[test]
fn transactional_offsets_applied_before_the_commit() {
    finds("offsets_with_records", Planted::InProduct(PlantedBug::OffsetsAtOnce));
}

#[test]
fn producers_that_do_not_get_the_next_epoch() {
    finds("all_or_nothing", Planted::InProduct(PlantedBug::EpochNotRaised));
}

#[test]
fn timeouts_that_do_not_fence() {
    finds("all_or_nothing", Planted::InProduct(PlantedBug::TimeoutWithoutFence));
}

#[test]
fn transaction_outcomes_that_are_decided_twice() {
    finds("all_or_nothing", Planted::InProduct(PlantedBug::DecidesAnew));
}

#[test]
fn prepared_transactions_that_a_restart_forgets() {
    finds("comes_to_rest", Planted::InProduct(PlantedBug::PreparedForgotten));
}

#[test]
fn a_stable_offset_that_moves_past_open_transactions() {
    finds("no_aborted_read", Planted::InProduct(PlantedBug::StablePastOpen));
}

#[test]
fn aborted_transactions_that_a_restart_forgets() {
    finds("all_or_nothing", Planted::InProduct(PlantedBug::AbortedForgotten));
}
