//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_test_broker::Builder
fn Builder_members(a: &headwater_test_broker::Builder) { match a { headwater_test_broker::Builder { .. } => {  } } }
fn Builder_topic(this: headwater_test_broker::Builder, name: &str, partitions: i32) -> headwater_test_broker::Builder { <headwater_test_broker::Builder>::topic(this, name, partitions) }
fn Builder_set(this: headwater_test_broker::Builder, key: &str, value: &str) -> headwater_test_broker::Builder { <headwater_test_broker::Builder>::set(this, key, value) }
fn Builder_fault(this: headwater_test_broker::Builder, rule: &str) -> headwater_test_broker::Builder { <headwater_test_broker::Builder>::fault(this, rule) }
fn Builder_start(this: headwater_test_broker::Builder) -> Result<TestBroker, headwater_test_broker::Error> { <headwater_test_broker::Builder>::start(this) }
fn Builder_traits(a: Box<headwater_test_broker::Builder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default> { a }

// headwater_test_broker::Error
fn Error_members(a: &headwater_test_broker::Error) { match a { headwater_test_broker::Error { .. } => {  } } }
fn Error_traits(a: Box<headwater_test_broker::Error>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display> { a }

// headwater_test_broker::TestBroker
fn TestBroker_members(a: &TestBroker) { match a { TestBroker { .. } => {  } } }
fn TestBroker_start() -> Result<TestBroker, headwater_test_broker::Error> { <TestBroker>::start() }
fn TestBroker_builder() -> headwater_test_broker::Builder { <TestBroker>::builder() }
fn TestBroker_bootstrap_servers<'this>(this: &'this TestBroker) -> (&'this str,) { let returned = (<TestBroker>::bootstrap_servers(this),); returned }
fn TestBroker_injected_faults(this: &TestBroker) -> std::collections::BTreeMap<String, u64> { <TestBroker>::injected_faults(this) }
fn TestBroker_traits(a: Box<TestBroker>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }
