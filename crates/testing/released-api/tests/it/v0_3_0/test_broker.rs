//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_test_broker::TestBroker
fn TestBroker_injected_faults(this: &TestBroker) -> std::collections::BTreeMap<String, u64> { <TestBroker>::injected_faults(this) }
