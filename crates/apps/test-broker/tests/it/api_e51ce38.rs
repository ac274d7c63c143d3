//! The public interface of `headwater_test_broker` at commit e51ce38. Written by `api_codegen.py`; do not edit.
#![allow(warnings, unused, clippy::all, clippy::pedantic)]

use headwater_test_broker::Error as _;
use headwater_test_broker::Builder as _;
use headwater_test_broker::TestBroker as _;
fn f1(a: &headwater_test_broker::Error) { match a { headwater_test_broker::Error { .. } => {  } } }
fn f2(a: headwater_test_broker::Error) -> impl Send { a }
fn f3(a: headwater_test_broker::Error) -> impl Sync { a }
fn f4(a: headwater_test_broker::Error) -> impl Unpin { a }
fn f5(a: headwater_test_broker::Error) -> impl std::fmt::Debug { a }
fn f6(a: headwater_test_broker::Error) -> impl std::fmt::Display { a }
fn f7(a: headwater_test_broker::Error) -> impl std::error::Error { a }
fn f8(a: &headwater_test_broker::Builder) { match a { headwater_test_broker::Builder { .. } => {  } } }
fn f9(a0: headwater_test_broker::Builder, a1: &str, a2: i32) -> headwater_test_broker::Builder { <headwater_test_broker::Builder>::topic(a0, a1, a2) }
fn f10(a0: headwater_test_broker::Builder, a1: &str, a2: &str) -> headwater_test_broker::Builder { <headwater_test_broker::Builder>::set(a0, a1, a2) }
fn f11(a0: headwater_test_broker::Builder, a1: &str) -> headwater_test_broker::Builder { <headwater_test_broker::Builder>::fault(a0, a1) }
fn f12(a0: headwater_test_broker::Builder) -> Result<headwater_test_broker::TestBroker, headwater_test_broker::Error> { <headwater_test_broker::Builder>::start(a0) }
fn f13(a: headwater_test_broker::Builder) -> impl Send { a }
fn f14(a: headwater_test_broker::Builder) -> impl Sync { a }
fn f15(a: headwater_test_broker::Builder) -> impl Unpin { a }
fn f16(a: headwater_test_broker::Builder) -> impl Clone { a }
fn f17(a: headwater_test_broker::Builder) -> impl std::fmt::Debug { a }
fn f18(a: headwater_test_broker::Builder) -> impl Default { a }
fn f19(a: &headwater_test_broker::TestBroker) { match a { headwater_test_broker::TestBroker { .. } => {  } } }
fn f20() -> Result<headwater_test_broker::TestBroker, headwater_test_broker::Error> { <headwater_test_broker::TestBroker>::start() }
fn f21() -> headwater_test_broker::Builder { <headwater_test_broker::TestBroker>::builder() }
fn f22<'s>(a0: &'s headwater_test_broker::TestBroker) -> &'s str { <headwater_test_broker::TestBroker>::bootstrap_servers(a0) }
fn f23(a: headwater_test_broker::TestBroker) -> impl Send { a }
fn f24(a: headwater_test_broker::TestBroker) -> impl Sync { a }
fn f25(a: headwater_test_broker::TestBroker) -> impl Unpin { a }
fn f26(a: headwater_test_broker::TestBroker) -> impl std::fmt::Debug { a }
